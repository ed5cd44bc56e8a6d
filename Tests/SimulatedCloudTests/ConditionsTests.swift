import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SimulatedCloud

@Suite struct ConditionsTests {
    private let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")

    private func network(_ simulator: Simulator, tags: [String: String] = [:]) async throws {
        _ = try await simulator.ensureNetwork(
            NetworkRequest(cluster: cluster, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR, tags: tags))
    }

    private func machine(_ simulator: Simulator, _ name: String = "demo-nodes-a-1") async throws -> MachineRecord {
        try await simulator.createMachine(
            MachineRequest(
                cluster: cluster, definition: Fixtures.definition(name: name, zone: "a", role: .worker, instanceType: "local.small"),
                token: "token", tags: [Tag.hostKey: "SHA256:pinned"], hostKey: Secret([]), authorizedKeys: ["ssh-ed25519 \(Self.key)"],
                toolsCheck: ""))
    }

    private static let key = Data("a public key".utf8).base64EncodedString()

    private func login(_ simulator: Simulator, _ record: MachineRecord, with key: String = key) async throws {
        let host = HostEndpoint(
            machine: record.name, address: record.address, hostKeyFingerprint: "SHA256:pinned", identity: Secret(key))
        _ = try await simulator.run(UnitLog.script(for: .kubelet), on: host)
    }

    @Test func latenciesFollowTheirDistributions() {
        func draws(_ latency: Latency) -> [Double] {
            let random = SeededRandom(seed: 7)
            return (0..<4000).map { _ in
                var generator = random.generator(for: "draw")
                return latency.draw(using: &generator)
            }.sorted()
        }
        #expect(Set(draws(.constant(seconds: 2))) == [2])
        let natural = draws(.logNormal(median: 10, sigma: 0.5))
        #expect((9.5...10.5).contains(natural[2000]))
        // One and two standard deviations up: e^0.5 and e^1 times the median.
        #expect((15.5...17.5).contains(natural[Int(4000 * 0.8413)]) && (24...31).contains(natural[Int(4000 * 0.9772)]))
        let slow = draws(.stragglers(of: .constant(seconds: 1), share: 0.1, factor: 20))
        #expect((300...500).contains(slow.count { $0 == 20 }) && slow.count { $0 == 1 } + slow.count { $0 == 20 } == 4000)
    }

    @Test func drawsDependOnTheSeedAndNotOnTheOrder() {
        let (one, other, third) = (SeededRandom(seed: 1), SeededRandom(seed: 1), SeededRandom(seed: 2))
        let first = ["a", "b", "a"].map { one.number(for: $0) }
        let second = ["b", "a", "a"].map { other.number(for: $0) }
        #expect(first == [second[1], second[0], second[2]] && Set(first).count == 3)
        #expect(third.number(for: "a") != first[0])
    }

    @Test func loginFailsUntilTheMachineHasBooted() async throws {
        let time = VirtualTime()
        let simulator = Simulator(
            run: time.context, conditions: Conditions(latencies: [.boot: .constant(seconds: 20), .createMachine: .constant(seconds: 3)]))
        try await time.run {
            try await network(simulator)
            let start = time.now
            let record = try await machine(simulator)
            #expect(time.now.timeIntervalSince(start) == 3)
            let error = await #expect(throws: SlipwayError.self) { try await login(simulator, record) }
            #expect(error?.retry == .transient)
            try await time.context.sleep(.seconds(20))
            try await login(simulator, record)
        }
        #expect(simulator.calls == [.ensureNetwork: 1, .createMachine: 1, .script: 2])
    }

    @Test func loginRequiresAnAuthorizedKey() async throws {
        let simulator = Simulator()
        try await network(simulator)
        let record = try await machine(simulator)
        try await login(simulator, record)
        let other = Data("another one".utf8).base64EncodedString()
        await #expect(throws: SlipwayError.self) { try await login(simulator, record, with: other) }
        simulator.machine(record.name) { $0.files[NodePaths.authorizedKeys] = SimulatedFile("") }
        await #expect(throws: SlipwayError.self) { try await login(simulator, record) }
    }

    @Test func observationsLagBehindChanges() async throws {
        let clock = TestClock()
        let simulator = Simulator(run: clock.context, conditions: Conditions(lag: 5))
        try await network(simulator, tags: ["a": "1"])
        try await clock.context.sleep(.seconds(4))
        #expect(try await simulator.observe(cluster).network == nil)
        try await clock.context.sleep(.seconds(2))
        #expect(try await simulator.observe(cluster).network?.tags == ["a": "1"])
        try await simulator.tagNetwork(cluster, tags: ["a": "2"])
        _ = try await machine(simulator)
        #expect(try await simulator.observe(cluster).network?.tags == ["a": "1"])
        #expect(try await simulator.observe(cluster).machines.isEmpty)
        try await clock.context.sleep(.seconds(6))
        #expect(try await simulator.observe(cluster).network?.tags == ["a": "2"])
        try await simulator.deleteMachine(cluster, name: "demo-nodes-a-1")
        #expect(try await simulator.observe(cluster).machines.map(\.name) == ["demo-nodes-a-1"])
    }

    @Test func faultsAreInjectedAsConfigured() async throws {
        let kinds: [(FaultRates, String, Bool)] = [
            (FaultRates(throttled: 1), "429", false), (FaultRates(serverError: 1), "503", false),
            (FaultRates(lostRequest: 1), "no answer", false), (FaultRates(lostAnswer: 1), "no answer", true),
        ]
        for (faults, text, takesEffect) in kinds {
            let simulator = Simulator(conditions: Conditions(faults: faults))
            let error = await #expect(throws: SlipwayError.self) { try await network(simulator) }
            #expect(error?.cause.contains(text) == true && error?.retry == .transient)
            #expect(simulator.isEmpty == !takesEffect)
        }
        let some = Simulator(conditions: Conditions(seed: 3, faults: .evenly(0.2)))
        var failures = 0
        for _ in 0..<1000 where (try? await network(some)) == nil { failures += 1 }
        #expect((150...250).contains(failures))
    }

    @Test func everyCallFailsAfterAKill() async throws {
        for (last, isCreated) in [(1, false), (2, true)] {
            let failpoints = Failpoints(last: last)
            let simulator = Simulator(failpoints: failpoints)
            await #expect(throws: Killed.self) { try await network(simulator) }
            #expect(failpoints.isDead && simulator.isEmpty == !isCreated)
            await #expect(throws: Killed.self) { _ = try await simulator.observe(cluster) }
            await #expect(throws: Killed.self) { try await simulator.tagNetwork(cluster, tags: [:]) }
            #expect(failpoints.names.count == last)
        }
    }
}
