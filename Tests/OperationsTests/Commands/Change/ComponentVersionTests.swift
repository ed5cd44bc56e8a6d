import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Pins, the versions that a mirror lists, and releases that Slipway hasn't tested.
@Suite struct ComponentVersionTests {
    private static let providers: [CloudProvider] = [.local, .simulatedHosts]
    private static let tested = SupportedVersions.example
    private static let checked = KubernetesVersion(major: 1, minor: 37, patch: 0)
    private static let unknown = KubernetesVersion(major: 1, minor: 38, patch: 0)

    private static func cluster(_ provider: CloudProvider = .local, _ change: (inout ClusterSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud.provider = provider
        cluster.spec.kubernetesVersion = tested
        cluster.spec.assets.source = AssetsSpec.official
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        change(&cluster.spec)
        return cluster
    }

    private static let created = Dictionary(
        uniqueKeysWithValues: providers.map { ($0, CreatedCluster(cluster($0), provider: $0, versions: [tested, checked, unknown])) })

    private func withCluster(on provider: CloudProvider = .local, _ body: (Harness) async throws -> Void) async throws {
        try await #require(Self.created[provider]).copy(body)
    }

    private func pinning(etcd: String) -> Cluster {
        Self.cluster {
            $0.components = ComponentsSpec()
            $0.components?.etcd = ComponentSpec(version: ComponentVersion(etcd))
        }
    }

    private func versionFile(_ harness: Harness, of machine: String = Harness.controlPlaneNode) -> String {
        harness.simulator.with { $0.machines[machine]?.files["/opt/slipway/bin/.version"]?.text ?? "" }
    }

    private func upgrade(_ harness: Harness, to version: KubernetesVersion? = nil) async throws -> [OperationResult] {
        try await UpgradeCluster(harness.context)("demo", options: UpgradeCluster.Options(version: version), yes: true) { _ in }
    }

    private func expectSettled(_ harness: Harness) async throws {
        #expect(try await harness.validate() == [:])
        #expect(try await harness.update().plan.isEmpty)
    }

    // MARK: Pins

    @Test func updateInstallsPinnedVersion() async throws {
        try await withCluster { harness in
            let plan = try await harness.update(pinning(etcd: "3.6.99")).plan
            #expect(plan.steps.first { $0.action.name == .installBinaries }?.reason.new == "etcd 3.6.99")
            #expect(versionFile(harness).contains("etcd 3.6.99\n"))
            try await expectSettled(harness)
        }
    }

    @Test func containerdPinReachesControlPlaneThenOneWorker() async throws {
        try await withCluster { harness in
            var spec = Self.cluster { $0.pools[0].count = 2 }
            try await harness.update(spec)
            spec.spec.components = ComponentsSpec()
            spec.spec.components?.containerd = ComponentSpec(version: ComponentVersion("2.1.99"))
            let steps = try await harness.update(spec).plan.steps
            func prerequisites(_ machine: String) -> [String] { steps.first { $0.id == "host/\(machine)#install-binaries" }?.after ?? [] }
            #expect(prerequisites(Harness.worker).contains("host/\(Harness.controlPlaneNode)#install-content"))
            #expect(prerequisites("demo-nodes-a-2").contains("node/\(Harness.worker)#validate-node"))
            try await expectSettled(harness)
        }
    }

    @Test(arguments: [("3.6.99", false), ("3.7.0", true)])
    func onlyEtcdMinorReleaseWarnsAndTakesBackup(version: String, isMinor: Bool) async throws {
        try await withCluster { harness in
            let warnings = try await harness.update(pinning(etcd: version), yes: false).plan.warnings
            #expect(warnings.contains { $0.contains("can't be undone") } == isMinor)
            try await harness.update(pinning(etcd: version))
            let backups = try await BackupStore("demo", in: harness.store).records(uid: try await harness.uid)
            #expect(backups.count == (isMinor ? 1 : 0))
            try await expectSettled(harness)
        }
    }

    @Test func etcdPinFinishesACreateThatWasKilledAsEtcdFormed() async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [Self.tested])) { harness in
            try await harness.killCreateAsEtcdForms(Self.cluster())
            try await harness.update(pinning(etcd: "3.7.0"))
            #expect(versionFile(harness).contains("etcd 3.7.0\n"))
            try await expectSettled(harness)
        }
    }

    /// A spec that isn't stored yet can wait until the command has started the cluster with the stored one.
    @Test(arguments: [false, true]) func etcdMinorReleaseWaitsUntilAStoppedClusterCanBeBackedUp(isStored: Bool) async throws {
        try await withCluster { harness in
            let pinned = pinning(etcd: "3.7.0")
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            if isStored {
                _ = try await ReplaceSpec(harness.context)(pinned)
                harness.simulator.changes.clear()
                let error = try await expectError(.refused) { try await harness.update() }
                #expect(error.hint?.contains("slipway start cluster demo --yes") == true && harness.simulator.changes.all.isEmpty)
                _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
                #expect(versionFile(harness).contains("etcd 3.6."))
            }
            try await harness.update(isStored ? nil : pinned)
            #expect(versionFile(harness).contains("etcd 3.7.0\n"))
            #expect(try await BackupStore("demo", in: harness.store).records(uid: try await harness.uid).count == 1)
        }
    }

    @Test(arguments: ["3.5.35", "3.8.0", "4.0.0"]) func etcdDowngradeAndMinorSkipAreRefused(version: String) async throws {
        try await withCluster { harness in
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await harness.update(pinning(etcd: version)) }
            #expect(error.hint?.contains("components.etcd.version=") == true && harness.simulator.changes.all.isEmpty)
        }
    }

    /// The planner can't see the version on a stopped machine.
    @Test func stoppedMachineKeepsItsNewerEtcd() async throws {
        try await withCluster { harness in
            try await harness.simulator.stopMachine(try await harness.state().identity, name: Harness.controlPlaneNode)
            _ = try await ReplaceSpec(harness.context)(pinning(etcd: "3.5.35"))
            await #expect(throws: RunFailure.self) { try await harness.update() }
            #expect(versionFile(harness).contains("etcd 3.6."))
        }
    }

    @Test func etcdNeedsALatePatchBefore36() throws {
        let (early, late) = (try #require(ComponentVersion("3.5.25")), try #require(ComponentVersion("3.5.26")))
        let wanted = try #require(ComponentVersion("3.6.16"))
        #expect(throws: SlipwayError.self) { try EtcdUpgradeRules.check(from: early, to: wanted, on: "m", of: "demo") }
        try EtcdUpgradeRules.check(from: late, to: wanted, on: "m", of: "demo")
    }

    // MARK: Mirrors

    @Test func mirrorVersionsAreUsedAndKeptWhileMirrorIsUnreachable() async throws {
        try await withCluster { harness in
            var listed = MirrorVersions(images: ["registry.k8s.io/coredns/coredns": "v1.8.4"])
            listed.containerd = ComponentVersion("2.1.9")
            harness.simulator.with { $0.mirrorVersions = listed }
            let spec = Self.cluster { $0.assets.source = "/mirror" }
            try await harness.update(spec)
            #expect(versionFile(harness).contains("containerd 2.1.9\n") && !versionFile(harness).contains("crictl"))
            #expect(
                harness.simulator.with { $0.machines[Harness.worker]?.images }?.contains("registry.k8s.io/coredns/coredns:v1.8.4") == true)
            try await expectSettled(harness)

            let simulator = harness.simulator
            var context = harness.context
            context.infrastructure = { _ in
                Infrastructure(
                    cloud: simulator, hosts: simulator, assets: { _, _ in SimulatedAssets(versions: []) },
                    connect: { simulator.connect($0) })
            }
            #expect(try await UpdateCluster(context)("demo", spec: spec, yes: true) { _ in }.plan.isEmpty)
        }
    }

    @Test func mirrorMustMeetMinimumVersions() async throws {
        try await withCluster { harness in
            var listed = MirrorVersions()
            listed.runc = ComponentVersion("1.0.0")
            harness.simulator.with { $0.mirrorVersions = listed }
            let error = try await expectError(.failed) { try await harness.update(Self.cluster { $0.assets.source = "/mirror" }) }
            #expect(error.cause == "runc 1.0.0 is too old")
        }
    }

    /// A pin is removed after the mirror has caught up with it. The upgrade must not go back to what the mirror listed before.
    @Test func upgradeDoesNotRevertToOlderMirrorVersions() async throws {
        try await withCluster { harness in
            var pinned = pinning(etcd: "3.6.99")
            pinned.spec.assets.source = "/mirror"
            harness.simulator.with { $0.mirrorVersions = MirrorVersions() }
            try await harness.update(pinned)
            var listed = MirrorVersions()
            listed.etcd = ComponentVersion("3.6.99")
            harness.simulator.with { $0.mirrorVersions = listed }
            var unpinned = try await harness.state().desired
            unpinned.spec.components = nil
            _ = try await ReplaceSpec(harness.context)(unpinned)

            let steps = try await upgrade(harness, to: Self.checked).flatMap(\.plan.steps)
            #expect(!steps.contains { $0.action.name == .installBinaries && $0.address.name == Harness.controlPlaneNode })
        }
    }

    // MARK: Newer releases

    @Test func defaultIsNewestTestedRelease() async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [Self.tested, Self.checked, Self.unknown])) { harness in
            try await harness.create(Self.cluster { $0.kubernetesVersion = nil }, yes: false)
            #expect(try await harness.state().desired.spec.kubernetesVersion == Self.tested)
        }
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [Self.unknown])) { harness in
            let error = try await expectError(.invalidSpec) { try await harness.create(Self.cluster { $0.kubernetesVersion = nil }) }
            let texts: [String] = [error.cause, error.hint?.text ?? ""]
            #expect(texts.joined().contains("spec.allowUntestedVersion"))
        }
    }

    @Test func untestedReleasesRequireOptIn() async throws {
        try await withCluster { harness in
            #expect(try await upgrade(harness).isEmpty)
            #expect(harness.events.all.contains { $0.message.hasSuffix("add --to 1.37.0") })
            let results = try await upgrade(harness, to: Self.checked)
            #expect(results.last?.plan.warnings.contains { $0.contains("has never booted it") } == true)

            let error = try await expectError(.refused) { _ = try await upgrade(harness, to: Self.unknown) }
            #expect(error.hint?.contains("spec.allowUntestedVersion=true") == true)
            var allowed = try await harness.state().desired
            allowed.spec.allowUntestedVersion = true
            _ = try await ReplaceSpec(harness.context)(allowed)
            _ = try await upgrade(harness)
            #expect(try await harness.state().desired.spec.kubernetesVersion == Self.unknown)
            try await expectSettled(harness)
        }
    }

    @Test(arguments: providers, ["kube-apiserver", "kubelet"])
    func rejectedFlagStopsNoServiceAndHintRevertsVersion(provider: CloudProvider, binary: String) async throws {
        try await withCluster(on: provider) { harness in
            let before = harness.simulator.with { $0.machines.mapValues(\.services) }
            harness.simulator.with { $0.incompatibleBinaries = ["\(Self.checked)/\(binary)"] }
            let failure = await #expect(throws: RunFailure.self) { _ = try await upgrade(harness, to: Self.checked) }
            let error = try #require(failure?.report.errors.first)
            #expect(error.code == .refused && error.cause.hasPrefix("\(binary) 1.37.0") && error.cause.contains("unknown flag"))
            #expect(error.hint?.hasSuffix("kubernetesVersion=\(Self.tested)") == true)
            #expect(harness.simulator.with { $0.machines.mapValues(\.services) } == before)

            try await harness.update(Self.cluster(provider))
            try await expectSettled(harness)
        }
    }
}
