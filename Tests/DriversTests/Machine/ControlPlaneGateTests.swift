import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Drivers

/// Tests the conditions under which a control plane node may be changed.
@Suite struct ControlPlaneGateTests {
    private static let names = (1...3).map { "demo-control-plane-a-\($0)" }

    /// Three control plane nodes, some with unhealthy services.
    private struct Scenario {
        let harness = StepHarness(Fixtures.state((1...3).map { Fixtures.machine(.controlPlane, $0) }, etcd: .initialised(token: "t")))
        let hosts: FakeHosts
        let turn: ControlPlaneGate

        /// - Parameter stopped: Stopped services. They count as unhealthy unless the check covers only running services.
        init(unhealthy: [String: [NodeService]] = [:], stopped: [String: [NodeService]] = [:], hasQuorum: Bool = true) throws {
            hosts = FakeHosts(log: harness.log)
            turn = ControlPlaneGate(
                login: MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache()), machine: names[0], state: harness.state)
            hosts.on("for turn in") { call in
                let resting = call.script.contains("grep -q =inactive") ? [] : stopped[call.machine] ?? []
                let asked = ((unhealthy[call.machine] ?? []) + resting).filter { call.script.contains("$sick \($0.rawValue)\"") }
                return HostResult(exitStatus: 0, output: Array(asked.map(\.rawValue).joined(separator: " ").utf8), errorOutput: [])
            }
            let members = names.enumerated().map { "{\"ID\":\($0.offset + 1),\"name\":\"\($0.element)\",\"peerURLs\":[]}" }
            hosts.on("member list", status: hasQuorum ? 0 : 1, says: "{\"members\":[\(members.joined(separator: ","))]}")
        }
    }

    @Test func changeIsAllowedWhenOtherNodesAreHealthy() async throws {
        let scenario = try Scenario()
        try await scenario.turn.begin(scenario.harness.context)
        #expect(Set(scenario.hosts.calls.map(\.machine)) == Set(Self.names))
    }

    @Test func changeIsRefusedWhileAnotherNodeIsUnhealthy() async throws {
        let scenario = try Scenario(unhealthy: [Self.names[2]: [.apiserver]])
        let error = try await expectError(.refused) { try await scenario.turn.begin(scenario.harness.context) }
        #expect(error.cause.contains("kube-apiserver on \(Self.names[2]) is not healthy"), "\(error)")
    }

    /// Happens after a kill between stopping a replaced node's API server and removing its member.
    @Test func retiringNodeNeedsOnlyItsEtcd() async throws {
        let stopped = try Scenario(stopped: [Self.names[2]: [.apiserver]])
        var gate = stopped.turn
        gate.retiring = [Self.names[2]]
        try await gate.begin(stopped.harness.context)

        let broken = try Scenario(unhealthy: [Self.names[2]: [.etcd]])
        gate = broken.turn
        gate.retiring = [Self.names[2]]
        try await expectError(.refused) { try await gate.begin(broken.harness.context) }
    }

    /// The change may fix the node, so it's allowed as long as etcd keeps its quorum.
    @Test func unhealthyNodeOnlyNeedsQuorumToBeChanged() async throws {
        let others = try Scenario(unhealthy: [Self.names[0]: [.apiserver], Self.names[2]: [.apiserver]])
        try await others.turn.begin(others.harness.context)
        let quorum = try Scenario(unhealthy: [Self.names[0]: [.apiserver], Self.names[2]: [.etcd]])
        try await expectError(.refused) { try await quorum.turn.begin(quorum.harness.context) }
        let etcd = try Scenario(unhealthy: [Self.names[0]: [.etcd], Self.names[2]: [.etcd]])
        try await etcd.turn.begin(etcd.harness.context)
    }

    /// Happens after a kill between joining etcd and starting the API servers.
    @Test func nodesThatNeverStartedDoNotBlockEachOther() async throws {
        let scenario = try Scenario(stopped: [Self.names[0]: [.apiserver], Self.names[1]: [.apiserver]])
        try await scenario.turn.begin(scenario.harness.context)
    }

    @Test func changeIsAllowedWhenQuorumIsAlreadyLost() async throws {
        let scenario = try Scenario(unhealthy: [Self.names[1]: [.apiserver]], hasQuorum: false)
        try await scenario.turn.begin(scenario.harness.context)
    }

    @Test func nodeNeededForQuorumIsNotStopped() async throws {
        let scenario = try Scenario(unhealthy: [Self.names[1]: [.etcd]])
        let error = try await expectError(.refused) { try await scenario.turn.checkRemainingQuorum() }
        #expect(error.cause.contains("etcd on \(Self.names[1]) is not healthy"))
        try await Scenario(unhealthy: [Self.names[1]: [.apiserver]]).turn.checkRemainingQuorum()
    }
}
