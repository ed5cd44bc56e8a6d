import ClusterModel
import TestSupport
import TestTiers
import Testing

@testable import HostsCloud

/// A worker's host writes its own claim file and survey, and may put anything there.
@Suite(.tier(.sampled)) struct HostPropertyTests {
    private static let words = ["x;forged", "$(forged)", "demo-control-plane-a-1", "demo-control-plane-a-9", "demo-nodes-a-9", ""]

    private func forgedClaim(_ random: inout SeededGenerator) throws -> String {
        var claim = Sample.claimFile(random.chance(50) ? "demo-nodes-a-2" : random.pick(Self.words))
        if random.chance(50) { claim.role = .controlPlane }
        if random.chance(30) { claim.address = Sample.address(1) }
        if random.chance(20) { claim.cluster = ClusterIdentity(name: "demo", uid: random.pick(Self.words)) }
        claim.tags = [Tag.store: random.pick(Self.words), Tag.pool: MachineRole.controlPlanePool]
        let line = try claim.line
        guard random.chance(20) else { return line }
        return String(decoding: Mutation.bytes(Array(line.utf8), parts: Self.words.map { Array($0.utf8) }, &random), as: UTF8.self)
    }

    @Test func workerChangesNothingAboutTheControlPlane() async throws {
        let range = Fixtures.cidr("10.244.1.0/24")
        let tags = try NetworkTags(serial: 99, tags: [Tag.appliedSerial: "99", Tag.store: "x;forged"]).line
        let lines = ["tags \(tags)", "peer-key 10.244.1.0/24 192.0.2.1 \(MockHosts.wireGuardKey(9))", "stopped", "installed", "peers 00"]
        for seed in 1...(TestDepth.isLong ? 2000 : 100) {
            var random = SeededGenerator(seed: UInt64(seed))
            let harness = try await HostsHarness.withTwoHosts()
            try await harness.cloud().setRoute(Sample.identity, podCIDR: range, machine: "")
            let honest = try await harness.cloud().observe(Sample.identity)
            let before = harness.hosts.host(1)
            let claim = try forgedClaim(&random)
            let survey = "\(random.pick(lines))\n\(random.pick(lines))\n"
            harness.hosts.change(2) { ($0.claimFile, $0.survey) = (claim, survey) }
            let details: Comment = "seed \(seed): receipt \(claim)\n\(survey)"

            let cloud = try harness.cloud()
            let seen = try await cloud.observe(Sample.identity)
            let controlPlane = { (observation: CloudObservation) in observation.machines.filter { $0.role == .controlPlane } }
            #expect(controlPlane(seen) == controlPlane(honest), details)
            #expect(seen.network?.tags == honest.network?.tags, details)
            let names = try await cloud.clusters().flatMap { [$0.identity.name, $0.identity.uid] + $0.machines }
            #expect(names.allSatisfy { $0.shellWord == $0 }, details)
            try await cloud.setRoute(Sample.identity, podCIDR: range, machine: "")
            let after = harness.hosts.host(1)
            #expect(after.tableScript == before.tableScript && after.claimFile == before.claimFile, details)
        }
    }

    @Test func hugeSurveyIsRefused() {
        let output = String(repeating: "x", count: 3 << 20)
        let survey = try? HostSurvey(output)
        #expect(survey == nil)
    }
}
