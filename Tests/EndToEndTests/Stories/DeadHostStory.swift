import ClusterModel
import Foundation

/// Three servers with a floating address and no workers. One dies with a volume on it, comes back, and later gets another address.
struct DeadHostStory {
    private typealias Host = HostsMock.Host

    private static let newAddress = "10.77.1.14"
    private static let survivors: [Host] = [.cp1, .cp2]
    private static let advice = "remove its line from the spec and set controlPlane.count to 2"
    private static let note = "/etc/rack-note"

    let cluster: HostsCluster

    private var mock: HostsMock { cluster.mock }
    private var name: String { cluster.name }
    private var volume: HostsVolume { HostsVolume(cluster: cluster, host: .cp3) }

    func run() async throws {
        try await create()
        let first = try await volume.create()
        try await removeDeadHost()
        try await recoverAndUpdate()
        try await patch()

        try await mock.cause(.boot, .cp3)
        try writeSpec(Host.controlPlane, hasNote: true)
        try await cluster.update().expect(0)
        try await cluster.expectHealthy(workers: [])
        try await volume.expectData(at: Host.cp3.address, formerly: first)

        try await changeAddress()
    }

    private func writeSpec(_ hosts: [Host], hasNote: Bool, thirdAt address: String = HostsMock.Host.cp3.address) throws {
        var servers = RentedServers(mock, name: name)
        if hasNote { servers.extra = "  nodeDefaults: {files: [{path: \(Self.note), content: updated}]}\n" }
        try servers.writeSpec(hosts)
        let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8).replacing(Host.cp3.address, with: address)
        try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
    }

    /// Checks first that a firewall which drops VRRP is found.
    private func create() async throws {
        try writeSpec(Host.controlPlane, hasNote: false)
        let rule = "INPUT -p 112 -j DROP"
        try await mock.on(.cp1, "iptables -w -I \(rule)")
        let causes = try await cluster.expectFinding("reach", at: .cp1).map(\.cause)
        try check(causes.contains { $0.hasPrefix("VRRP from \(Host.cp2.address), \(Host.cp3.address) ") }, "the errors are \(causes)")
        try await mock.on(.cp1, "iptables -w -D \(rule)")

        try await cluster.slipway("create", "cluster", name, "-f", cluster.specFile, "--yes").expect(0)
        let server = HostsTraffic(cluster: cluster).server
        try await server.build()
        try await cluster.slipway("load", "image", name, server.archive, "--yes").expect(0)
    }

    private func removeDeadHost() async throws {
        let cluster = cluster.withDeadHost
        try await mock.cause(.kill, .cp3)
        try await cluster.slipway("validate", "cluster", name, "-o", "json").expect(2).expect(saying: Self.advice)
        let failure = try await cluster.update().expect(69)
        try failure.expect(saying: Self.advice)
        try check(failure.seconds < 120, "the update waited for the dead host")

        try writeSpec(Self.survivors, hasNote: false)
        try await cluster.update().expect(0).expect(saying: "the control plane has 2 nodes")
        try await cluster.expectHealthy(controlPlane: Self.survivors, workers: [])
        _ = try await until(within: .seconds(90), every: .seconds(5), "validate warns of the two hosts and the volume") {
            () async throws -> Bool? in
            let report = try await cluster.slipway("validate", "cluster", name, "-o", "json").output
            return report.contains("even-control-plane") && report.contains("stranded-volume") ? true : nil
        }
    }

    /// The rest of the store stays, because it has the pod's image.
    private func recoverAndUpdate() async throws {
        try FileManager.default.removeItem(atPath: "\(cluster.store)/\(name)/state.json")
        try writeSpec(Self.survivors, hasNote: true)
        let result = try await cluster.slipway("update", "cluster", name, "--recover", "-f", cluster.specFile, "--yes").expect(0)
        try result.expect(saying: "2 machines by their tags")
        for host in Self.survivors {
            let text = try await mock.on(host, "cat \(Self.note)")
            try check(text == "updated", "\(host.rawValue) has '\(text)'")
        }
    }

    /// The reboot takes etcd's quorum away for a while.
    private func patch() async throws {
        let cluster = cluster.withDeadHost
        let bootID = "cat /proc/sys/kernel/random/boot_id"
        try await mock.offerKernelUpgrade(to: .cp2)
        let before = try await mock.on(.cp2, bootID)
        let machine = try await cluster.machine(on: .cp2)
        let result = try await cluster.slipway("patch", "cluster", name, "--machine", machine, "--yes").expect(0)
        try result.expect(saying: "the API does not answer until it is back")
        let after = try await mock.on(.cp2, bootID)
        try check(after != before, "cp2 didn't reboot")
        try await cluster.expectHealthy(controlPlane: Self.survivors, workers: [])
    }

    private func changeAddress() async throws {
        let cluster = cluster.withDeadHost
        let old = try await cluster.machine(on: .cp3)
        try await mock.on(
            .cp3,
            """
            ip address del \(Host.cp3.address)/24 dev eth0
            ip address add \(Self.newAddress)/24 dev eth0
            ip route replace default via 10.77.1.1
            """)
        try writeSpec(Host.controlPlane, hasNote: true, thirdAt: Self.newAddress)
        try await cluster.update().expect(0)
        try await cluster.slipway("validate", "cluster", name, "--wait", "5m").expect(0)
        try await volume.expectData(at: Self.newAddress, formerly: old)
    }
}
