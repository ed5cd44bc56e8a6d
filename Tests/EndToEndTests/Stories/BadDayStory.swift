import ClusterModel
import Foundation

/// Two of three servers die and come back, and the owner loses their computer. The owner does only what the messages say.
struct BadDayStory {
    private typealias Host = HostsMock.Host

    private static let dead: [Host] = [.cp2, .cp3]
    private static let advice = "remove their lines from the spec and set controlPlane.count to 1"

    private var servers: RentedServers
    private var cluster: HostsCluster { servers.cluster }
    private var mock: HostsMock { servers.mock }
    private var name: String { servers.name }

    init(_ mock: HostsMock) { servers = RentedServers(mock, name: "shop") }

    mutating func run() async throws {
        let found = try await HostsBaseline(mock)
        try await servers.create()
        try await cluster.kubectl("create", "configmap", "before")
        servers.cluster.jumpLoginLimit = 30
        for host in Self.dead { try await mock.cause(.kill, host) }
        try await restore()
        try await returnAsSecondCluster()
        try await recoverOnNewComputer()
        try await cleanReturnedHosts()
        try await found.expectUnchanged(Self.dead)
        try await patchWhileArchiveIsDown()
    }

    private func restore() async throws {
        try await servers.validate().expect(2).expect(saying: Self.advice).expect(saying: "etcd has no quorum")
        try await cluster.slipway("restore", "cluster", name).expect(69).expect(saying: Self.advice).expect(saying: "running", false)
        try servers.writeSpec([.cp1])
        let refusal = try await cluster.update().expect(77)
        try await servers.follow(refusal, "slipway restore cluster", adding: "--yes").expect(0)
            .expect(saying: "as a second cluster").expect(saying: "its host is given back", false)
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [])
        try await cluster.kubectl("get", "configmap", "before")
        try await cluster.kubectl("create", "configmap", "after")
        try await servers.validate().expect(0).expect(saying: "\(Host.cp2.address) was removed while it didn't answer")
    }

    private func returnAsSecondCluster() async throws {
        _ = try await Self.dead.concurrentMap { [mock] in try await mock.cause(.boot, $0) }
        try await mock.cause(.kill, .cp1)
        _ = try await until(within: .seconds(120), "kubectl reaches the old cluster") { () async throws -> Bool? in
            let names = try? await cluster.kubectl("get", "configmaps", "-o", "name", "--request-timeout=5s")
            return names?.contains("before") == true && names?.contains("after") == false ? true : nil
        }
        try await mock.cause(.boot, .cp1)
        let report = try await until(within: .seconds(120), "validate finds the second cluster") { () async throws -> ProgramResult? in
            let report = try await servers.validate().expect(2)
            return (try? report.expect(saying: "another etcd")) == nil ? nil : report
        }
        try report.expect(saying: "still runs the cluster's services").expect(saying: "kubectl can't connect", false)
    }

    /// The only file that is left lists all three hosts.
    private mutating func recoverOnNewComputer() async throws {
        servers.cluster.computer = "-new"
        try servers.writeSpec()
        var lost = try await servers.validate().expect(66)
        for _ in 1...2 { lost = try await servers.follow(lost, "slipway update cluster").expect(66) }
        let preview = try await servers.follow(lost, "slipway update cluster").expect(0).expect(saying: "used only to find the hosts")
        try preview.expect(saying: "the store has no archive of \(Traffic.image)")
        let records = try await servers.records()
        let expected = [Host.cp1.address: "in-use", Host.cp2.address: "removed", Host.cp3.address: "removed"]
        try check(records == expected, "the hosts are \(records)")
    }

    private func cleanReturnedHosts() async throws {
        let holder = try await mock.on(.cp2, "ip -o address").contains(RentedServers.floatingAddress) ? Host.cp2 : .cp3
        let other: Host = holder == .cp2 ? .cp3 : .cp2
        try await mock.on(other, "slipway-clean-host && test -e /etc/kubernetes/pki/ca.key")
        try await mock.on(other, "slipway-clean-host --yes")

        let refusal = try await cluster.slipway("update", "cluster", name, "--yes").expect(77)
        try await servers.follow(refusal, "slipway update cluster").expect(0)
        let records = try await servers.records()
        try check(Self.dead.allSatisfy { records[$0.address] == "cleaned" }, "the hosts are \(records)")
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [])
        try await cluster.slipway("export", "kubeconfig", name).expect(0)
        try await cluster.kubectl("get", "configmap", "after")
        try await cluster.slipway("clean", "host", name, holder.address, "--yes").expect(0).expect(saying: "already counts as cleaned")
        try await cluster.slipway("clean", "host", name, Host.cp1.address, "--yes").expect(77).expect(saying: "it is in use")

        let report = try await servers.validate().expect(0).expect(saying: "was removed", false)
        try await servers.follow(report, "slipway set cluster").expect(0)
        try await cluster.slipway("update", "cluster", name, "--yes").expect(0).expect(saying: "no archive", false)
    }

    private func patchWhileArchiveIsDown() async throws {
        try await mock.offerKernelUpgrade(to: .cp1)
        try await mock.on(.cp1, "mv /srv/archive /srv/away")
        try await cluster.slipway("patch", "cluster", name, "--yes").expect(77).expect(saying: "may lack updates")
        try await mock.on(.cp1, "mv /srv/away /srv/archive")
        try await cluster.slipway("patch", "cluster", name, "--yes").expect(0)
        let version = try await mock.on(.cp1, "dpkg-query --show --showformat='${Version}' test-kernel")
        try check(version == "2", "the package has version \(version)")
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [])
    }
}
