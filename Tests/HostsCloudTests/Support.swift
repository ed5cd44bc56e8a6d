import ClusterModel
import Foundation
import Subprocess
import SystemPackage
import TestSupport

@testable import HostsCloud

enum Sample {
    static let identity = ClusterIdentity(name: "demo", uid: "0011aabb")

    static func address(_ number: Int) -> IPv4Address { Fixtures.address("192.0.2.\(number)") }

    static func host(_ number: Int, user: String? = nil) -> HostSpec {
        HostSpec(address: address(number), login: HostLogin(user: user), hostKey: "SHA256:key-\(address(number))")
    }

    /// Returns a cluster without spare hosts.
    static func cluster(controlPlane: [Int] = [1], workers: [Int] = [2]) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers.count, zones: ["a"])
        cluster.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        cluster.spec.controlPlane = ControlPlaneSpec(count: controlPlane.count, zones: ["a"], instanceType: "host")
        cluster.spec.controlPlane.hosts = controlPlane.map { host($0) }
        cluster.spec.pools[0].instanceType = "host"
        cluster.spec.pools[0].hosts = workers.map { host($0) }
        return cluster
    }

    static func definition(_ number: Int, _ role: MachineRole) -> DesiredMachine {
        let pool = role == .controlPlane ? MachineRole.controlPlanePool : "nodes"
        var definition = DesiredMachine(
            name: "demo-\(pool)-a-\(number)", pool: pool, zone: "a", role: role, ordinal: number, instanceType: "host",
            podCIDR: Fixtures.cidr("10.244.\(number).0/24"))
        definition.host = host(number)
        return definition
    }

    static func claimFile(_ machine: String = "demo-nodes-a-2", of cluster: ClusterIdentity = Sample.identity) -> HostClaimFile {
        HostClaimFile(
            cluster: cluster, machine: machine, token: cluster.token(of: machine), role: .worker, zone: "a",
            address: address(2), since: "2026-01-01T00:00:00Z", tags: [:])
    }

    private static let folders = (NodeFolder.all(on: .controlPlane, network: cluster().spec.network).map(\.path) + ["/opt/cni/bin"]).map {
        "folder \($0) 18000000000 ext4 rw,relatime /"
    }

    /// Returns the output of `templates/host/inspect.sh` on a healthy host.
    static func inspection(of address: IPv4Address, time: Double) -> String {
        """
        time \(time)
        system Debian GNU/Linux 13 (trixie)
        release debian 13
        systemd 257
        cpus 2
        memory 1973
        \(folders.joined(separator: "\n"))
        key SHA256:key-\(address)
        program apt-get
        program perl
        program ip
        program ss
        program flock
        address \(address) eth0
        route 192.0.2.0/24
        port tcp 22 sshd
        port udp 68 dhclient

        """
    }

    /// Returns an operator with no keys and no known hosts.
    static func localUser(password: @escaping @Sendable () async throws -> Secret? = { nil }) -> Operator {
        Operator(home: nil, agent: nil, knownHosts: [], readKey: { _ in Secret("key") }, sudoPassword: password)
    }

    static func result(_ output: String = "", status: Int32 = 0, errors: String = "") -> HostResult {
        HostResult(exitStatus: status, output: Array(output.utf8), errorOutput: Array(errors.utf8))
    }
}

/// Runs a script and returns its standard output.
func shell(_ script: String) async throws -> String {
    let result = try await Subprocess.run(
        .path("/bin/sh"), arguments: Arguments(["-c", script]), output: .string(limit: 1 << 20), error: .discarded)
    let output: String? = result.standardOutput
    return output ?? ""
}

func withFolder(_ body: (String) async throws -> Void) async throws {
    let path = FileManager.default.temporaryDirectory.appending(path: "slipway-\(UUID().uuidString)").path()
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: path) }
    try await body(path)
}
