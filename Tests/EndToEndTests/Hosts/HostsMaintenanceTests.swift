import ClusterModel
import Foundation
import TestTiers
import Testing

/// Maintenance commands on hosts that have their own firewalls. Too slow for `make test`.
@Suite("HostsMaintenanceTests", .tier(.long), .serialized, .harness("hosts-verbs"), .needsMachines)
struct HostsMaintenanceTests {
    @Test("a cluster behind ufw and nftables is upgraded, rolled through a spare, restored, rotated and reconciled")
    func maintenanceCommandsWorkOnHosts() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness) { mock in
                try await HostsMaintenance(cluster: HostsCluster(mock: mock)).run()
            }
        }
    }
}

/// `cp1` has ufw, `w2` has nftables, `w1` lacks a package, and `w3` is the spare. Most commands take longer with each control plane host,
/// so there is only one until a part needs three.
private struct HostsMaintenance {
    typealias Host = HostsMock.Host

    private static let package = "socat"
    /// The longest allowed API outage, in seconds. Kubernetes marks a node not ready after 40.
    private static let longestWithoutAPI = 30.0

    let cluster: HostsCluster

    private var mock: HostsMock { cluster.mock }
    private var harness: Harness { cluster.harness }
    private var name: String { cluster.name }
    /// One pod per worker, because each eviction takes seconds.
    private var traffic: HostsTraffic { HostsTraffic(cluster: cluster, replicas: 2) }

    func run() async throws {
        try await timed("checks") { try await prepareHosts() }
        let found = try await HostsBaseline(mock)
        try await timed("create") { try await create() }
        try await part("pods") { try await traffic.expectPodsReachEachOther(on: .w1, .w2) }
        try await part("repair") { try await cluster.expectRepairOfOwnItems(on: .w1, spare: .w3) }
        try await part("volume") { try await moveHostWithVolume() }
        try await part("upgrade") { try await upgrade() }
        try await part("spare") { try await rollThroughTheSpare(found) }
        try await part("restore") { try await restore() }
        try await part("rotate") { try await rotate() }
        try await part("reconcile") { try await reconcile() }
        try await part("cut") { try await cutOffTheAPIServerInUse() }
        try await timed("delete") {
            try await cluster.slipway("delete", "cluster", name, "--yes", "--delete-backups").expect(0)
            try await found.expectUnchanged(mock.hosts)
        }
    }

    private func timed(_ title: String, _ body: () async throws -> Void) async throws {
        let start = ContinuousClock.now
        defer { harness.say("-- \(title): \(text(seconds(since: start)))") }
        try await body()
    }

    /// Runs one part of the test. After a failure the test continues, if an update repairs the cluster.
    private func part(_ title: String, _ body: () async throws -> Void) async throws {
        do {
            try await timed(title, body)
        } catch {
            harness.say("-- \(title): FAILED")
            Issue.record("\(title): \(String(describing: error))")
            await mock.keepLogs(in: "\(harness.artifacts)/\(title)")
            try await cluster.slipway("update", "cluster", name, "--yes").expect(0)
        }
    }

    /// Checks that the cluster is healthy, on whichever hosts earlier parts left it.
    private func expectValid() async throws { try await cluster.slipway("validate", "cluster", name, "--wait", "2m").expect(0) }

    private func change(_ assignment: String) async throws { try await cluster.slipway("set", "cluster", name, assignment).expect(0) }

    // MARK: Firewalls and packages

    /// Sets up two firewalls that Slipway rejects, then follows its advice.
    private func prepareHosts() async throws {
        let firewalls = HostsFirewalls(mock: mock)
        try await firewalls.enableUFW(on: .cp1)
        try await firewalls.loadNftables(on: .w2)
        try await mock.offer(Self.package, to: .w1)
        try await mock.on(.w1, "dpkg --purge \(Self.package)")
        try cluster.writeSpec(workers: [.w1, .w2, .w3], controlPlaneCount: 1)

        let report = try await cluster.refusal()
        let closed = try report.expectErrors(of: "reach", at: .cp1).map(\.cause).joined(separator: "\n")
        for port in ["UDP port 8472", "TCP port 6443", "TCP port 10250", "TCP port 2379", "TCP port 2380"] {
            #expect(closed.contains(port))
        }
        try await firewalls.openUFW(on: .cp1)

        let remedy = try report.expectErrors(of: "firewall", at: .w2).map(\.remedy.text).joined()
        let lines = try unwrap(remedy.firstMatch(of: /forward chains: (.+); and to forward: (.+)/), "nothing to paste is in: \(remedy)")
        try await firewalls.loadNftables(on: .w2, both: String(lines.1), forward: String(lines.2))
        try await cluster.slipway("validate", "hosts", "-f", cluster.specFile).expect(0)
    }

    private func create() async throws {
        let printed = try await cluster.slipway("create", "cluster", name, "-f", cluster.specFile, "--yes").expect(0).errors
        #expect(printed.contains("Slipway will install \(Self.package)"))
        let installed = try await hasPackage(.w1)
        #expect(installed)
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.w1, .w2])
        try await traffic.deploy()
    }

    private func hasPackage(_ host: Host) async throws -> Bool {
        try await mock.on(host, "dpkg --status \(Self.package) || :").contains("install ok installed")
    }

    // MARK: Volumes

    /// Moves `w2` to another zone. The spare is unlisted meanwhile, or it would take that host's place.
    private func moveHostWithVolume() async throws {
        func update(workers: [Host]) async throws {
            try cluster.writeSpec(workers: workers, controlPlaneCount: 1)
            let entry = "{address: \(Host.w2.address),"
            let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8).replacing(entry, with: "\(entry) zone: b,")
            try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
            try await cluster.update().expect(0)
        }
        try await HostsVolume(cluster: cluster, host: .w2).expectKept { try await update(workers: [.w1, .w2]) }
        try await update(workers: [.w1, .w2, .w3])
    }

    // MARK: Under load

    /// The client uses the control plane host. Its rules stay in place while its services stop, and no pod moves in that time.
    private func upgrade() async throws {
        try await refuseIncompatibleRelease()
        let next = try await RelabelledMirror.make(harness)
        let before = try await cluster.machines().map(\.name).sorted()
        try await traffic.expectNoFailure(through: .cp1) {
            let printed = try await cluster.slipway("upgrade", "cluster", name, "--to", next.version, "--assets", next.folder, "--yes")
                .expect(0).errors
            #expect(printed.contains("has everything as it was"))
            #expect(!printed.contains("not checked"))
        }
        let after = try await cluster.machines().map(\.name).sorted()
        #expect(after == before)
        let kubelets = try await cluster.kubectl("get", "nodes", "-o", "jsonpath={.items[*].status.nodeInfo.kubeletVersion}")
        let wanted = before.map { _ in "v\(next.version)" }.joined(separator: " ")
        #expect(kubelets == wanted)
        try await expectValid()
    }

    private func refuseIncompatibleRelease() async throws {
        let next = try await RelabelledMirror.make(harness, rejecting: .kubelet)
        let processes = "systemctl show --property=MainPID kubelet kube-apiserver etcd containerd; ls /opt/slipway/bin"
        let before = try await mock.on(.cp1, processes)
        try await cluster.slipway("upgrade", "cluster", name, "--to", next.version, "--assets", next.folder, "--yes").expect(77)
            .expectErrors(contain: "unknown flag: --cert-dir")
        #expect(try await mock.on(.cp1, processes) == before)
        try await change("kubernetesVersion=\(try unwrap(Setup.release, "the mirror has no stable.txt"))")
    }

    /// The client's requests pass through the suggested nftables rules. The released host is the one where a package was installed.
    private func rollThroughTheSpare(_ found: HostsBaseline) async throws {
        try await change("spec.pools[nodes].update.strategy=replace")
        let machine = try await cluster.machine(on: .w1)
        var printed = ""
        try await traffic.expectNoFailure(through: .w2) {
            printed = try await cluster.slipway("rolling-update", "cluster", name, "--machine", machine, "--yes").expect(0).errors
        }
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.w2, .w3])
        try await traffic.expectPodsReachEachOther(on: .w2, .w3)

        let comparison = try unwrap(
            printed.split(separator: "\n").first { $0.contains("\(Host.w1.address) is given back") }, "no comparison is in:\n\(printed)")
        harness.say(String(comparison))
        let purge = try unwrap(comparison.firstMatch(of: /packages stay: (apt-get .+)/), "the comparison names no package").1
        let stayed = try await hasPackage(.w1)
        try await mock.on(.w1, "\(purge) --yes")
        let outlivedPurge = try await hasPackage(.w1)
        #expect(stayed && !outlivedPurge)
        try await found.expectUnchanged([.w1])
    }

    // MARK: Data and keys

    private func restore() async throws {
        try await cluster.kubectl("create", "configmap", "before")
        let printed = try await cluster.slipway("backup", "cluster", name).expect(0).output
        let backup = try unwrap(printed.firstMatch(of: /backup (\S+) of cluster/), "no backup is named in: \(printed)").1
        try await cluster.kubectl("delete", "configmap", "before")
        try await cluster.kubectl("create", "configmap", "after")
        try await cluster.slipway("restore", "cluster", name, "--backup", String(backup), "--yes").expect(0)
        try await expectValid()
        let maps = try await cluster.kubectl("get", "configmaps", "-o", "name")
        #expect(maps.contains("configmap/before"))
        #expect(!maps.contains("configmap/after"))
    }

    /// Rotates in place and without pods, which halves the roll's time. The pods' termination shows that kubelets follow the restored API.
    private func rotate() async throws {
        try await change("spec.pools[nodes].update.strategy=inPlace")
        try await traffic.remove()
        _ = try await until(within: .seconds(90), "the pods have terminated") { () async throws -> Bool? in
            let pods = try await cluster.kubectl("get", "pods", "-o", "name")
            return pods.isEmpty ? true : nil
        }
        try await cluster.kubectl("create", "secret", "generic", "kept", "--from-literal=word=kept")
        let old = "\(harness.folder)/kubeconfig-from-before"
        try FileManager.default.copyItem(atPath: harness.kubeconfig, toPath: old)

        try await cluster.slipway("rotate", "cluster", name, "--authorities", "--encryption-key", "--login-key", "--yes").expect(0)
        try await expectValid()
        try await cluster.expectNothingToDo()
        let word = try await cluster.kubectl("get", "secret", "kept", "-o", "jsonpath={.data.word}")
        let encoded = Data("kept".utf8).base64EncodedString()
        #expect(word == encoded)
        let refused = try await mock.run(at: .router, "kubectl", ["--kubeconfig", old, "--context", name, "get", "nodes"])
        try refused.expect(1).expectErrors(contain: "certificate signed by unknown authority")
    }

    // MARK: Three control plane hosts

    /// Reconciles a cluster that needs both a repair and an update.
    private func reconcile() async throws {
        try await change("spec.controlPlane.count=3")
        try await mock.on(.w2, "systemctl stop kube-proxy.service")
        try await cluster.slipway("reconcile", "cluster", name, "--yes").expect(0)
        try await expectValid()
        let ready = try await cluster.readyNodes(asking: .cp3)
        let wanted = Host.controlPlane.map(\.address)
        #expect(ready.isSuperset(of: wanted))
        try await cluster.slipway("reconcile", "cluster", name, "--yes").expect(0).expectErrors(contain: "no changes")
    }

    private func cutOffTheAPIServerInUse() async throws {
        let taken = try await cluster.machines().compactMap(\.address)
        let server = try await apiServer(of: .w2)
        var users: [Host] = []
        for worker in [Host.w1, .w2, .w3] where taken.contains(worker.address) {
            if try await apiServer(of: worker) == server { users.append(worker) }
        }

        let start = ContinuousClock.now
        try await mock.cause(.cut, server)
        var next: [Host?] = []
        // Don't throw here: the host must be reconnected even if a worker finds no API server.
        for worker in users { next.append(try? await apiServer(of: worker)) }
        let gap = seconds(since: start)
        try await mock.cause(.mend, server)

        let ways = zip(users, next).map { worker, found in "\(worker.rawValue) to \(found?.rawValue ?? "none")" }.joined(separator: ", ")
        harness.say("without \(server.rawValue), its workers had no API for \(text(gap)) at most: \(ways)")
        try check(!next.contains(nil) && !next.contains(server), "not every worker has found another API server: \(ways)")
        try check(gap < Self.longestWithoutAPI, "workers had no API for \(text(gap))")
        try await expectValid()
    }

    /// Waits until a ready API server responds at the address that the worker's kubelet uses, and returns its host.
    private func apiServer(of worker: Host) async throws -> Host {
        let script = """
            cd /etc/kubernetes/pki
            timeout 45 sh -c 'until curl --silent --fail --max-time 1 --output /dev/null --cacert ca.crt --cert kube-proxy.crt \
                --key kube-proxy.key https://127.0.0.1:6443/readyz; do sleep 0.1; done'
            ps -ww -o args= -p "$(systemctl show --property=MainPID --value slipway-api-proxy.service)"
            """
        let proxy = try await mock.on(worker, script)
        return try unwrap(Host.controlPlane.first { proxy.hasSuffix(" \($0.address):6443") }, "\(worker.rawValue) runs: \(proxy)")
    }
}
