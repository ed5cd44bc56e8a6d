import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import HostsCloud

/// A worker can write anything into its own files. Host 1 is the control plane, and the others are workers.
@Suite struct HostTrustTests {
    private let controlPlane = Sample.definition(1, .controlPlane).name
    private let worker = Sample.definition(2, .worker).name

    private var cluster: Cluster {
        var cluster = Sample.cluster(workers: [2, 3])
        cluster.spec.cloud.hosts?.tunnel.encryption = .wireguard
        return cluster
    }

    private func claimedHosts() async throws -> HostsHarness {
        let harness = HostsHarness(cluster)
        let cloud = try harness.cloud()
        for number in 1...3 { try await harness.claim(Sample.definition(number, number == 1 ? .controlPlane : .worker), in: cloud) }
        return harness
    }

    private func editClaim(_ number: Int, in harness: HostsHarness, _ edit: (inout HostClaimFile) -> Void) throws {
        var claimFile = try JSONDecoder().decode(HostClaimFile.self, from: Data((harness.hosts.host(number).claimFile ?? "").utf8))
        edit(&claimFile)
        claimFile.token = claimFile.cluster.token(of: claimFile.machine)
        let line = try claimFile.line
        harness.hosts.change(number) { $0.claimFile = line }
    }

    private func observe(_ harness: HostsHarness, hasState: Bool) async throws -> CloudObservation {
        try await (hasState ? harness.cloud() : harness.cloud(forNew: cluster)).observe(Sample.identity)
    }

    /// Returns the script that gives the control plane its table.
    private func publish(_ harness: HostsHarness) async throws -> String {
        try await harness.cloud().setRoute(Sample.identity, podCIDR: Fixtures.cidr("10.244.1.0/24"), machine: "")
        return harness.hosts.host(1).tableScript
    }

    private func peerKey(of number: Int, _ key: Int) -> String {
        "peer-key 10.244.\(number).0/24 192.0.2.\(number) \(MockHosts.wireGuardKey(key))\n"
    }

    // MARK: Names and roles

    @Test func correctedClaimIsNoLongerReported() async throws {
        let harness = try await claimedHosts()
        let cloud = try harness.cloud()
        for role in [MachineRole.controlPlane, .worker] {
            try editClaim(2, in: harness) { $0.role = role }
            _ = try await cloud.tags(Sample.identity, machine: worker)
        }
        _ = try await cloud.observe(Sample.identity)
        #expect(!harness.messages.contains { $0.contains("is listed as a worker") })
    }

    @Test(arguments: [true, false]) func workerCannotJoinTheControlPlane(hasState: Bool) async throws {
        let harness = try await claimedHosts()
        try editClaim(2, in: harness) { $0.role = .controlPlane }
        try editClaim(3, in: harness) { ($0.role, $0.machine) = (.controlPlane, "demo-control-plane-a-9") }
        let seen = try await observe(harness, hasState: hasState)
        #expect(seen.machines.filter { $0.role == .controlPlane }.map(\.name) == [controlPlane])
        #expect(seen.endpointMachines == [controlPlane])
        let warned = (1...3).filter { number in harness.messages.contains { $0.hasPrefix("warning: 192.0.2.\(number) reports") } }
        #expect(warned == [2, 3])
    }

    @Test func workerWithAnotherUIDIsNamed() async throws {
        let harness = try await claimedHosts()
        try editClaim(3, in: harness) { $0.cluster = ClusterIdentity(name: $0.cluster.name, uid: "11112222") }
        _ = try await harness.cloud(forNew: cluster).clusters()
        #expect(harness.messages.contains { $0.contains("192.0.2.3") && $0.contains("the control plane's is \(Sample.identity.uid)") })
    }

    @Test func workerCannotTakeTheControlPlanesNameWithoutAState() async throws {
        let harness = try await claimedHosts()
        try editClaim(2, in: harness) { ($0.role, $0.machine) = (.controlPlane, controlPlane) }
        let seen = try await observe(harness, hasState: false)
        #expect(seen.machines.first { $0.name == controlPlane }?.loginAddress == Sample.address(1))
    }

    @Test func twoWorkersWithOneNameAreRefusedWithoutAState() async throws {
        let harness = try await claimedHosts()
        try editClaim(3, in: harness) { $0.machine = worker }
        let error = await #expect(throws: SlipwayError.self) { try await observe(harness, hasState: false) }
        #expect(error?.cause.contains("192.0.2.2 and 192.0.2.3") == true)
        #expect(error?.hint?.contains("for 192.0.2.3, remove its line from the spec and set pools.nodes.count to 1") == true)
    }

    @Test func workersAddressZoneAndRangeComeFromTheState() async throws {
        let harness = try await claimedHosts()
        try editClaim(2, in: harness) { ($0.address, $0.zone, $0.tags[Tag.podCIDR]) = (Sample.address(1), "b", "10.244.1.0/24") }
        let record = try #require(try await observe(harness, hasState: true).machines.first { $0.name == worker })
        #expect(record.address == Sample.address(2) && record.zone == "a" && record.tags[Tag.podCIDR] == "10.244.2.0/24")
    }

    @Test(arguments: ["other-7", "demo-nodes-a-$(id)-7", "demo-nodes-a-\(Int.max)"])
    func nameThatSlipwayNeverGivesIsIgnored(_ name: String) async throws {
        let harness = try await claimedHosts()
        try editClaim(3, in: harness) { $0.machine = name }
        // A claim file with shell syntax counts as damaged, and its host keeps the name that the state has for it.
        let names = try await observe(harness, hasState: true).machines.map(\.name)
        #expect(names.filter { $0 != Sample.definition(3, .worker).name } == [controlPlane, worker])
    }

    // MARK: Tags

    @Test(arguments: [true, false]) func networkTagsComeOnlyFromTheControlPlane(hasState: Bool) async throws {
        let harness = try await claimedHosts()
        let real = try NetworkTags(serial: 1, tags: [Tag.appliedSerial: "5"]).line
        let forged = try NetworkTags(serial: 99, tags: [Tag.appliedSerial: "9999", Tag.store: "file:///elsewhere"]).line
        harness.hosts.change(1) { $0.survey += "tags \(real)\n" }
        harness.hosts.change(2) { $0.survey += "tags \(forged)\n" }
        try editClaim(2, in: harness) { $0.role = .controlPlane }
        let tags = try await observe(harness, hasState: hasState).network?.tags
        #expect(tags?[Tag.appliedSerial] == "5" && tags?[Tag.store] == nil)
    }

    // MARK: WireGuard keys

    @Test func workerCannotUseAnotherHostsKey() async throws {
        let harness = try await claimedHosts()
        harness.hosts.change(2) { $0.survey = "wireguard-key \(MockHosts.wireGuardKey(1))\n" }
        let table = try await publish(harness)
        #expect(table.contains("192.0.2.1 control-plane \(MockHosts.wireGuardKey(1))"))
        #expect(!table.contains("192.0.2.2 worker \(MockHosts.wireGuardKey(1))"))
    }

    @Test func workerCannotChangeItsKey() async throws {
        let harness = try await claimedHosts()
        harness.hosts.change(1) { $0.survey += peerKey(of: 2, 2) }
        harness.hosts.change(2) { $0.survey = "wireguard-key \(MockHosts.wireGuardKey(9))\n" }
        #expect(try await publish(harness).contains("192.0.2.2 worker \(MockHosts.wireGuardKey(2))"))
        #expect(harness.messages.contains { $0.contains(worker) && $0.contains("WireGuard") })
    }

    @Test func copiedKeyIsTracedToItsHost() async throws {
        let harness = try await claimedHosts()
        harness.hosts.change(1) { $0.survey += peerKey(of: 2, 2) }
        harness.hosts.change(2) { $0.survey = "wireguard-key \(MockHosts.wireGuardKey(1))\n" }
        _ = try await publish(harness)
        #expect(harness.messages.contains { $0.contains("\(worker) reports the WireGuard key of \(controlPlane)") })
    }

    @Test func workerCannotSupplyTheKeyOfASilentHost() async throws {
        let harness = try await claimedHosts()
        harness.hosts.change(2) { $0.survey += peerKey(of: 3, 9) }
        harness.hosts.change(3) { $0.isSilent = true }
        #expect(try await !publish(harness).contains(MockHosts.wireGuardKey(9)))
    }

    @Test func hostGetsANewKeyWhenItIsClaimedAgain() async throws {
        let harness = try await claimedHosts()
        harness.hosts.change(1) { $0.survey += peerKey(of: 2, 9) }
        let cloud = try harness.cloud()
        try await cloud.deleteMachine(Sample.identity, name: worker)
        try await harness.claim(Sample.definition(2, .worker), in: cloud)
        try await cloud.setRoute(Sample.identity, podCIDR: Fixtures.cidr("10.244.2.0/24"), machine: worker)
        #expect(harness.hosts.host(1).tableScript.contains("192.0.2.2 worker \(MockHosts.wireGuardKey(2))"))
    }

    // MARK: A lost control plane

    @Test func newControlPlaneGetsTheOrdinalsFromTheState() async throws {
        let harness = try await claimedHosts()
        harness.hosts.change(1) { $0 = MockHosts.Host() }
        let cloud = try harness.cloud()
        try await harness.claim(Sample.definition(4, .controlPlane), in: cloud)
        #expect(await cloud.storedTags(of: Sample.identity).tags[Tag.highWaterPrefix + "nodes"] == "3")
    }
}
