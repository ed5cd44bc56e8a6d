import Foundation

/// A server with three volumes is reinstalled. One comes back from a copy, and the owner gives up the others.
struct ReinstallStory {
    private static let host = HostsMock.Host.cp3
    /// The first has local-path-provisioner's form. The last is a `local` volume whose mount point the new system has, too.
    private static let volumes = [
        ("db", "hostPath: {path: /srv/db, type: DirectoryOrCreate}"), ("cache", "hostPath: {path: /srv/cache, type: Directory}"),
        ("logs", "local: {path: /srv/logs}"),
    ]

    let servers: RentedServers
    private var cluster: HostsCluster { servers.cluster }
    private var mock: HostsMock { servers.mock }

    func run() async throws {
        try await servers.create()
        let node = try await cluster.machine(on: Self.host)
        for (name, source) in Self.volumes {
            try await mock.on(Self.host, "mkdir -p /srv/\(name) && echo kept >/srv/\(name)/data")
            try await cluster.kubectl("apply", "-f", "-", input: HostsVolume.manifest(name, source: source, node: node))
        }
        for (name, _) in Self.volumes { try await cluster.kubectl("rollout", "status", "deployment/\(name)", "--timeout=120s") }

        try await mock.cause(.reinstall, Self.host)
        try await mock.on(Self.host, "mkdir -p /srv/logs/lost+found")
        try servers.writeSpec()
        try await cluster.slipway("update", "cluster", servers.name, "-f", cluster.specFile).expect(0)
            .expect(saying: "unless /srv/db has the data").expect(saying: "stays on the host", false)
        try await cluster.update().expect(0).expect(saying: "has no data in /srv/db on \(Self.host.address)")
        try await expectWaiting(["cache", "db", "logs"])
        try await cluster.expectNothingToDo()

        try await mock.on(Self.host, "mkdir /srv/db && echo kept >/srv/db/data")
        let report = try await servers.validate().expect(saying: "has no data in /srv/cache")
        try await servers.follow(report, "kubectl --context \(servers.name) annotate pv cache").expect(0)
        try await servers.follow(report, "slipway update cluster").expect(0)
        for name in ["db", "cache"] {
            try await cluster.kubectl("wait", "--for=condition=Available", "deployment/\(name)", "--timeout=120s")
        }
        let data = try await cluster.kubectl("exec", "deployment/db", "--", "/bin/busybox", "cat", "/kept/data")
        try check(data == "kept", "the pod reads '\(data)'")
        try await expectWaiting(["logs"])

        try await cluster.kubectl("delete", "deployment/logs", "pvc/logs", "pv/logs")
        try await cluster.update().expect(0)
        try await cluster.expectNothingToDo()
        try await expectHostWithoutClaimFileRejoins()
    }

    private func expectWaiting(_ names: [String]) async throws {
        let pending = try await cluster.kubectl(
            "get", "pods", "--field-selector=spec.nodeName=", "-o", "jsonpath={.items[*].metadata.labels.app}")
        try check(pending.split(separator: " ").map(String.init).sorted() == names, "the pods without a node are: \(pending)")
    }

    /// The mark shows that the disk has the old machine's data, so the host is cleaned first. The empty volume is no longer given up.
    private func expectHostWithoutClaimFileRejoins() async throws {
        try await mock.on(Self.host, "rm /etc/slipway/host.json; echo new >/srv/cache/data")
        try await cluster.update().expect(0)
        try await cluster.expectHealthy(workers: [])
        for name in ["db", "cache"] { try await cluster.kubectl("rollout", "status", "deployment/\(name)", "--timeout=120s") }
    }
}
