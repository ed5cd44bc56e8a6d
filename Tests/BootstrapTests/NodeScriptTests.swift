import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Runs a node's scripts with a real shell in a temporary folder.
@Suite struct NodeScriptTests {
    let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func script(_ name: String) throws -> String {
        try NodeContent.render(Fixture.input()).text(at: "\(NodePaths.scripts)/\(name)")
    }

    /// An API server is killed after five seconds, and a kubelet may be stopped at its network gate. Systemd marks both as failed.
    @Test func retiringOldReleaseLeavesNoFailedUnits() async throws {
        defer { folder.remove() }
        let stubs = "systemctl() { echo $1; [ $1 = disable ]; }\nrm() { echo rm; }\nsync() { :; }\n"
        let result = try await Shell.run(stubs + NodeBinaries.retirementScript(for: .controlPlane).text)
        #expect(result.status == 0 && result.output == "disable\nreset-failed\nrm\n")
    }

    @Test(arguments: [(499, true, 0, false), (500, true, 0, true), (499, false, 0, true), (100, true, 400, true)])
    func stagingNextReleaseNeedsDiskSpace(free: Int, isWhole: Bool, staged: Int, passes: Bool) async throws {
        defer { folder.remove() }
        let stubs = "df() { printf 'head\\ndisk 1 1 \(free * 1024) 1 /\\n'; }\ndu() { echo \(staged) total; }\ntest() { \(isWhole); }\n"
        let result = try await Shell.run(stubs + NodeBinaries.diskCheckScript.text)
        #expect((result.status == 0) == passes)
    }

    @Test(arguments: [("", "", ""), ("/", "cpu=6,memory=14Gi", "cgroupRoot: \"/\"\nsystemReserved:\n  cpu: \"6\"\n  memory: \"14Gi\"\n")])
    func kubeletGetsTheMachinesSettingsInADropIn(root: String, reserved: String, expected: String) async throws {
        defer { folder.remove() }
        let script = try NodeContent.render(Fixture.input(.worker, version: "1.36.3")).text(
            at: "\(NodePaths.scripts)/slipway-kubelet-settings")
        let result = try await Shell.run("export CGROUP_ROOT=\(root) SYSTEM_RESERVED=\(reserved)\nset -- \(folder.path)\n" + script)
        #expect(result.status == 0)
        #expect(folder.read("10-machine.conf") == "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n" + expected)
    }

    // MARK: Kubelet's network gate

    private func gate(seconds: Int = 0) async throws -> ProgramResult {
        let values = [
            "BRIDGE": "no-such-bridge", "BRIDGE_IP": "127.0.0.1", "API_HOST": "127.0.0.1", "API_PORT": "1", "SERVICE_IP": "127.0.0.1",
            "GATE_SECONDS": "\(seconds)", "GATE_PASSED": "\(folder.path)/run/passed", "GATE_KNOWN": "\(folder.path)/known",
        ]
        let exports = values.sorted { $0.key < $1.key }.map { "export \($0.key)=\($0.value.shellWord)\n" }.joined()
        return try await Shell.run(exports + script("slipway-network-gate"))
    }

    @Test func newNodePassesGate() async throws {
        defer { folder.remove() }
        #expect(try await gate().status == 0)
        #expect(folder.read("known") == "")
        #expect(folder.read("run/passed") == "")
    }

    @Test func rebootedMachineWaitsForItsNetwork() async throws {
        defer { folder.remove() }
        try folder.write("", to: "known")
        let result = try await gate()
        #expect(result.status == 1)
        #expect(result.errors.contains("kubelet is held back: the pod bridge no-such-bridge does not exist"))
        #expect(folder.read("run/passed") == nil)
    }

    @Test func kubeletRestartPassesGate() async throws {
        defer { folder.remove() }
        try folder.write("", to: "known")
        try folder.write("", to: "run/passed")
        #expect(try await gate().status == 0)
    }

    // MARK: Pod bridge

    /// Linux drops a packet that a bridge floods to all ports if the packet is queued to a userspace filter.
    @Test(.enabled(if: geteuid() == 0, "creating network namespaces needs root")) func bridgeRemembersIdlePods() async throws {
        defer { folder.remove() }
        // Use a network namespace and a stub modprobe, so that the host is unaffected.
        let values = "BRIDGE=pods0 BRIDGE_ADDRESS=10.244.1.1/24 BRIDGE_MAC=02:00:00:00:00:01"
        let text = "modprobe() { :; }\n" + (try script("slipway-pod-bridge")) + "\nip -details link show pods0; ip address show pods0\n"
        let result = try await Shell.run("export \(values)\nunshare --net sh -c \(text.shellWord)")
        #expect(result.status == 0, "\(result.errors)")
        #expect(result.output.contains("ageing_time 8640000 ") && result.output.contains("inet 10.244.1.1/24"))
    }

    // MARK: API address

    /// A failed check only lowers the priority, so a single control plane node keeps the address.
    @Test func unreadyNodeHasLowerPriority() throws {
        defer { folder.remove() }
        let text = try script("slipway-api-address")
        #expect(text.contains(" unready weight -50\n") && !text.contains("nopreempt"))
    }

    // MARK: Kubelet's certificate

    private func prepare(_ values: String = "") async throws -> ProgramResult {
        for name in Self.kernelSettings.keys where folder.read("sys/\(name)") == nil { try folder.write("0\n", to: "sys/\(name)") }
        return try await Shell.run(
            "export KUBELET_PKI=\(folder.path) POD_RESOLV_CONF=\(folder.path)/run/resolv.conf KERNEL_SETTINGS=\(folder.path)/sys "
                + "SYSTEM_ROOT=\(folder.path) \(values)\n"
                + script("slipway-kubelet-prepare"))
    }

    /// The namespace has an uplink that counts what leaves, and a rule like kube-proxy's for one Service.
    @Test(.enabled(if: geteuid() == 0, "creating network namespaces needs root")) func unknownServiceAddressStaysInside() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        try folder.write(try script("slipway-kubelet-prepare"), to: "prepare")
        for name in Self.kernelSettings.keys { try folder.write("0\n", to: "sys/\(name)") }
        let text = """
            export PATH=$PATH:/usr/sbin KUBELET_PKI=. POD_RESOLV_CONF=run/resolv.conf KERNEL_SETTINGS=sys SYSTEM_ROOT=.
            ip link set lo up; ip link add up0 type veth peer name up1; ip link set up0 up; ip link set up1 up
            ip address add 192.0.2.1/24 dev up0; ip route add default via 192.0.2.2; ip address add 10.96.0.10/32 dev lo
            iptables -t nat -A OUTPUT -d 10.96.0.1 -j DNAT --to-destination 10.244.1.5
            iptables -t mangle -A POSTROUTING -o up0 -p udp
            send() {
                iptables -t mangle -Z
                if bash -c "echo >/dev/udp/$1/53" 2>/dev/null; then result=sent; else result=refused; fi
                echo "$1 $result $(iptables-save -c -t mangle | sed -n 's/^.\\([0-9]*\\):.*-o up0.*/\\1/p')"
            }
            send 10.96.0.7
            for round in 1 2; do SERVICE_RANGE=10.96.0.0/16 sh prepare; done
            for address in 10.96.0.7 10.96.0.1 10.96.0.10; do send $address; done
            iptables-save | grep -c 'FORWARD -d 10.96.0.0/16 -j SLIPWAY-SERVICES'
            """
        let result = try await Shell.run("cd \(folder.path)\nunshare --net sh -euc \(text.shellWord)")
        #expect(result.output == "10.96.0.7 sent 1\n10.96.0.7 refused 0\n10.96.0.1 sent 1\n10.96.0.10 sent 0\n1\n", "\(result)")
    }

    /// The values that kubelet requires when `protectKernelDefaults` is on.
    private static let kernelSettings = [
        "kernel/keys/root_maxbytes": "25000000\n", "kernel/keys/root_maxkeys": "1000000\n", "kernel/panic": "10\n",
        "kernel/panic_on_oops": "1\n", "vm/overcommit_memory": "1\n", "vm/panic_on_oom": "0\n",
    ]

    @Test func kernelSettingsMatchKubeletRequirements() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        try folder.write("10\n", to: "sys/kernel/panic", mode: 0o400)
        for _ in 1...2 {
            #expect(try await prepare().status == 0)
            for (name, value) in Self.kernelSettings { #expect(folder.read("sys/\(name)") == value, "\(name)") }
        }
    }

    @Test func podsGetTheCurrentNameServers() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        #expect(try await prepare().status == 0)
        #expect(folder.read("run/resolv.conf") == "")
        for source in ["etc/resolv.conf", "run/systemd/resolve/resolv.conf"] {
            try folder.write("", to: source)
            #expect(try await prepare().status == 0)
            try folder.write("nameserver of \(source)", to: source)
            #expect(folder.read("run/resolv.conf") == "nameserver of \(source)")
        }
    }

    /// With the default of 128 inotify instances for root, only about 50 pods can start.
    @Test func kernelLimitsAreRaisedOnlyOnOwnKernel() async throws {
        defer { folder.remove() }
        let names = ["fs/inotify/max_user_instances", "fs/inotify/max_user_watches", "net/ipv4/neigh/default/gc_thresh1"]
        try folder.write("one", to: "kubelet-client-initial.pem")
        for (name, value) in zip(names, ["128", "1000000", "128"]) { try folder.write("\(value)\n", to: "sys/\(name)") }
        #expect(try await prepare().status == 0)
        #expect(names.map { folder.read("sys/\($0)") } == ["128\n", "1000000\n", "128\n"], "a shared kernel's settings are left alone")
        let result = try await prepare("OWN_KERNEL=yes")
        #expect(result.status == 0, "\(result.errors)")
        #expect(names.map { folder.read("sys/\($0)") } == ["8192\n", "1000000\n", "0\n"], "limits are never lowered")
        // The network settings are missing, as in a container.
        try FileManager.default.removeItem(atPath: "\(folder.path)/sys/net")
        #expect(try await prepare("OWN_KERNEL=yes").status == 0, "kubelet starts without it")
    }

    @Test func kubeletsShutdownDelayOverridesThatOfUnattendedUpgrades() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        for name in ["fs/inotify/max_user_instances", "fs/inotify/max_user_watches"] { try folder.write("0\n", to: "sys/\(name)") }
        let (limit, link) = ("unattended-upgrades-logind-maxdelay.conf", "zz-slipway.conf")
        try folder.write("InhibitDelayMaxSec=45\n", to: "etc/systemd/logind.conf.d/99-kubelet.conf")
        #expect(try await prepare("OWN_KERNEL=yes").status == 0)
        #expect(folder.read("etc/systemd/logind.conf.d/\(link)") == nil)
        try folder.write("InhibitDelayMaxSec=30\n", to: "usr/lib/systemd/logind.conf.d/\(limit)")
        for _ in 1...2 { #expect(try await prepare("OWN_KERNEL=yes").status == 0) }
        #expect(folder.read("etc/systemd/logind.conf.d/\(link)") == "InhibitDelayMaxSec=45\n")
    }

    @Test(arguments: [(1_984_000, 51), (7_900_000, 204), (32_000_000, 374)])
    func newWorkerReservesMemoryForPodOverhead(memory: Int, reserved: Int) async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        for name in ["fs/inotify/max_user_instances", "fs/inotify/max_user_watches", "net/ipv4/neigh/default/gc_thresh1"] {
            try folder.write("0\n", to: "sys/\(name)")
        }
        try folder.write("MemTotal:       \(memory) kB\nMemFree:         1 kB\n", to: "meminfo")
        let values = "OWN_KERNEL=yes MEMORY=\(folder.path)/meminfo RESERVED=\(folder.path)/reserved GATE_KNOWN=\(folder.path)/known"
        #expect(try await prepare(values).status == 0)
        #expect(folder.read("reserved") == "SYSTEM_RESERVED=memory=\(reserved)Mi\n")
        // An existing node keeps its allocatable memory.
        try folder.write("", to: "known")
        try FileManager.default.removeItem(atPath: "\(folder.path)/reserved")
        #expect(try await prepare(values).status == 0)
        #expect(folder.read("reserved") == nil)
    }

    /// The rule from an earlier release would match first and stay in effect.
    @Test func newEgressRuleReplacesOldOne() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        let tool = """
            #!/bin/sh
            cd \(folder.path)
            shift 3
            case $1 in
            -C) shift; grep -qxF -e "$*" rules ;;
            -A) shift; echo "$*" >>rules ;;
            -D) shift; grep -vxF -e "$*" rules >left; mv left rules ;;
            esac

            """
        try folder.write(tool, to: "bin/iptables", mode: 0o755)
        let old = "POSTROUTING -s 10.244.1.0/24 ! -d 10.244.0.0/16 -j MASQUERADE"
        try folder.write("\(old)\n", to: "rules")
        try folder.write("\(old)\n", to: "run/egress")
        let values = "PATH=\(folder.path)/bin:$PATH EGRESS_FROM=10.244.1.0/24 EGRESS_WITHIN=10.244.0.0/16"
        for _ in 1...2 {
            #expect(try await prepare(values).status == 0)
            #expect(folder.read("rules") == "\(old) --random-fully\n")
        }
        #expect(try await prepare("PATH=\(folder.path)/bin:$PATH").status == 0)
        #expect(folder.read("rules") == "")
    }

    private func linked() throws -> String {
        String(
            try FileManager.default.destinationOfSymbolicLink(atPath: "\(folder.path)/kubelet-client-current.pem")
                .dropFirst(folder.path.count + 1))
    }

    @Test func initialCertificateIsLinkedAndRotatedOneIsKept() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        #expect(try await prepare().status == 0)
        #expect(try linked() == "kubelet-client-initial.pem")
        #expect(folder.read("run/resolv.conf") != nil)

        // Kubelet rotates the certificate: it writes a newer file and moves the link.
        try folder.write("two", to: "kubelet-client-2026.pem")
        try setAge(60, of: "kubelet-client-initial.pem")
        try FileManager.default.removeItem(atPath: "\(folder.path)/kubelet-client-current.pem")
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder.path)/kubelet-client-current.pem", withDestinationPath: "\(folder.path)/kubelet-client-2026.pem")
        #expect(try await prepare().status == 0)
        #expect(try linked() == "kubelet-client-2026.pem")

        // Slipway delivers a new certificate.
        try setAge(60, of: "kubelet-client-2026.pem")
        try folder.write("three", to: "kubelet-client-initial.pem")
        #expect(try await prepare().status == 0)
        #expect(try linked() == "kubelet-client-initial.pem")
    }

    @Test func danglingCertificateLinkIsRepaired() async throws {
        defer { folder.remove() }
        try folder.write("one", to: "kubelet-client-initial.pem")
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder.path)/kubelet-client-current.pem", withDestinationPath: "\(folder.path)/gone.pem")
        #expect(try await prepare().status == 0)
        #expect(try linked() == "kubelet-client-initial.pem")
    }

    private func setAge(_ seconds: Double, of name: String) throws {
        try FileManager.default.setAttributes(
            [.modificationDate: Date(timeIntervalSinceNow: -seconds)], ofItemAtPath: "\(folder.path)/\(name)")
    }

    // MARK: Containerd's configuration

    @Test(arguments: [("systemd", "true"), ("cgroupfs", "false")])
    func containerdFollowsTheMachinesCgroupDriver(driver: String, expected: String) async throws {
        defer { folder.remove() }
        try folder.write(try NodeContent.render(Fixture.input()).text(at: "/etc/containerd/config.toml"), to: "config.toml")
        let result = try await Shell.run(
            "export CGROUP_DRIVER=\(driver)\n" + script("slipway-containerd-config"),
            arguments: ["\(folder.path)/config.toml", "\(folder.path)/run/containerd.toml"])
        #expect(result.status == 0)
        let finished = try #require(folder.read("run/containerd.toml"))
        #expect(finished.contains("SystemdCgroup = \(expected)\n"))
        // Run the same check as the script, because the result depends on the host.
        let mayLower = try await Shell.run("echo -1 2>/dev/null >/proc/self/oom_score_adj").status == 0
        #expect(finished.contains("restrict_oom_score_adj = \(mayLower ? "false" : "true")\n"))
    }
}
