import ClusterModel
import Planning
import SimulatedCloud
import SpecFormat
import TestSupport
import Testing

@testable import Operations

/// Clusters whose pod network replaces kube-proxy.
@Suite struct WithoutKubeProxyTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)

    private static var cluster: Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = old
        cluster.spec.network.provider = .other
        cluster.spec.network.kubeProxy = false
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        cluster.spec.manifests = [ManifestSpec(name: "mesh", content: "{apiVersion: v1, kind: Namespace, metadata: {name: mesh}}")]
        return cluster
    }

    private static let made = CreatedCluster(cluster, versions: [old, new])

    private func expectHealthyWithoutKubeProxy(_ harness: Harness) async throws {
        let machines = harness.simulator.with { Array($0.machines.values) }
        let paths: [String] = machines.flatMap { Array($0.files.keys) }
        #expect(paths.allSatisfy { !$0.contains("kube-proxy") })
        #expect(machines.allSatisfy { $0.services[.proxy] == nil })
        #expect(try await harness.validate() == [:])
        #expect(try await harness.update(yes: false).plan.steps.isEmpty)
    }

    /// The control plane is upgraded in place, and the worker is replaced.
    @Test func clusterIsRestartedAndUpgraded() async throws {
        try await Self.made.copy { harness in
            try await expectHealthyWithoutKubeProxy(harness)
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            _ = try await UpgradeCluster(harness.context)("demo", options: UpgradeCluster.Options(version: Self.new), yes: true) { _ in }
            try await expectHealthyWithoutKubeProxy(harness)
        }
    }

    @Test func manifestsAreAppliedBeforeDNS() async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [Self.old])) { harness in
            let plan = try await harness.create(Self.cluster, yes: false).plan
            #expect(plan.steps.filter { $0.action.name == .applyAddon }.map(\.address.name) == ["mesh", "dns"])
        }
    }

    @Test func brokenServicesAreBlamedOnThePodNetwork() async throws {
        try await Self.made.copy { harness in
            harness.simulator.machine(Harness.worker) { $0.faults = [.noServiceRules] }
            let remedies = try await ValidateCluster(harness.context)("demo").conditions.flatMap(\.problems).map(\.remedy.text)
            #expect(remedies.count == 1 && remedies.allSatisfy { $0.contains("check that the pod network replaces it") })
        }
    }

    @Test func kubeProxyIsNotSwitchedOnARunningCluster() async throws {
        try await Self.made.copy { harness in
            var spec = Self.cluster
            spec.spec.network.kubeProxy = nil
            let error = try await expectError(.refused) { _ = try await harness.update(spec) }
            #expect(error.cause == "spec.network.kubeProxy cannot be changed while the cluster exists (false -> true)")
        }
    }

    @Test func specNeedsAnotherNetworkAndNoFlags() {
        func errors(_ change: (inout ClusterSpec) -> Void) -> [String] {
            var cluster = Self.cluster
            change(&cluster.spec)
            return SpecValidation.diagnostics(for: cluster).filter { $0.severity == .error }.map(\.message)
        }
        #expect(errors { _ in } == [])
        #expect(errors { $0.network.provider = nil } == ["Slipway's pod network needs kube-proxy for Services"])
        var components = ComponentsSpec()
        components.kubeProxy = ComponentSpec(flags: ["v": "4"])
        #expect(errors { $0.components = components } == ["kube-proxy doesn't run, because network.kubeProxy is false"])
    }
}
