import Bootstrap
import ClusterModel
import Foundation
import PKI
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// Clusters whose machines are reachable from outside only through a bastion.
@Suite struct BastionTests {
    private static func spec(workers: Int = 1, bastion: String? = "t3.micro") -> Cluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.cloud = CloudSpec(
            provider: .aws, aws: AWSCloudSpec(region: "eu-central-1", topology: .private, bastionType: bastion))
        return cluster
    }

    private static let made = CreatedCluster(spec(), provider: .aws)
    private static let bastion = "demo-bastion-a-1"

    private final class PlanLog: Sendable {
        private let list = Mutex<[Plan]>([])
        func add(_ plan: Plan) { list.withLock { $0.append(plan) } }
        var plans: [Plan] { list.withLock { $0 } }
    }

    private func withCluster<Result>(_ body: (Harness) async throws -> Result) async throws -> Result {
        try await Self.made.copy(updatesStoreTag: true, body)
    }

    @Test func loginsUseBastionAndSecondUpdateIsEmpty() async throws {
        try await withCluster { harness in
            #expect(try await harness.validate() == [:])
            harness.simulator.changes.clear()
            #expect(try await harness.update().plan.isEmpty)
            #expect(harness.simulator.changes.all == [])
            let state = try await harness.state()
            #expect(state.machines.values.filter { $0.accessAddress != nil }.map(\.name) == [Self.bastion])
            let way = try await AdminAccess(harness.context).login("demo", machine: Harness.worker)
            #expect(way.map(\.endpoint.machine) == [Self.bastion, Harness.worker])
            #expect(way.last?.endpoint.via.map(\.machine) == [Self.bastion])
            for hop in way { #expect(hop.line?.hasPrefix("\(hop.endpoint.address) ssh-ed25519 ") == true) }
            #expect(try await AdminAccess(harness.context).login("demo", machine: Self.bastion).count == 1)
            let entry = try #require(state.machines[Self.bastion])
            #expect(entry.hostKey.flatMap { HostKeyRenewal.fingerprint(of: $0) } == entry.hostKeyFingerprint, "its key is its own")
            #expect(try await Inspect(harness.context).pools("demo").map(\.name) == ["control-plane", "bastion", "nodes"])
        }
    }

    @Test func lostBastionIsReplacedBeforeOtherChangesArePlanned() async throws {
        try await withCluster { harness in
            try await harness.simulator.deleteMachine(try await harness.state().identity, name: Self.bastion)
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            let shown = PlanLog()
            _ = try await UpdateCluster(harness.context)("demo", yes: false) { shown.add($0) }
            #expect(shown.plans.count == 1, "the second plan can't be known yet")
            _ = try await UpdateCluster(harness.context)("demo", yes: true) { shown.add($0) }
            let plans = shown.plans.dropFirst()
            #expect(plans.count == 2 && plans.first?.isDeferred == true && plans.last?.isDeferred == false)
            #expect(Set(plans.first?.steps.map(\.address.name) ?? []) == [Self.bastion, "demo-bastion-a-2"])
            #expect(plans.first?.warnings.contains { $0.contains("planned once it is up") } == true)
            #expect(plans.last.map { Set($0.steps.map(\.address.name)) }?.isSubset(of: ["\(Harness.worker)/node", Harness.worker]) == true)
            #expect(try await harness.state().machines[Self.bastion] == nil)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func reconcileReplacesBastionAndRepairsWorker() async throws {
        try await withCluster { harness in
            try await harness.simulator.deleteMachine(try await harness.state().identity, name: Self.bastion)
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            _ = try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func typeChangeDeletesOldBastionLast() async throws {
        try await withCluster { harness in
            var cluster = Self.spec()
            cluster.spec.cloud.aws?.bastionType = "t3.small"
            cluster.spec.pools[0].instanceType = "t3.large"
            harness.simulator.changes.clear()
            let result = try await RollCluster(harness.context)("demo", spec: cluster, yes: true) { _ in }
            let removal = try #require(result.plan.steps.first { $0.id == Step.id(Address(.machine, Self.bastion), .deleteMachine) })
            #expect(result.plan.steps.last?.id == removal.id)
            let made = harness.simulator.changes.all.filter { $0.hasPrefix("createMachine") || $0.hasPrefix("deleteMachine") }
            #expect(made.last == "deleteMachine \(Self.bastion)", "\(made)")
            #expect(try await harness.validate() == [:])
            #expect(try await RollCluster(harness.context)("demo", yes: true) { _ in }.plan.isEmpty)
            #expect(try await harness.state().machines["demo-bastion-a-2"]?.instanceType == "t3.small")
        }
    }

    @Test func bastionCanBeRolledByName() async throws {
        try await withCluster { harness in
            let options = RollCluster.Options(selection: .pool("bastion"))
            let wholePool = try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            #expect(wholePool.plan.isEmpty, "it is up to date")
            let one = RollCluster.Options(selection: .machine(Self.bastion))
            _ = try await RollCluster(harness.context)("demo", options: one, yes: true) { _ in }
            #expect(try await harness.state().machines.keys.filter { $0.contains("bastion") } == ["demo-bastion-a-2"])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func hungBastionCanBeReplacedByName() async throws {
        try await withCluster { harness in
            harness.simulator.machine(Self.bastion) { $0.hangs = true }
            let one = RollCluster.Options(selection: .machine(Self.bastion))
            _ = try await RollCluster(harness.context)("demo", options: one, yes: true) { _ in }
            #expect(try await harness.state().machines.keys.filter { $0.contains("bastion") } == ["demo-bastion-a-2"])
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    /// A roll failed between creating the new bastion and deleting the old one.
    @Test func olderOfTwoBastionsIsDeletedLast() async throws {
        try await withCluster { harness in
            let options = RollCluster.Options(selection: .machine(Self.bastion))
            harness.simulator.fail { what, _ in
                what == "deleteMachine \(Self.bastion)" ? SlipwayError(.failed, doing: "deleting", cause: "not today") : nil
            }
            _ = try? await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            harness.simulator.fail(nil)
            #expect(try await harness.state().machines.keys.filter { $0.contains("bastion") }.count == 2)
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            let plan = try await harness.update().plan
            #expect(plan.steps.last?.id == Step.id(Address(.machine, Self.bastion), .deleteMachine))
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func bastionIsStoppedLastAndStartedFirst() async throws {
        try await withCluster { harness in
            harness.simulator.changes.clear()
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            let stopped = harness.simulator.changes.all.filter { $0.hasPrefix("stopMachine") }
            #expect(stopped.last == "stopMachine \(Self.bastion)" && stopped.count == 3)
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func lostStateIsRebuiltThroughBastion() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            for file in ["state.json", "journal.jsonl"] { try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/\(file)") }
            var context = harness.context
            context.recovery = RecoveryRequest(places: [CloudLocation(.aws)])
            // The tag holds only the fingerprint, so the bastion's host key is read again.
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.steps.map(\.address.name) == [Self.bastion])
            #expect(
                try await harness.state().machines.mapValues(\.self)
                    == before.machines.mapValues { entry in
                        var entry = entry
                        if entry.isNode { entry.hostKey = nil }
                        return entry
                    })
            #expect(try await harness.update().plan.isEmpty)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func removedBastionIsNoLongerUsedForLogins() async throws {
        try await withCluster { harness in
            // The simulator can't connect from inside the network, so this only checks that no login uses the bastion.
            let cluster = Self.spec(bastion: nil)
            let error = await #expect(throws: (any Error).self) { _ = try await harness.update(cluster) }
            #expect(error != nil)
            #expect(try await harness.state().machines[Self.bastion] == nil)
            let entry = try #require(try await harness.state().machines[Harness.worker])
            #expect(try await harness.state().bastion(to: entry) == nil)
        }
    }

    @Test func networkLayoutIsImmutable() async throws {
        try await withCluster { harness in
            let changes: [(String, (inout AWSCloudSpec) -> Void)] = [
                ("topology", { ($0.topology, $0.bastionType) = (nil, nil) }), ("natGateways", { $0.natGateways = .one }),
                ("subnets", { $0.subnets = ["local-a": "subnet-0a1b2c3d"] }),
            ]
            for (field, change) in changes {
                var cluster = Self.spec()
                if var aws = cluster.spec.cloud.aws {
                    change(&aws)
                    cluster.spec.cloud.aws = aws
                }
                let error = await #expect(throws: SlipwayError.self) { _ = try await harness.update(cluster) }
                #expect(error?.code == .refused && error?.cause.contains("spec.cloud.aws.\(field) cannot be changed") == true)
            }
        }
    }

    @Test func bastionAuthorizesSameKeysAsNodes() async throws {
        try await withCluster { harness in
            func keys() -> Set<String> {
                Set(harness.simulator.with { $0.machines.values.map { $0.files["/root/.ssh/authorized_keys"]?.text ?? "" } })
            }
            let before = keys()
            var cluster = Self.spec()
            cluster.spec.access.sshPublicKeys = [SSHKeyPair().authorizedKey(comment: "ann")]
            _ = try await harness.update(cluster)
            let withAnn = keys()
            _ = try await RotateCluster(harness.context)("demo", [.loginKey], yes: true) { _ in }
            #expect([before, withAnn, keys()].allSatisfy { $0.count == 1 } && keys() != withAnn && withAnn != before)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func deleteRemovesBastion() async throws {
        try await withCluster { harness in
            _ = try await harness.delete()
            #expect(harness.simulator.with { $0.machines.isEmpty && $0.networks.isEmpty })
        }
    }

    @Test func upgradeFindsRemovedAPIClientsThroughBastion() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) {
                $0.metrics = #"apiserver_requested_deprecated_apis{group="",removed_release="1.20",resource="flows",version="v1"} 1"#
            }
            let options = UpgradeCluster.Options(version: KubernetesVersion(major: 1, minor: 20, patch: 3))
            let error = try await expectError(.refused) {
                _ = try await UpgradeCluster(harness.context)("demo", options: options, yes: false) { _ in }
            }
            #expect(error.cause.contains("v1 flows"), "\(error)")
        }
    }
}
