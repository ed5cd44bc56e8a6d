import Foundation
import Glibc
import TestTiers
import Testing

/// Three hosts without workers, operated by an ordinary user through their SSH configuration. Part of `make test-long`.
@Suite("HomeLabTests", .tier(.long), .serialized, .harness("home-lab"), .needsMachines)
struct HomeLabTests {
    @Test("three hosts run the tutorial's application over WireGuard, and are patched and rebooted under load")
    func threeHostsRunAnApplicationAndArePatched() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane) { mock in
                try await OrdinaryUser.with(mock) { user in
                    let lab = HomeLab(user)
                    try await lab.prepare()
                    try await lab.create()
                    try await lab.deployTutorial()
                    try await lab.patchUnderLoad()
                    let notes = try await lab.request()
                    try check(notes.contains("First"), "the note is gone:\n\(notes)")
                    try await lab.expectTrafficEncrypted()
                    try await lab.delete()
                }
            }
        }
    }
}

private struct HomeLab {
    private typealias Host = HostsMock.Host
    private static let floatingAddress = "10.77.1.100"
    private static let hosts = Host.controlPlane

    private let user: OrdinaryUser
    private var mock: HostsMock { user.mock }
    private var harness: Harness { mock.harness }
    private var cluster: HostsCluster { HostsCluster(mock: mock, name: "lab") }
    private var traffic: HostsTraffic { HostsTraffic(cluster: cluster, replicas: 3, pool: "control-plane") }

    init(_ user: OrdinaryUser) {
        var user = user
        user.hasAccount = true
        self.user = user
    }

    private func write(_ text: String, to name: String) async throws {
        try Data(text.utf8).write(to: URL(filePath: "\(harness.folder)/file"))
        try await user.receive("\(harness.folder)/file", as: name)
    }

    func prepare() async throws {
        try await user.receive(harness.binary, as: "slipway")
        try await user.run("sh", "-ec", "chmod u+x slipway; mkdir -pm 700 .ssh; ssh-keygen -q -t rsa -N '' -f .ssh/id_rsa").expect(0)
        let publicKey = try String(contentsOfFile: "\(user.home)/.ssh/id_rsa.pub", encoding: .utf8)
        try await user.receive(mock.keyFile, as: ".ssh/jump")
        try await write(
            """
            Host gate
              HostName \(HostsMock.jumpAddress)
              User \(HostsMock.jumpUser)
              IdentityFile ~/.ssh/jump
              StrictHostKeyChecking accept-new
            \(Self.hosts.map { "Host \($0.rawValue)\n  HostName \($0.address)" }.joined(separator: "\n"))
            Host cp*
              User ops
              ProxyJump gate

            """, to: ".ssh/config")
        for host in Self.hosts {
            try await mock.on(host, "echo '\(publicKey)' >/home/ops/.ssh/authorized_keys")
            // The kernel that runs the tests may have no WireGuard.
            try await mock.unpack(["wireguard-go"], on: host)
            try await mock.offer("wireguard-tools", to: host)
        }
        try await harness.run("cp", ["-RL", try await PodImage.mirrorWithAddons(harness), "\(user.home)/mirror"]).expect(0)
        try await harness.run("chmod", ["-R", "a+rX", "\(user.home)/mirror"]).expect(0)
        let version = try String(contentsOfFile: "\(harness.mirror)/stable.txt", encoding: .utf8).filter { $0.isNumber || $0 == "." }
        try await write(
            """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: lab}
            spec:
              kubernetesVersion: "\(version)"
              cloud:
                provider: hosts
                hosts: {floatingAddress: \(Self.floatingAddress), tunnel: {encryption: wireguard}}
              controlPlane: {hosts: [cp1, cp2, cp3], taints: []}
              addons: [{name: dns}, {name: storage}]
              assets: {source: \(user.home)/mirror}

            """, to: "lab.yaml")
    }

    func create() async throws {
        try await user.run("./slipway", "validate", "hosts", "-f", "lab.yaml").expect(2)
        try await user.run("./slipway", "validate", "hosts", "-f", "lab.yaml", "--accept-host-keys").expect(0)
        try await user.run("./slipway", "create", "cluster", "-f", "lab.yaml", "--yes").expect(0)
        // From here on, kubectl reaches the API at the floating address.
        let kubeconfig = try String(contentsOfFile: "\(user.home)/.kube/config", encoding: .utf8)
        try check(kubeconfig.contains("https://\(Self.floatingAddress):6443"), "the kubeconfig doesn't use the floating address")
        try await harness.run("install", ["-D", "-m", "600", "\(user.home)/.kube/config", harness.kubeconfig]).expect(0)
        try await user.run("./slipway", "ssh", "lab", "lab-control-plane-a-2", "--", "true").expect(0)
    }

    func deployTutorial() async throws {
        let files = TutorialFiles(harness: harness)
        try files.copyExamples()
        try await files.packImages(into: "\(harness.folder)/images.tar")
        try await traffic.server.build()
        for host in Self.hosts {
            for archive in ["\(harness.folder)/images.tar", traffic.server.archive] {
                // Write directly to the host's disk, because SSH would be slow for 230 MB.
                try await harness.run("ln", [archive, "\(mock.folder)/disks/\(host.rawValue)/containerd/images.tar"]).expect(0)
                try await mock.on(host, "cd /var/lib/containerd; ctr -n k8s.io images import images.tar >/dev/null; rm images.tar")
            }
        }
        for commands in try Manual.examples("sh", in: TutorialFiles.page, under: "Deploy it") {
            try await mock.run(at: .router, "bash", ["-ec", "cd \"$0\"\n" + commands, files.folder]).expect(0)
        }
        _ = try await request("--data text=First")
        try await cluster.kubectl("apply", "-f", "-", input: traffic.server.manifest)
        try await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=300s")
    }

    func request(_ options: String = "") async throws -> String {
        let address = try await cluster.kubectl("get", "--namespace", "notes", "service/web", "-o", "jsonpath={.spec.clusterIP}")
        return try await until("the application answers") {
            (try? await mock.on(.cp1, "curl -fsS --max-time 60 \(options) http://\(address)/")).flatMap { $0.isEmpty ? nil : $0 }
        }
    }

    // MARK: Patching

    private func bootIDs() async throws -> [String] {
        var ids: [String] = []
        for host in Self.hosts { ids.append(try await mock.on(host, "cat /proc/sys/kernel/random/boot_id")) }
        return ids
    }

    /// There is no load balancer, so the requests enter through a host whose turn hasn't come, and later through one that is done.
    func patchUnderLoad() async throws {
        for host in Self.hosts { try await mock.offerKernelUpgrade(to: host) }
        let before = try await bootIDs()
        let preview = try await user.run("./slipway", "patch", "cluster", "lab").expect(0).output
        harness.say(preview)
        try check(preview.contains("test-kernel") && preview.contains("notes/db-0"), "the preview lacks something:\n\(preview)")

        try await traffic.expectNoFailure(through: .cp3) {
            let killed = try await user.run("./slipway", "patch", "cluster", "lab", "--yes") { slipway in
                _ = try await until(within: .seconds(900), "the second host has its upgrade") { () async throws -> Bool? in
                    try check(slipway.isRunning, "patch has exited:\n\(slipway.errors)")
                    return (try? await mock.on(.cp2, "test -e /run/reboot-required")).map { _ in true }
                }
                slipway.send(SIGKILL)
            }
            try check(killed.wasKilled, "patch wasn't killed:\(killed.outputTail)")
        }
        try await traffic.expectNoFailure(through: .cp1) {
            harness.say(try await user.run("./slipway", "patch", "cluster", "lab", "--yes").expect(0).errors)
        }
        let after = try await bootIDs()
        try check(Set(before).isDisjoint(with: after), "a host didn't reboot: \(before), then \(after)")
        let again = try await user.run("./slipway", "patch", "cluster", "lab").expect(0).output
        try check(again.contains("no updates are pending"), "something is left:\n\(again)")
        try await user.run("./slipway", "validate", "cluster", "lab", "--deep", "--wait", "3m").expect(0)
    }

    func expectTrafficEncrypted() async throws {
        for host in Self.hosts {
            let peers = try await mock.on(host, "wg show slipway0 transfer | awk '$2 > 0 && $3 > 0' | wc -l")
            try check(peers == "2", "\(host.rawValue) has exchanged WireGuard packets with \(peers) hosts")
        }
    }

    /// The database's volume stays on its host, and nothing else does.
    func delete() async throws {
        harness.say(try await user.run("./slipway", "delete", "cluster", "lab", "--yes").expect(0).errors)
        var volumes = 0
        for host in Self.hosts {
            let left = try await mock.on(
                host,
                "set +e; ip -o address | grep -e slipway0 -e \(Self.floatingAddress); pgrep -l 'keepalived|wireguard'; find /etc -name '*slipway-[fpa]*'"
            )
            try check(left.isEmpty, "\(host.rawValue) keeps:\n\(left)")
            if try await mock.on(host, "find /var/lib -path '*/slipway/volumes/*' -name PG_VERSION") != "" { volumes += 1 }
        }
        try check(volumes == 1, "\(volumes) hosts have the database's files")
    }
}
