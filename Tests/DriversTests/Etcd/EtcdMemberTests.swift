import Bootstrap
import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests adding and removing etcd members, one at a time.
@Suite struct EtcdMemberTests {
    private static let names = (1...3).map { "demo-control-plane-a-\($0)" }

    /// Three machines and their etcd member list.
    private final class Scenario: Sendable {
        struct Member: Encodable {
            var ID: UInt64
            var name: String
            var peerURLs: [String]
            var isLearner = false
        }

        let harness = StepHarness(Fixtures.state((1...3).map { Fixtures.machine(.controlPlane, $0) }, etcd: .initialised(token: "t")))
        let hosts: FakeHosts
        let members: Mutex<[Member]>
        let healthy: Mutex<Set<String>>

        init(members: [Member], healthy: [String]) {
            hosts = FakeHosts(log: harness.log)
            self.members = Mutex(members)
            self.healthy = Mutex(Set(healthy))
            hosts.on("endpoint health") { [self] call in result(isHealthy(call.machine)) }
            hosts.on("member list") { [self] _ in
                let json = try JSONEncoder().encode(["members": self.members.withLock { $0 }])
                return HostResult(exitStatus: 0, output: Array(json), errorOutput: [])
            }
        }

        private func isHealthy(_ machine: String) -> Bool { healthy.withLock { $0.contains(machine) } }

        private func result(_ isTrue: Bool) -> HostResult { HostResult(exitStatus: isTrue ? 0 : 1, output: [], errorOutput: []) }

        static func member(_ number: Int, name: String? = nil, isLearner: Bool = false) throws -> Member {
            let address = try #require(Fixtures.machine(.controlPlane, number).address)
            return Member(
                ID: UInt64(number), name: name ?? names[number - 1], peerURLs: [EtcdFormation.peerURL("\(address)")], isLearner: isLearner)
        }

        func perform(_ action: Action, on name: String) async throws -> StepOutcome {
            let driver = EtcdDriver(
                login: MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache()), cloud: FakeCloud(log: harness.log) { _ in })
            return try await driver.perform(Sample.step(.etcd, name, action, guards: [.etcdQuorum]), in: harness.context)
        }

        func ran(_ fragment: String) -> Bool { hosts.calls.contains { $0.script.contains(fragment) } }
    }

    private func all() throws -> [Scenario.Member] { try (1...3).map { try Scenario.member($0) } }

    @Test func leavingMemberIsRemovedByAPeerAndWiped() async throws {
        let scenario = Scenario(members: try all(), healthy: Self.names)
        scenario.hosts.on("move-leader", status: 1)
        scenario.hosts.on("member remove 1") { [scenario] call in
            #expect(call.machine == Self.names[1], "a member never removes itself")
            scenario.members.withLock { $0.removeAll { $0.ID == 1 } }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        scenario.hosts.on(EtcdFormation.wipeScript.text)
        #expect(try await scenario.perform(.etcd(.leaveEtcd), on: Self.names[0]) == .changed)
        #expect(scenario.hosts.calls.last?.machine == Self.names[0] && scenario.ran("systemctl disable"))
    }

    @Test func unlistedMemberIsNotRemovedAgain() async throws {
        let scenario = Scenario(members: Array(try all().dropFirst()), healthy: Self.names)
        scenario.hosts.on(EtcdFormation.wipeScript.text)
        #expect(try await scenario.perform(.etcd(.leaveEtcd), on: Self.names[0]) == .unchanged)
        #expect(!scenario.ran("member remove"))
    }

    /// Only one of the two remaining members is healthy, which is not a quorum.
    @Test func removalIsRefusedIfQuorumWouldBeLost() async throws {
        let scenario = Scenario(members: try all(), healthy: [Self.names[0], Self.names[1]])
        let error = try await expectError(.refused) { _ = try await scenario.perform(.etcd(.leaveEtcd), on: Self.names[0]) }
        #expect(error.cause.contains("1 are healthy"))
        #expect(!scenario.ran("member remove") && !scenario.ran("rm -rf"))
    }

    // MARK: Pausing

    @Test func leadershipMovesBeforeAMemberPauses() async throws {
        let scenario = Scenario(members: try all(), healthy: Self.names)
        scenario.hosts.on("move-leader 2")
        #expect(try await scenario.perform(.etcd(.handOverEtcd), on: Self.names[0]) == .changed)
        #expect(scenario.hosts.calls.last?.machine == Self.names[0])
        #expect(!scenario.ran("member remove") && !scenario.ran(EtcdFormation.wipeScript.text))
    }

    /// A paused member still counts toward the quorum, so both other members must be healthy.
    @Test func pauseIsRefusedIfQuorumWouldBeLost() async throws {
        let scenario = Scenario(members: try all(), healthy: Array(Self.names.prefix(2)))
        let error = await #expect(throws: SlipwayError.self) { try await scenario.perform(.etcd(.handOverEtcd), on: Self.names[0]) }
        #expect(error?.code == .refused && error?.cause.contains("1 are healthy") == true)
        #expect(!scenario.ran("move-leader"))
    }

    @Test func lastMemberIsNeverRemoved() async throws {
        let scenario = Scenario(members: [try Scenario.member(1)], healthy: [Self.names[0]])
        _ = try await expectError(.refused) { _ = try await scenario.perform(.etcd(.leaveEtcd), on: Self.names[0]) }
        #expect(!scenario.ran("member remove"))
    }

    @Test func votingMemberIsNotAddedAgain() async throws {
        let scenario = Scenario(members: try all(), healthy: Self.names)
        scenario.hosts.on(EtcdFormation.finishScript.text)
        #expect(try await scenario.perform(.etcd(.joinEtcd), on: Self.names[2]) == .unchanged)
        #expect(!scenario.ran("member add"))
    }

    /// An earlier attempt was interrupted after the learner had started.
    @Test func runningLearnerIsPromotedWithoutBeingAddedAgain() async throws {
        let scenario = Scenario(
            members: try all().prefix(2) + [try Scenario.member(3, isLearner: true)], healthy: Array(Self.names.prefix(2)))
        scenario.hosts.on("endpoint status")
        scenario.hosts.on(EtcdFormation.finishScript.text)
        scenario.hosts.on(
            "member promote 3", times: 2, status: 1, error: "Error: etcdserver: can only promote a learner member which is in sync")
        scenario.hosts.on("member promote 3") { [scenario] _ in
            scenario.members.withLock { $0[2].isLearner = false }
            scenario.healthy.withLock { _ = $0.insert(Self.names[2]) }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        #expect(try await scenario.perform(.etcd(.joinEtcd), on: Self.names[2]) == .changed)
        #expect(!scenario.ran("member add"))
        #expect(scenario.harness.progress.contains { $0.contains("in sync") }, "the reason for the wait is reported")
    }

    @Test func learnerOfAnInterruptedJoinIsRemovedBeforeAnotherIsAdded() async throws {
        let scenario = Scenario(
            members: [try Scenario.member(1), try Scenario.member(3, name: "", isLearner: true)], healthy: [Self.names[0]])
        scenario.hosts.on("member remove 3") { [scenario] _ in
            scenario.members.withLock { $0.removeAll { $0.ID == 3 } }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        scenario.hosts.on(EtcdFormation.wipeScript.text)
        scenario.hosts.on("member add", status: 1, error: "Error: etcdserver: unhealthy cluster")
        scenario.hosts.on("journalctl")
        let error = try await expectError(.failed) { _ = try await scenario.perform(.etcd(.joinEtcd), on: Self.names[1]) }
        #expect(error.cause.hasSuffix("unhealthy cluster"), "etcd's reason is reported")
        #expect(scenario.members.withLock { $0.map(\.ID) } == [1])
        #expect(scenario.hosts.calls.filter { $0.script.contains(EtcdFormation.wipeScript.text) }.map(\.machine) == [Self.names[2]])
    }

    @Test func newMemberStartsAsLearnerWithFullMemberList() async throws {
        let scenario = Scenario(members: Array(try all().prefix(2)), healthy: Array(Self.names.prefix(2)))
        let runs = Mutex(false)
        scenario.hosts.on("member add") { [scenario] call in
            #expect(call.script.contains("--learner"))
            let member = try Scenario.member(3, name: "", isLearner: true)
            scenario.members.withLock { $0.append(member) }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        scenario.hosts.on("endpoint status") { _ in HostResult(exitStatus: runs.withLock { $0 } ? 0 : 1, output: [], errorOutput: []) }
        scenario.hosts.on("rm -rf /var/lib/etcd/member")
        scenario.hosts.on("systemctl start --no-block etcd.service") { call in
            let archive = String(decoding: call.input, as: UTF8.self)
            #expect(archive.contains("ETCD_INITIAL_CLUSTER_STATE=existing"))
            for name in Self.names { #expect(archive.contains("\(name)=https://")) }
            runs.withLock { $0 = true }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        scenario.hosts.on(EtcdFormation.finishScript.text)
        scenario.hosts.on("member promote 3") { [scenario] _ in
            scenario.members.withLock { $0[2].isLearner = false }
            scenario.healthy.withLock { _ = $0.insert(Self.names[2]) }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        #expect(try await scenario.perform(.etcd(.joinEtcd), on: Self.names[2]) == .changed)
    }
}
