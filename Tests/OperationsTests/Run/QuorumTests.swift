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
        try await Self.three.copy { harness in
            var larger = Self.spec
            larger.spec.controlPlane.instanceType = "local.medium"
            larger.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
            harness.simulator.fail { [simulator = harness.simulator] call, _ in
                if call == "api patch node \(Harness.controlPlaneNode)" { simulator.with { $0.machines["demo-control-plane-a-3"] = nil } }
                return nil
            }
            let run = await #expect(throws: RunFailure.self) {
                try await RollCluster(harness.context)("demo", spec: larger, yes: true) { _ in }
            }
            #expect(run?.report.errors.first?.cause.contains("would lose its quorum") == true)
            #expect(harness.simulator.changes.all("stopMachine").isEmpty)
        }
    }

    /// New machines are validated against this filtered observation, so an unreachable backup bucket can't stop a roll halfway.
    @Test func lateBackupsAreIgnoredWhenValidatingMachines() {
        let late = HostFacts(specDigest: "a", services: [.etcd: .active], backupAge: Seconds(90_000), unsentBackupAge: Seconds(90_000))
        let seen = Observation(cloud: CloudObservation(network: nil), hosts: [Harness.controlPlaneNode: .reached(late)])
        #expect(
            seen.ignoringCordonsAndBackups.hosts[Harness.controlPlaneNode]?.facts == HostFacts(specDigest: "a", services: [.etcd: .active])
        )
    }

    @Test func nodeWithoutSSHIsResizedInPlace() async throws {
        try await Self.three.copy { harness in
            var larger = Self.spec
            larger.spec.controlPlane.instanceType = "local.medium"
            larger.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            harness.simulator.fail { [simulator = harness.simulator] call, _ in
                if call == "startMachine \(Harness.controlPlaneNode)" { simulator.machine(Harness.controlPlaneNode) { $0.hangs = false } }
                return nil
            }
            _ = try await RollCluster(harness.context)("demo", spec: larger, yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func nodeWithoutSSHIsReplaced() async throws {
        try await Self.three.copy { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            let options = RollCluster.Options(selection: .machine(Harness.controlPlaneNode))
            _ = try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            #expect(try await harness.state().machines[Harness.controlPlaneNode] == nil)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func unreachableMemberDoesNotBlockWorkerRoll() async throws {
        try await Self.three.copy { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            var larger = Self.spec
            larger.spec.pools[0].instanceType = "local.medium"
            // The run still fails, on the login to the unreachable node.
            await #expect(throws: RunFailure.self) {
                _ = try await RollCluster(harness.context)("demo", spec: larger, yes: true) { _ in }
            }
            let state = try await harness.state()
            #expect(state.machines[Harness.worker] == nil)
        }
    }

    @Test func unreachableMemberHidesNoOtherEtcdProblem() async throws {
        try await Self.three.copy { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            harness.simulator.network(try await harness.uid) { _ = $0.etcd.adopt("stranger", url: "https://192.0.2.1:2380") }
            let problems = try await harness.validate()["etcd"] ?? []
            #expect(problems.contains { $0.contains("the member stranger") }, "\(problems)")
        }
    }
}
