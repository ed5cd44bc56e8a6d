import Bootstrap
import ClusterModel
import Foundation
import TestTiers
import Testing

/// Checks what containers can't show, on Debian 13 in QEMU: a node with its own kernel, cgroup v2, AppArmor and cloud-init.
@Suite("VirtualMachineTests", .tier(.long), .serialized, .harness("virtual-machine"), .needsMachines)
struct VirtualMachineTests {
    @Test("a worker with its own kernel confines pods, shuts them down gracefully, gets a new kernel, and is released unchanged")
    func workerRunsOnItsOwnKernel() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1, .vm]) { mock in
                try await GuestWorker(cluster: HostsCluster(mock: mock)).run()
            }
        }
    }

    @Test("cloud-init applies the user data of AWS machines, and the initial host key is gone for good after its replacement")
    func cloudInitAppliesUserData() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: []) { mock in
                let initialKey = "\(harness.folder)/initial-host-key"
                try await harness.run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", initialKey]).expect(0)
                func read(_ path: String) throws -> String {
                    try String(contentsOfFile: path, encoding: .utf8).trimmingCharacters(in: .whitespacesAndNewlines)
                }
                /// Logs in as Slipway does on AWS, and accepts only this host key.
                func login(expecting hostKey: String, _ script: String) async throws -> ProgramResult {
                    let known = "\(harness.folder)/known-hosts"
                    try Data("\(HostsMock.Host.vm.address) \(hostKey)\n".utf8).write(to: URL(filePath: known))
                    let options = ["-F", "none", "-i", mock.keyFile, "-o", "BatchMode=yes", "-o", "UserKnownHostsFile=\(known)"]
                    return try await mock.run(
                        at: .router, "ssh", options + ["root@\(HostsMock.Host.vm.address)", "sh", "-c", script.shellWord])
                }

                let tools = RequiredTools.check(for: .worker, version: Setup.release, sharesAPIAddress: false)
                let userData = UserData(
                    machine: "demo-nodes-1a-1", hostKey: Secret(try read(initialKey)),
                    authorizedKeys: [try read("\(mock.keyFile).pub")], toolsCheck: tools)
                try await mock.launchGuest(userData: userData.text)

                let initial = try read("\(initialKey).pub")
                let staged = try await login(expecting: initial, HostKeyRenewal.stageScript().text).expect(0).output
                let own = try unwrap(HostKeyRenewal.key(in: staged), "no key is in: \(staged)")
                // The image lacks socat, so this fails unless the user data has installed it.
                try await login(expecting: initial, tools).expect(0)
                try await login(expecting: initial, "cloud-init status --long").expect(0)
                try await login(expecting: initial, HostKeyRenewal.activateScript(own).text).expect(0)
                _ = try await until(within: .seconds(60), "sshd serves the new key") { () async throws -> Bool? in
                    try await login(expecting: own, "true").status == 0 ? true : nil
                }

                try await mock.rebootGuest()
                let served = try await login(expecting: own, HostKeyRenewal.verifyScript().text).expect(0).output
                #expect(HostKeyRenewal.key(in: served) == own)
                let facts = try await mock.on(.vm, "hostname; grep -rls 'PRIVATE KEY' /var/lib/cloud /var/log/cloud-init* || true")
                #expect(facts == "demo-nodes-1a-1")
            }
        }
    }
}

/// A cluster with its control plane on a container, and its only worker in the virtual machine.
private struct GuestWorker {
    private static let sysctl = (name: "vm.max_map_count", value: "777777")
    private static let stopMarker = "/var/tmp/stopped-gracefully"

    let cluster: HostsCluster

    private var mock: HostsMock { cluster.mock }
    private var harness: Harness { cluster.harness }

    func run() async throws {
        // The kernel that runs the tests may have no WireGuard.
        try await mock.unpack(["wireguard-go", "wireguard-tools"], on: .cp1)
        let found = try await HostsBaseline(mock)
        try await timed("create", create)
        try await timed("pods", startPods)
        try await timed("limits", expectLimits)
        try await timed("AppArmor", expectAppArmor)
        try await timed("WireGuard", expectTrafficOverWireGuard)
        try await timed("shutdown", shutDownGracefully)
        try await timed("patch", patchKernel)
        try await timed("release") {
            let printed = try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0).errors
            harness.say(printed)
            try await found.expectUnchanged([.vm])
            // The module stays loaded, and must not pass the owner's bridged traffic to the firewall.
            let filtersBridges = try await mock.on(.vm, "sysctl -n net.bridge.bridge-nf-call-iptables")
            #expect(filtersBridges == "0")
        }
    }

    private func timed(_ title: String, _ body: () async throws -> Void) async throws {
        let start = ContinuousClock.now
        defer { harness.say("-- \(title): \(text(seconds(since: start)))") }
        try await body()
    }

    private func create() async throws {
        let version = try unwrap(Setup.release, "the mirror has no stable.txt")
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(cluster.name)}
            spec:
              kubernetesVersion: "\(version)"
              cloud:
                provider: hosts
                hosts:
                  tunnel: {encryption: wireguard}
                  login:
                    user: ops
                    identity: "\(mock.keyFile)"
                    via: [{address: \(HostsMock.jumpAddress), user: \(HostsMock.jumpUser), hostKey: "\(try mock.jumpFingerprint)"}]
              controlPlane: {hosts: [{address: \(HostsMock.Host.cp1.address), hostKey: "\(try mock.fingerprint(.cp1))"}]}
              pools:
                - name: nodes
                  hosts: [{address: \(HostsMock.Host.vm.address), hostKey: "\(try mock.fingerprint(.vm))"}]
                  files: [{path: /etc/sysctl.d/90-app.conf, content: "\(Self.sysctl.name) = \(Self.sysctl.value)\\n"}]
                  setupScript: sysctl --system
              addons: []
              assets: {source: "\(harness.mirror)"}

            """
        try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
        try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0)
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.vm])
        try await expectSysctl()
    }

    private func expectSysctl() async throws {
        let value = try await mock.on(.vm, "sysctl -n \(Self.sysctl.name)")
        #expect(value == Self.sysctl.value)
    }

    // MARK: Pods

    private static let image = "slipway.example/busybox:1"

    /// `confined` and `unconfined` may both mount file systems, as far as capabilities and seccomp are concerned.
    private static let pods = """
        apiVersion: v1
        kind: Pod
        metadata: {name: guest}
        spec:
          restartPolicy: Never
          volumes: [{name: host, hostPath: {path: /var/tmp}}]
          containers:
            - name: confined
              image: \(image)
              command:
                - /bin/busybox
                - sh
                - -c
                - trap '/bin/busybox sleep 5; echo done >\(stopMarker); exit' TERM; /bin/busybox httpd -h /www; /bin/busybox sleep 1d & wait
              resources: {limits: {cpu: 500m, memory: 64Mi}}
              securityContext: {capabilities: {add: [SYS_ADMIN]}}
              volumeMounts: [{name: host, mountPath: /var/tmp}]
            - name: unconfined
              image: \(image)
              command: [/bin/busybox, mount, -t, tmpfs, none, /www]
              securityContext: {capabilities: {add: [SYS_ADMIN]}, appArmorProfile: {type: Unconfined}}
            - name: greedy
              image: \(image)
              command: [/bin/busybox, sh, -c, /bin/busybox sleep 5; /bin/busybox dd if=/dev/zero of=/dev/null bs=200M count=1]
              resources: {limits: {memory: 64Mi}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: peer}
        spec:
          nodeSelector: {node-role.kubernetes.io/control-plane: ""}
          tolerations: [{operator: Exists}]
          terminationGracePeriodSeconds: 1
          containers: [{name: web, image: \(image), command: [/bin/busybox, httpd, -f, -h, /www]}]

        """

    private func startPods() async throws {
        let archive = "\(harness.folder)/busybox.tar"
        try await PodImage.make(Self.image, of: harness.busybox, page: "hello", into: archive, harness)
        try await cluster.slipway("load", "image", cluster.name, archive, "--yes").expect(0)
        // That command skips a tainted control plane.
        try await harness.run("cp", [archive, "\(mock.folder)/disks/cp1/containerd/images.tar"]).expect(0)
        try await mock.on(.cp1, "cd /var/lib/containerd; ctr -n k8s.io images import images.tar >/dev/null; rm images.tar")
        try await cluster.kubectl("apply", "-f", "-", input: Self.pods)
        try await cluster.kubectl("wait", "pod/peer", "--for=condition=Ready", "--timeout=300s")
    }

    private func inGuestPod(_ script: String) async throws -> String {
        try await cluster.kubectl("exec", "guest", "-c", "confined", "--", "/bin/busybox", "sh", "-c", script)
    }

    /// Waits for a container of the pod `guest` to exit, and returns the reason.
    private func exitReason(of container: String) async throws -> String {
        try await until(within: .seconds(300), "the container \(container) exits") { () async throws -> String? in
            let path = #"jsonpath={.status.containerStatuses[?(@.name=="\#(container)")].state.terminated.reason}"#
            let reason = try await cluster.kubectl("get", "pod", "guest", "-o", path)
            return reason.isEmpty ? nil : reason
        }
    }

    private func expectLimits() async throws {
        let reason = try await exitReason(of: "greedy")
        #expect(reason == "OOMKilled")
        // These files exist only in cgroup v2.
        let limits = try await inGuestPod("cd /sys/fs/cgroup; /bin/busybox cat memory.max cpu.max")
        #expect(limits == "67108864\n50000 100000")
        // With the systemd driver, each container is a unit.
        let slices = try await mock.on(.vm, "systemctl show --property=Slice --value 'cri-containerd-*.scope'")
        #expect(slices.contains("kubepods-burstable-pod"))
    }

    private func expectAppArmor() async throws {
        let profile = try await inGuestPod("/bin/busybox cat /proc/self/attr/current")
        #expect(profile == "cri-containerd.apparmor.d (enforce)")
        let mount = try await inGuestPod("/bin/busybox mount -t tmpfs none /www 2>&1 || true")
        #expect(mount.contains("Permission denied"))
        let withoutProfile = try await exitReason(of: "unconfined")
        #expect(withoutProfile == "Completed")
    }

    private func expectTrafficOverWireGuard() async throws {
        let link = try await mock.on(.vm, "ip -details link show type wireguard")
        #expect(link.contains("slipway0"))
        func sent() async throws -> Int { Int(try await mock.on(.vm, "wg show slipway0 transfer | cut -f 3")) ?? 0 }
        let guest = try await cluster.kubectl("get", "pod", "guest", "-o", "jsonpath={.status.podIP}")
        let peer = try await cluster.kubectl("get", "pod", "peer", "-o", "jsonpath={.status.podIP}")

        let page = try await inGuestPod("/bin/busybox wget -qO- http://\(peer)/; /bin/busybox head -c 1000000 /dev/zero >/www/large")
        #expect(page == "hello")
        // A large response needs full-size packets, so it also checks the MTU.
        let before = try await sent()
        let download = "/bin/busybox timeout 60 /bin/busybox wget -qO- http://\(guest)/large | /bin/busybox wc -c"
        let size = try await cluster.kubectl("exec", "peer", "--", "/bin/busybox", "sh", "-c", download)
        let after = try await sent()
        #expect(size == "1000000")
        #expect(after - before > 1_000_000)
    }

    // MARK: Reboots

    private func shutDownGracefully() async throws {
        try await mock.rebootGuest()
        let marker = try await mock.on(.vm, "cat \(Self.stopMarker)")
        #expect(marker == "done")
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.vm])
        // Kubelet has to stop the container while it delays the reboot. Under emulation, it may have no time left to tell the API why.
        let events = try await mock.on(
            .vm,
            "journalctl -b -1 -o cat -u containerd -u systemd-logind"
                + " | grep -oE 'will reboot now|StopContainer for .* returns|System is rebooting' | cut -d ' ' -f 1")
        #expect(events.contains("will\nStopContainer") && events.hasSuffix("System"))
        try await cluster.kubectl("delete", "pod", "guest", "peer")
    }

    private func patchKernel() async throws {
        let package = try await mock.on(.vm, "sed -n 's/^Package: \\(linux-image-[0-9]\\)/\\1/p' /srv/archive/Packages")
        let running = "echo linux-image-$(uname -r)"
        let before = try await mock.on(.vm, running)
        try check(before != package, "the guest already runs \(package)")
        let preview = try await cluster.slipway("patch", "cluster", cluster.name).expect(0).output
        #expect(preview.contains(package))

        try await cluster.slipway("patch", "cluster", cluster.name, "--yes").expect(0)
        let after = try await mock.on(.vm, running)
        #expect(after == package)
        try await expectSysctl()
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.vm])
        let again = try await cluster.slipway("patch", "cluster", cluster.name).expect(0).output
        #expect(again.contains("no updates are pending"))
    }
}
