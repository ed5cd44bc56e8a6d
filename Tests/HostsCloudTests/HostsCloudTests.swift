import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import HostsCloud

extension HostsCloud {
    /// Does both in one actor turn, because the preflight's results are cached only for seconds and a test may wait minutes for its next
    /// turn.
    fileprivate func observeRightAfterPreflight(of spec: Cluster) async throws -> CloudObservation {
        try await preflight(spec)
        return try await observe(Sample.identity)
    }
}

@Suite struct HostsCloudTests {
    private let controlPlane = Sample.definition(1, .controlPlane).name
    private let worker = Sample.definition(2, .worker).name

    private func failure(_ body: () async throws -> Void) async throws -> SlipwayError {
        var caught: SlipwayError?
        do { try await body() } catch let error as SlipwayError { caught = error }
        return try #require(caught)
    }

    @Test func preflightNamesEveryBadHostAndClaimsNone() async throws {
        let cluster = Sample.cluster(workers: [2, 3, 4])
        let harness = HostsHarness(cluster)
        harness.hosts.change(2) { $0.facts = "foreign docker.service runs\n" }
        harness.hosts.change(3) { $0.isSilent = true }
        harness.hosts.change(4) { $0.facts = "port tcp 10250 nginx\n" }
        let error = try await failure { try await harness.cloud(forNew: cluster).preflight(cluster) }
        #expect(error.code == .refused)
        for words in ["192.0.2.2: it has another", "192.0.2.3: 192.0.2.3 is silent", "192.0.2.4: TCP port 10250"] {
            #expect(error.cause.contains(words))
        }
        #expect(!error.cause.contains("192.0.2.1:"))
        #expect(harness.hosts.addressesThatRan(.claim).isEmpty)
    }

    @Test func unreachableSpareDoesNotBlockPreflight() async throws {
        var cluster = Sample.cluster(workers: [2, 3])
        cluster.spec.pools[0].count = 1
        let harness = HostsHarness(cluster)
        harness.hosts.change(3) { $0.isSilent = true }
        try await harness.cloud(forNew: cluster).preflight(cluster)
        #expect(harness.hosts.addressesThatRan(.inspect) == [Sample.address(1), Sample.address(2)])
    }

    /// A start or a restore must work while a host that has not joined yet is off.
    @Test func unreachableNewHostBlocksOnlyPlansThatClaimIt() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let grown = Sample.cluster(workers: [2, 3])
        harness.hosts.change(3) { $0.isSilent = true }
        try await harness.cloud(towards: grown).preflight(grown)
        let error = try await failure {
            try await harness.cloud(towards: grown).checkNewMachines([Sample.definition(3, .worker)], of: grown)
        }
        #expect(error.cause.contains("192.0.2.3 is silent"))
    }

    @Test func onlyFirstObservationReusesPreflightResults() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let cloud = try harness.cloud()
        let before = harness.hosts.addressesThatRan(.survey).count
        let seen = try await cloud.observeRightAfterPreflight(of: Sample.cluster())
        #expect(seen.machines.map(\.name) == [controlPlane, worker])
        #expect(harness.hosts.addressesThatRan(.survey).count == before + 2)
        _ = try await cloud.observe(Sample.identity)
        #expect(harness.hosts.addressesThatRan(.survey).count == before + 4)
    }

    @Test func wrongClusterAddressIsReportedBeforeHostIsWiped() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        var moved = Sample.cluster()
        moved.spec.pools[0].hosts?[0].clusterAddress = Sample.address(99)
        let error = try await failure { try await harness.cloud(towards: moved).preflight(moved) }
        #expect(error.cause.contains("no link with the address 192.0.2.99"))
    }

    /// Moves the control plane host's login to host 9.
    private func move(in harness: HostsHarness, clusterAddress: Int?, has: Int) -> Cluster {
        let host = harness.hosts.host(1)
        harness.hosts.change(1) { $0.isSilent = true }
        harness.hosts.change(9) { ($0.claimFile, $0.survey) = (host.claimFile, "address \(Sample.address(has)) static\n") }
        var moved = Sample.cluster()
        moved.spec.controlPlane.hosts?[0].address = Sample.address(9)
        moved.spec.controlPlane.hosts?[0].clusterAddress = clusterAddress.map(Sample.address)
        return moved
    }

    @Test func hostWithNewLoginAddressIsSameMachine() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let moved = move(in: harness, clusterAddress: 1, has: 1)
        let cloud = try harness.cloud(towards: moved)
        let record = try await cloud.observeRightAfterPreflight(of: moved).machines.first { $0.name == controlPlane }
        #expect(record?.loginAddress == Sample.address(9) && record?.address == Sample.address(1) && record?.isSilent != true)
        #expect(try await cloud.check(moved).hosts.flatMap(\.findings) == [])
        try await cloud.deleteMachine(Sample.identity, name: controlPlane)
        #expect(harness.hosts.addressesThatRan(.release) == [Sample.address(9)])
    }

    @Test(arguments: [nil, 1, 9]) func onlyControlPlaneHostKeepsItsClusterAddress(listed: Int?) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let moved = move(in: harness, clusterAddress: listed, has: 9)
        let error = try await failure { try await harness.cloud(towards: moved).preflight(moved) }
        #expect(error.code == .refused && error.cause.contains("no longer has that address"))
        #expect(error.hint?.contains("{address: 192.0.2.9, clusterAddress: 192.0.2.1}") == true)
        #expect(try await harness.cloud(towards: moved).check(moved).hosts.flatMap(\.errors).map(\.cause) == [error.cause])
    }

    @Test func movedHostIsIdentifiedByKeyAndClaimFile() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        _ = move(in: harness, clusterAddress: nil, has: 1)
        let cloud = try harness.cloud()
        let lines = [8, 9].map { HostSpec(address: Sample.address($0)) }
        let keys = try await cloud.identify(lines, among: Array(cloud.inventory.members.values))
        #expect(keys == [Sample.address(9): "SHA256:key-192.0.2.1"])
    }

    @Test func dynamicAddressGetsWarning() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        for number in [2, 3] { harness.hosts.change(number) { $0.survey = "address \(Sample.address(number)) dynamic\n" } }
        let grown = Sample.cluster(workers: [2, 3])
        let report = try await harness.cloud(towards: grown).check(grown)
        #expect(report.isReady)
        #expect(report.hosts.map { $0.findings.count { $0.cause.contains("DHCP") } } == [0, 1, 1])
    }

    @Test func recentlyReachableHostIsNotAbandoned() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let cloud = try harness.cloud(towards: Sample.cluster(workers: []))
        _ = try await cloud.observe(Sample.identity)
        harness.hosts.change(2) { $0.isSilent = true }
        let error = try await failure { try await cloud.deleteMachine(Sample.identity, name: worker) }
        #expect(error.code == .unreachable)
    }

    @Test func clonedHostsAreDetected() async throws {
        let cluster = Sample.cluster(workers: [2, 3, 4])
        let harness = HostsHarness(cluster)
        harness.hosts.change(2) { $0.machineID = "192.0.2.1" }
        harness.hosts.change(3) { $0.facts = "key SHA256:key-192.0.2.1\n" }
        let report = try await harness.cloud().check(cluster)
        let checks: [[String]] = report.hosts.map { host in host.errors.map(\.check) }
        #expect(checks == [[], ["clone"], ["clone"], []])
    }

    @Test func hostOfAnotherClusterIsNotClaimed() async throws {
        let harness = HostsHarness(Sample.cluster())
        let foreign = try Sample.claimFile(of: ClusterIdentity(name: "demo", uid: "ffffffff")).line
        harness.hosts.change(2) { $0.claimFile = foreign }
        let error = try await failure { try await harness.claim(Sample.definition(2, .worker), in: harness.cloud()) }
        #expect(error.code == .refused)
        #expect(error.cause.contains("ffffffff"))
        #expect(harness.hosts.addressesThatRan(.claim).isEmpty)
        let seen = try await harness.cloud().observe(Sample.identity)
        #expect(seen.machines.isEmpty)
    }

    /// The worker's pods may still be running, so it must be drained.
    @Test(arguments: [true, false]) func unreachableWorkerIsNeverTreatedAsLost(isListed: Bool) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(2) { $0.isSilent = true }
        let seen = try await harness.cloud(towards: Sample.cluster(workers: isListed ? [2] : [])).observe(Sample.identity)
        let silent = seen.machines.filter { $0.isSilent == true }.map(\.name)
        #expect(seen.machines.map(\.name) == [controlPlane, worker])
        #expect(silent == [worker])
    }

    @Test func adviceForUnreachableHostLowersTheCount() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(2) { $0.isSilent = true }
        let withState = try await failure { try await harness.cloud().deleteMachine(Sample.identity, name: worker) }
        let without = try await failure { _ = try await harness.cloud(forNew: Sample.cluster()).observe(Sample.identity) }
        for error in [withState, without] {
            #expect(error.hint?.contains("remove its line from the spec and set pools.nodes.count to 0") == true, "\(error)")
        }
    }

    @Test func unreachableControlPlaneHostIsLostOnceUnlisted() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(1) { $0.isSilent = true }
        let listed = try await harness.cloud().observe(Sample.identity)
        #expect(listed.machines.map(\.name) == [controlPlane, worker])
        let unlisted = try await harness.cloud(towards: Sample.cluster(controlPlane: [3])).observe(Sample.identity)
        #expect(unlisted.machines.map(\.name) == [worker])
    }

    @Test func peerTableIsSentOncePerHostForManyRoutes() async throws {
        let harness = HostsHarness(Sample.cluster(workers: Array(2...200)))
        let cloud = try harness.cloud()
        let desiredMachines = (1...200).map { Sample.definition($0, $0 == 1 ? .controlPlane : .worker) }
        for definition in desiredMachines { try await harness.claim(definition, in: cloud) }
        _ = try await desiredMachines.concurrentMap { try await cloud.setRoute(Sample.identity, podCIDR: $0.podCIDR, machine: $0.name) }
        let all = (1...200).map { Sample.address($0) }
        #expect(harness.hosts.addressesThatRan(.table) == all)
        let seen = try await harness.cloud().observe(Sample.identity)
        let parts = seen.network?.parts
        #expect(parts == [HostsCloudSpec.peersPart: HostsCloudSpec.peersAreCurrent])
    }

    @Test func peerTableWaitsForAClaimThatIsAboutToEnd() async throws {
        let harness = HostsHarness(Sample.cluster())
        let cloud = try harness.cloud()
        let (first, second) = (Sample.definition(1, .controlPlane), Sample.definition(2, .worker))
        try await harness.claim(first, in: cloud)
        harness.hosts.change(2) { $0.claimDuration = .milliseconds(100) }
        let claim = Task { try await harness.claim(second, in: cloud) }
        for _ in 0..<10_000 where harness.hosts.addressesThatRan(.inspect).count < 2 { try await Task.sleep(for: .milliseconds(1)) }
        try await cloud.setRoute(Sample.identity, podCIDR: first.podCIDR, machine: first.name)
        try await claim.value
        try await cloud.setRoute(Sample.identity, podCIDR: second.podCIDR, machine: second.name)
        let receivers = harness.hosts.addressesThatRan(.table)
        #expect(receivers == [Sample.address(1), Sample.address(2)])
    }

    @Test func reachableHostIsReleased() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        try await harness.cloud().deleteMachine(Sample.identity, name: worker)
        #expect(harness.hosts.addressesThatRan(.release) == [Sample.address(2)])
        #expect(harness.messages == ["192.0.2.2 is given back as it was"])
    }

    @Test func unreachableHostIsAbandonedOnlyOnRequest() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(2) { $0.isSilent = true }
        let error = try await failure { try await harness.cloud().deleteMachine(Sample.identity, name: worker) }
        #expect(error.code == .unreachable)
        #expect(harness.messages.isEmpty)
        try await harness.cloud(towards: Sample.cluster(workers: [])).deleteMachine(Sample.identity, name: worker)
        #expect(harness.messages.last?.contains("keeps what \(worker) has put on it") == true)
        try await harness.cloud(forgetting: true).deleteMachine(Sample.identity, name: worker)
        #expect(harness.messages.last?.contains("--uid 0011aabb") == true)
    }

    @Test func scriptsRunOnlyOnIntendedMachine() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        let machine = HostEndpoint(machine: worker, address: Sample.address(2), acceptedFingerprints: [], identity: Secret("unused"))
        _ = try await harness.cloud().access.run(.login, on: machine)
        let precondition = try #require(harness.hosts.lastEndpoint?.precondition)
        // This claim file names a machine whose name starts with the worker's.
        let longer = try Sample.claimFile(worker + "0").line
        let foreign = try Sample.claimFile(worker, of: ClusterIdentity(name: "demo", uid: "ffffffff")).line
        let cases: [(String?, String)] = [
            (nil, "77\n"), (longer, "77\n"), (foreign, "77\n"), (harness.hosts.host(2).claimFile, "ran\n0\n"),
        ]
        try await withFolder { folder in
            let path = "\(folder)/host.json"
            let script = "(\n\(precondition.replacing(HostClaimFile.path, with: path))\necho ran\n)\necho $?"
            for (claimFile, expected) in cases {
                if let claimFile { try Data("\(claimFile)\n".utf8).write(to: URL(filePath: path)) }
                let output = try await shell(script)
                #expect(output == expected)
            }
        }
    }
}
