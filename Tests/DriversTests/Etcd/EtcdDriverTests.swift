import Bootstrap
import ClusterModel
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct EtcdDriverTests {
    private static let members = ["demo-control-plane-a-1", "demo-control-plane-a-2", "demo-control-plane-a-3"]
    private static let forming = EtcdMark.initialising(token: "t", members: members)
    private let step = Sample.step(.etcd, "demo", .etcd(.formEtcd(token: "t", members: members)), guards: [.neverInitialised])

    private func harness(_ mark: EtcdMark = forming) -> StepHarness {
        StepHarness(Fixtures.state((1...3).map { Fixtures.machine(.controlPlane, $0) }, etcd: mark))
    }

    private func cloud(_ harness: StepHarness, tag: String?) -> FakeCloud {
        FakeCloud(log: harness.log) { stubs in
            stubs.observe = { _ in
                CloudObservation(
                    network: .init(record: Fixtures.network, isUp: true, tags: tag.map { [Tag.etcdMark: $0] } ?? [:]))
            }
        }
    }

    private func driver(_ harness: StepHarness, _ hosts: FakeHosts, tag: String? = forming.tag) throws -> EtcdDriver {
        EtcdDriver(login: MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache()), cloud: cloud(harness, tag: tag))
    }

    private static let start = "systemctl start --no-block etcd.service"

    /// Returns the output of `member list` for these members.
    private static func listing(_ names: [String]) -> String {
        let entries = names.enumerated().map { #"{"ID":\#($0.offset + 1),"name":"\#($0.element)","peerURLs":[],"isLearner":false}"# }
        return #"{"members":["# + entries.joined(separator: ",") + "]}"
    }

    @Test(
        arguments: [
            (EtcdMark.none, forming.tag), (.initialised(token: "t"), forming.tag), (forming, nil), (forming, "initialised t"),
            (forming, "initialising other demo-control-plane-a-1"), (forming, "nonsense"),
            (.initialising(token: "t", members: ["demo-control-plane-a-1"]), forming.tag),
        ] as [(EtcdMark, String?)])
    func bootstrapIsRefusedUnlessStateAndTagBothAllowIt(_ mark: EtcdMark, _ tag: String?) async throws {
        let harness = harness(mark)
        let hosts = FakeHosts(log: harness.log)
        let error = try await expectError(.refused) { _ = try await driver(harness, hosts, tag: tag).perform(step, in: harness.context) }
        #expect(error.cause.contains(tag == "nonsense" ? "network none" : tag ?? "network none"))
        #expect(hosts.calls.isEmpty)
    }

    /// Simulates an eventually consistent cloud that returns stale tags for a few seconds.
    @Test(arguments: [0.5, 20]) func bootstrapWaitsForLaggingTag(_ lag: Double) async throws {
        let (harness, simulator) = try await lagging(by: lag)
        try await simulator.tagNetwork(harness.state.identity, tags: [Tag.etcdMark: try #require(Self.forming.tag)])
        let hosts = FakeHosts(log: harness.log)
        hosts.on("endpoint health")
        hosts.on("member list", says: Self.listing(Self.members))
        hosts.on(EtcdFormation.finishScript.text)
        let driver = EtcdDriver(login: MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache()), cloud: simulator)
        let start = harness.clock.now
        #expect(try await driver.perform(step, in: harness.context) == .changed)
        #expect((lag...lag + 1).contains(harness.clock.now.timeIntervalSince(start)))
        #expect(harness.progress.count == 2, "the wait is reported once: \(harness.progress)")
    }

    @Test func bootstrapIsRefusedIfTagIsMissingOrInitialised() async throws {
        let (harness, simulator) = try await lagging(by: 0.5)
        let hosts = FakeHosts(log: harness.log)
        let driver = EtcdDriver(login: MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache()), cloud: simulator)
        let start = harness.clock.now
        try await expectError(.refused) { _ = try await driver.perform(step, in: harness.context) }
        #expect(harness.clock.now.timeIntervalSince(start) >= 60)

        try await simulator.tagNetwork(harness.state.identity, tags: [Tag.etcdMark: "initialised t"])
        try await harness.clock.context.sleep(.seconds(1))
        let second = harness.clock.now
        let error = try await expectError(.refused) { _ = try await driver.perform(step, in: harness.context) }
        #expect(error.cause.contains("network initialised t"))
        #expect(harness.clock.now == second, "'initialised' is final, so there is no wait")
        #expect(hosts.calls.isEmpty)
    }

    private func lagging(by lag: Double) async throws -> (StepHarness, Simulator) {
        let harness = harness()
        let simulator = Simulator(run: harness.clock.context, conditions: Conditions(lag: lag))
        _ = try await simulator.ensureNetwork(
            NetworkRequest(
                cluster: harness.state.identity, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR, tags: [:]))
        try await harness.clock.context.sleep(.seconds(lag + 1))
        return (harness, simulator)
    }

    @Test func membersAreWipedThenStartedThenFinalized() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        let started = Mutex<Set<String>>([])
        hosts.on("endpoint health") { call in
            HostResult(exitStatus: started.withLock { $0.count == 3 } ? 0 : 1, output: [], errorOutput: [])
        }
        hosts.on("rm -rf /var/lib/etcd/member")
        hosts.on(EtcdDriverTests.start) { call in
            started.withLock { _ = $0.insert(call.machine) }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        hosts.on(EtcdFormation.finishScript.text)
        #expect(try await driver(harness, hosts).perform(step, in: harness.context) == .changed)
        #expect(hosts.unused.isEmpty)

        func places(_ fragment: String) -> [Int] {
            harness.log.all.indices.filter { harness.log.all[$0].contains(fragment) }
        }
        let wipes = places("rm -rf /var/lib/etcd/member")
        let starts = places(EtcdDriverTests.start)
        let seals = places("rm -f \(EtcdFormation.path)")
        #expect(wipes.count == 3 && starts.count == 3 && seals.count == 3)
        #expect((wipes.max() ?? 0) < (starts.min() ?? 0), "half-formed members do not mix")
        #expect((starts.max() ?? 0) < (seals.min() ?? 0), "the bootstrap finishes within the step")

        let deliveries = hosts.calls.filter { $0.script.contains(EtcdDriverTests.start) }
        let text = deliveries.map { String(decoding: $0.input, as: UTF8.self) }
        #expect(Set(text).count == 1, "the same on every member")
        #expect(text[0].contains("etc/slipway/etcd-formation.env"))
        #expect(text[0].contains("demo-control-plane-a-2=https://100.96.8.12:2380") && text[0].contains("ETCD_INITIAL_CLUSTER_TOKEN="))
    }

    @Test func healthyEtcdIsNeverWipedAgain() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("endpoint health")
        hosts.on("member list", says: Self.listing(Self.members))
        hosts.on(EtcdFormation.finishScript.text)
        #expect(try await driver(harness, hosts).perform(step, in: harness.context) == .changed)
        #expect(harness.progress == ["all members are healthy already"])
        #expect(hosts.calls.count == 7)
    }

    /// A create with five members was killed before etcd was marked as initialised, and is resumed with three.
    @Test func healthyEtcdWithExtraMembersIsBootstrappedAgain() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("endpoint health")
        hosts.on("member list", says: Self.listing(Self.members + ["demo-control-plane-a-4", "demo-control-plane-a-5"]))
        hosts.on("rm -rf /var/lib/etcd/member")
        hosts.on(EtcdDriverTests.start)
        hosts.on(EtcdFormation.finishScript.text)
        #expect(try await driver(harness, hosts).perform(step, in: harness.context) == .changed)
        #expect(hosts.unused.isEmpty)
    }

    @Test func bootstrapTimeoutErrorIncludesEtcdLog() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("endpoint health", status: 1)
        hosts.on("rm -rf /var/lib/etcd/member")
        hosts.on(EtcdDriverTests.start)
        hosts.on("journalctl", says: "member has already been bootstrapped\n")
        let start = harness.clock.now
        let error = try await expectError(.failed) { _ = try await driver(harness, hosts).perform(step, in: harness.context) }
        #expect(error.log == ["member has already been bootstrapped"])
        #expect(error.hint?.contains("run the same command again") == true)
        #expect(harness.clock.now.timeIntervalSince(start) >= 180)
        #expect(!hosts.calls.contains { $0.script == EtcdFormation.finishScript.text }, "the next run must be able to bootstrap again")
    }

    @Test func errorNamesTheFailingMachine() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("endpoint health", status: 1)
        hosts.on("rm -rf /var/lib/etcd/member") { call in
            HostResult(exitStatus: call.machine.hasSuffix("2") ? 1 : 0, output: [], errorOutput: Array("rm: busy\n".utf8))
        }
        let error = try await expectError(.failed) { _ = try await driver(harness, hosts).perform(step, in: harness.context) }
        #expect(error.address == Address(.host, "demo-control-plane-a-2") && error.log == ["rm: busy"])
    }

    @Test func errorNamesTheMemberWithoutAnAddress() async throws {
        var state = harness().state
        state.machines["demo-control-plane-a-2"]?.address = nil
        let harness = StepHarness(state)
        let error = try await expectError(.failed) { _ = try await driver(harness, FakeHosts()).perform(step, in: harness.context) }
        #expect(error.address == Address(.machine, "demo-control-plane-a-2"))
    }
}
