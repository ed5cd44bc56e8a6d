import ClusterModel
import Testing

@testable import HostsCloud

/// The worker on host 2 is removed while it is down.
@Suite struct RemovedHostTests {
    private static let machine = Sample.definition(2, .worker).name
    private static let mark = "mark \(Sample.identity.token(of: machine))\n"

    private func harness(_ settings: HostsCloudSpec = HostsCloudSpec()) async throws -> HostsHarness {
        let harness = try await HostsHarness.withTwoHosts(settings)
        harness.hosts.change(2) { $0.isSilent = true }
        var cluster = Sample.cluster(workers: [])
        cluster.spec.cloud.hosts = settings
        harness.change { $0.apply(.desired(cluster)) }
        let cloud = try harness.cloud()
        try await cloud.deleteMachine(Sample.identity, name: Self.machine)
        #expect(await cloud.keepsData(of: Self.machine, in: Sample.identity))
        harness.change { state in
            if let entry = state.machines[Self.machine] { state.apply(.hostLeft(HostRecord(entry, .removed))) }
        }
        return harness
    }

    private static let returns: [(HostCondition, @Sendable (inout MockHosts.Host) -> Void)] = [
        (.silent, { $0.isSilent = true }), (.locked, { $0.refusesLogin = true }), (.running, { _ in }),
        (.idle, { $0.survey = "installed\nunit kubelet.service inactive disabled\n" }),
        (.running, { $0.survey = "installed\nunit kubelet.service activating enabled\n" }),
        (.running, { ($0.claimFile, $0.survey) = (nil, mark) }), (.wiped, { $0.claimFile = nil }),
        (.wiped, { $0.claimFile = try? Sample.claimFile(of: ClusterIdentity(name: "other", uid: "ffffffff")).line }),
    ]

    @Test(arguments: returns.indices) func onlyAHostWithTheMachinesDataIsCleaned(index: Int) async throws {
        let (condition, arrange) = Self.returns[index]
        let harness = try await harness()
        harness.hosts.change(2) { host in
            host.isSilent = false
            arrange(&host)
        }
        let cloud = try harness.cloud()
        let seen = try await cloud.observe(Sample.identity)
        #expect(seen.hostConditions == [Self.machine: condition])
        #expect(seen.machines.count == 1)

        let isDeleted = (try? await cloud.deleteMachine(Sample.identity, name: Self.machine)) != nil
        #expect(isDeleted == condition.responds)
        #expect(await cloud.keepsData(of: Self.machine, in: Sample.identity) == !condition.responds)
        #expect(harness.hosts.addressesThatRan(.release) == (condition.hasData ? [Sample.address(2)] : []))
    }

    @Test func hostThatIsListedAtANewAddressIsFound() async throws {
        let harness = try await harness()
        let claimFile = harness.hosts.host(2).claimFile
        harness.hosts.change(3) { $0.claimFile = claimFile }
        let cloud = try harness.cloud(towards: Sample.cluster(workers: [3]))
        #expect(try await cloud.observe(Sample.identity).hostConditions == [Self.machine: .running])
        try await cloud.deleteMachine(Sample.identity, name: Self.machine)
        #expect(harness.hosts.addressesThatRan(.release) == [Sample.address(3)])
    }

    @Test func hostThatIsUpIsNeverCalledGone() async throws {
        let cluster = Sample.cluster(controlPlane: [1, 2, 3], workers: [4])
        let harness = HostsHarness(cluster)
        for number in [1, 2] { harness.hosts.change(number) { $0.isSilent = true } }
        for isRefused in [true, false] {
            harness.hosts.change(4) { $0.refusesLogin = isRefused }
            let error = await #expect(throws: SlipwayError.self) { try await harness.cloud(forNew: cluster).observe(Sample.identity) }
            #expect(error?.address?.name == (isRefused ? "192.0.2.4" : "192.0.2.1"))
            #expect((error?.hint?.text ?? "").contains("192.0.2.1 and 192.0.2.2 are gone for good") != isRefused)
        }
    }

    @Test func hostsOfAnOlderClusterAreMarkedOnce() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let release = HostRelease(Sample.definition(2, .worker), of: Sample.identity, network: Sample.cluster().spec.network)
        harness.hosts.change(2) { $0.survey = Self.mark + "cleaner \(PeerTable.checksum(of: release.script))\n" }
        let cloud = try harness.cloud()
        for _ in 1...2 { try await cloud.markHosts(of: Sample.identity) }
        #expect(harness.hosts.addressesThatRan(.mark) == [Sample.address(1)])
    }

    @Test(arguments: [("", "0"), ("--help", "0"), ("--yes please", "64")])
    func cleanupScriptOnlyExplainsItselfWithoutYes(arguments: String, status: String) async throws {
        let release = HostRelease(Sample.definition(2, .worker), of: Sample.identity, network: Sample.cluster().spec.network)
        let output = try await shell("sh -c \(release.script.shellQuoted) clean \(arguments); echo $?")
        #expect(output.contains("This host is \(Self.machine) of the cluster demo") && output.hasSuffix("\n\(status)\n"))
    }
}
