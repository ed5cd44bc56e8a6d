import ClusterModel
import Engine
import Planning
import TestSupport
import Testing

@testable import Operations
@testable import SimulatedCloud

/// The etcd quorum check that runs just before one of three load-balanced control plane nodes stops.
@Suite struct QuorumTests {
    private static var spec: Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        cluster.spec.controlPlane.count = 3
        return cluster
    }

    private static let three = CreatedCluster(spec, provider: .aws)

    @Test func memberLostDuringDrainStopsInPlaceChange() async throws {
        try await Self.three.copy { bench in
            var larger = Self.spec
            larger.spec.controlPlane.instanceType = "local.medium"
            larger.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
            bench.world.fail { [world = bench.world] call, _ in
                if call == "api patch node \(Bench.controlPlaneNode)" { world.with { $0.machines["demo-control-plane-a-3"] = nil } }
                return nil
            }
            let run = await #expect(throws: RunFailure.self) {
                try await RollCluster(bench.context)("demo", spec: larger, yes: true) { _ in }
            }
            #expect(run?.report.errors.first?.cause.contains("would lose its quorum") == true)
            #expect(bench.world.changes.all("stopMachine").isEmpty)
        }
    }

    /// New machines are validated against this filtered observation, so an unreachable backup bucket can't stop a roll halfway.
    @Test func lateBackupsAreIgnoredWhenValidatingMachines() {
        let late = HostFacts(specDigest: "a", services: [.etcd: "active"], backupAge: Seconds(90_000), unsentBackupAge: Seconds(90_000))
        let seen = Observation(cloud: CloudObservation(network: nil), hosts: [Bench.controlPlaneNode: .reached(late)])
        #expect(seen.ofServing.hosts[Bench.controlPlaneNode]?.facts == HostFacts(specDigest: "a", services: [.etcd: "active"]))
    }

    @Test func nodeWithoutSSHIsResizedInPlace() async throws {
        try await Self.three.copy { bench in
            var larger = Self.spec
            larger.spec.controlPlane.instanceType = "local.medium"
            larger.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
            bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
            bench.world.fail { [world = bench.world] call, _ in
                if call == "startMachine \(Bench.controlPlaneNode)" { world.machine(Bench.controlPlaneNode) { $0.hangs = false } }
                return nil
            }
            _ = try await RollCluster(bench.context)("demo", spec: larger, yes: true) { _ in }
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func nodeWithoutSSHIsReplaced() async throws {
        try await Self.three.copy { bench in
            bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
            let options = RollCluster.Options(selection: .machine(Bench.controlPlaneNode))
            _ = try await RollCluster(bench.context)("demo", options: options, yes: true) { _ in }
            #expect(try await bench.state().machines[Bench.controlPlaneNode] == nil)
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func unreachableMemberDoesNotBlockWorkerRoll() async throws {
        try await Self.three.copy { bench in
            bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
            var larger = Self.spec
            larger.spec.pools[0].instanceType = "local.medium"
            // The run still fails, on the login to the unreachable node.
            await #expect(throws: RunFailure.self) {
                _ = try await RollCluster(bench.context)("demo", spec: larger, yes: true) { _ in }
            }
            let state = try await bench.state()
            #expect(state.machines[Bench.worker] == nil)
        }
    }

    @Test func unreachableMemberHidesNoOtherEtcdProblem() async throws {
        try await Self.three.copy { bench in
            bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
            bench.world.network(try await bench.uid) { _ = $0.etcd.adopt("stranger", url: "https://192.0.2.1:2380") }
            let problems = try await bench.validate()["etcd"] ?? []
            #expect(problems.contains { $0.contains("the member stranger") }, "\(problems)")
        }
    }
}
