import Bootstrap
import ClusterModel
import Foundation
import Templates
import Testing

/// Runs the observation and repair scripts in a real shell, on a worker whose root is a temporary folder.
@Suite struct DamageTests {
    private let root: TemporaryFolder
    private let content: NodeContent
    private let binaries: NodeBinaries

    init() throws {
        root = try TemporaryFolder()
        let input = try Fixture.input(.worker)
        content = try NodeContent.render(input)
        let version = try #require(KubernetesVersion("1.36.3"))
        binaries = try NodeBinaries(for: .worker, version, of: Fixture.spec(version: "1.36.3"))
    }

    @discardableResult
    private func run(_ script: String) async throws -> String {
        let moved = ["/run/", "/etc/", "/opt/slipway", "/proc/sys/", "/sys/module/", "/var/lib/"].reduce(script) {
            $0.replacing($1, with: root.path + $1)
        }
        let result = try await Shell.run("PATH=\(root.path)/bin:$PATH\n" + moved)
        #expect(result.status == 0, "\(result.errors)")
        return result.output.replacing(root.path, with: "")
    }

    private func observe() async throws -> HostFacts { try ObservationScript.facts(from: try await run(ObservationScript.text)) }

    /// Only the dates of a certificate are read.
    private static let certificate =
        "-----BEGIN CERTIFICATE-----\n\(Data("000101000000Z\u{17}\r491231000000Z".utf8).base64EncodedString())\n"
        + "-----END CERTIFICATE-----\n-----END PRIVATE KEY-----\n"

    private func install() async throws {
        var paths: [String] = []
        for file in content.files {
            guard case .text(let text) = file.content else { continue }
            try root.write(text, to: String(file.path.dropFirst()), mode: file.path.hasPrefix(NodePaths.scripts) ? 0o755 : 0o600)
            paths.append(file.path)
        }
        for binary in binaries.all { try root.write("program", to: String(binary.path.dropFirst()), mode: 0o755) }
        for setting in KernelSetting.all { try root.write("\(setting.value)\n", to: String(setting.path.dropFirst())) }
        try root.write(binaries.versionFileText, to: String(NodePaths.binariesVersion.dropFirst()))
        try root.write(Self.certificate, to: "var/lib/kubelet/pki/kubelet-client-current.pem")
        try root.write("{}", to: "etc/slipway/content.json")
        for path in ["etc/resolv.conf", "run/slipway/resolv.conf"] { try root.write("nameserver 192.0.2.1\n", to: path) }
        try root.write("#!/bin/sh\necho \(NodeImages.pause)\necho docker.io/library/web:12\n", to: "bin/ctr", mode: 0o755)
        try root.write(
            "#!/bin/sh\n[ $1 = show ] && printf 'Id=%s\\nActiveState=active\\n\\n' containerd.service kubelet.service\n",
            to: "bin/systemctl", mode: 0o755)
        try await run(
            """
            set -e
            sha256sum \(paths.joined(separator: " ")) >/etc/slipway/content.sha256
            mkdir /etc/systemd/system/multi-user.target.wants
            ln -s ../containerd.service ../kubelet.service /etc/systemd/system/multi-user.target.wants
            """)
        #expect(try await observe().damagedFiles == [])
    }

    @Test func liveSettingsAreReported() async throws {
        defer { root.remove() }
        try await install()
        try root.write("", to: "var/lib/slipway-host/settings")
        try root.write(
            "a 10.0.0.2 control-plane\nb 10.0.0.3 worker\nc 10.0.0.4 control-plane\n", to: String(APIServerList.path.dropFirst()))
        try root.write("", to: String(KeeperToken.unitPath.dropFirst()))
        try root.write("", to: String(KeeperToken.path.dropFirst()))
        try root.write("", to: "etc/systemd/system/kube-apiserver.service")
        try root.write("#!/bin/sh\nprintf '1: lo    inet %s scope host lo\\n' 127.0.0.1/8 203.0.113.9/32\n", to: "bin/ip", mode: 0o755)
        try await run("sha256sum /etc/systemd/system/kube-apiserver.service >>/etc/slipway/content.sha256")
        let report = try JSONDecoder().decode(JSONValue.self, from: Data(try await run(ObservationScript.text).utf8))
        #expect(report["apiServers"]?.elements.compactMap(\.text) == ["10.0.0.2", "10.0.0.4"])
        #expect(report["loopback"]?.elements.compactMap(\.text) == ["127.0.0.1", "203.0.113.9"])
        #expect(report["keeperToken"]?.text == "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855")
    }

    @Test func everyMissingBinaryIsReported() async throws {
        defer { root.remove() }
        try await install()
        try await run("rm \(binaries.all.map(\.path).joined(separator: " "))")
        #expect(try await observe().damaged(.binary) == binaries.all.map(\.path).sorted())
    }

    @Test func changedBinaryIsReportedUntilItsRepairEnds() async throws {
        defer { root.remove() }
        try await install()
        let (kubelet, proxy) = ("\(NodePaths.binaries)/kubelet", "\(NodePaths.binaries)/kube-proxy")
        try await run("touch -d tomorrow \(kubelet); chmod 644 \(proxy)")
        let facts = try await observe()
        #expect(facts.damaged(.binary) == [proxy, kubelet])
        #expect(content.effects(ofChanged: [], repairing: facts).restart == [.proxy, .kubelet])
        try await run(RepairScript.beforeTransfer(of: [proxy, kubelet]).text)
        #expect(try await observe().damaged(.binary) == [kubelet])
        try await run(RepairScript.afterTransfer(of: [proxy, kubelet]).text)
        #expect(try await observe().damagedFiles == [])
    }

    /// Runs the part of a delivery's last script that records the binaries.
    private func recordBinaries() async throws {
        let manifest = ContentManifest(content, delivered: [], keeping: [], certificatesUntil: nil, secrets: nil)
        try await run(manifest.finishScript.text.split(separator: "\n").filter { $0.contains("/opt/slipway") }.joined(separator: "\n"))
    }

    @Test func binaryThatWasReplacedByAnOlderFileIsReported() async throws {
        defer { root.remove() }
        try await install()
        try await run(BinaryRecord.firstScript)
        #expect(try await observe().damagedFiles == [])
        let (kubelet, proxy) = ("\(NodePaths.binaries)/kubelet", "\(NodePaths.binaries)/kube-proxy")
        // One keeps its size, and the other its date.
        try await run("echo another >\(proxy); truncate -s 7 \(proxy); touch -d yesterday \(proxy)")
        try await run("cp -p \(kubelet) \(kubelet).old; echo >>\(kubelet); touch -r \(kubelet).old \(kubelet)")
        // A later start of kubelet must not accept them.
        try await run(BinaryRecord.firstScript)
        #expect(try await observe().damaged(.binary) == [proxy, kubelet])
        try await run(RepairScript.afterTransfer(of: [proxy, kubelet]).text)
        try await recordBinaries()
        #expect(try await observe().damagedFiles == [])
    }

    @Test func newReleaseIsNotComparedWithTheRecordOfTheLast() async throws {
        defer { root.remove() }
        try await install()
        try await recordBinaries()
        try await run("echo >>\(NodePaths.binaries)/kubelet; touch -d tomorrow \(NodePaths.binariesVersion)")
        #expect(try await observe().damagedFiles == [])
    }

    @Test func kernelSettingsAndStrayNetworksAreRepaired() async throws {
        defer { root.remove() }
        try await install()
        for setting in KernelSetting.all { try root.write("7\n", to: String(setting.path.dropFirst())) }
        for name in ["05-cilium.conflist", "87-podman.conflist"] { try root.write(#"{"type": "other"}"#, to: "etc/cni/net.d/\(name)") }
        let facts = try await observe()
        // A local machine shares its kernel, so its limits aren't raised.
        #expect(facts.damaged(.sysctl) == KernelSetting.all.filter { !$0.isMinimum }.map(\.name))
        #expect(facts.damaged(.strayNetwork) == ["/etc/cni/net.d/05-cilium.conflist"])
        try await run(try #require(RepairScript.commands(for: facts.damagedItems)).text)
        #expect(try await observe().damagedFiles == [])
        #expect(root.read("etc/cni/net.d/05-cilium.conflist.disabled") != nil)
    }

    @Test func certificateImageAndDisabledUnitAreReported() async throws {
        defer { root.remove() }
        try await install()
        try root.write("#!/bin/sh\n", to: "bin/ctr", mode: 0o755)
        try await run(": >/var/lib/kubelet/pki/kubelet-client-current.pem; rm /etc/systemd/system/*.wants/kubelet.service")
        let expected = [
            DamagedItem(.certificate, "/var/lib/kubelet/pki/kubelet-client-current.pem"), DamagedItem(.disabledUnit, "kubelet.service"),
            DamagedItem(.image, NodeImages.pause),
        ]
        #expect(try await observe().damagedItems == expected)
    }

    @Test func recordedImageThatIsMissingIsReported() async throws {
        defer { root.remove() }
        try await install()
        for tag in ["1", "12"] { try root.write("docker.io/library/web:\(tag)\n", to: "\(NodePaths.imageRecords.dropFirst())/\(tag)") }
        #expect(try await observe().damagedItems == [DamagedItem(.addonImage, "docker.io/library/web:1")])
    }

    @Test func unloadedBridgeModuleIsReportedAndLoaded() async throws {
        defer { root.remove() }
        try await install()
        try await run("rm -r /proc/sys/net/bridge")
        let items = try await observe().damagedItems
        #expect(items == [DamagedItem(.module, "br_netfilter")])
        try root.write("#!/bin/sh\nmkdir -p \(root.path)/sys/module/$2\n", to: "bin/modprobe", mode: 0o755)
        try await run(try #require(RepairScript.commands(for: items)).text)
        #expect(try await observe().damagedFiles == [])
    }

    @Test(arguments: ["rm /run/slipway/resolv.conf", ": >/run/slipway/resolv.conf"])
    func lostResolverFileRestartsKubelet(_ damage: String) async throws {
        defer { root.remove() }
        try await install()
        try await run("echo nameserver 192.0.2.2 >/etc/resolv.conf")
        #expect(try await observe().damagedFiles == [])
        try await run(damage)
        let facts = try await observe()
        #expect(facts.damagedItems == [DamagedItem(.generatedFile, "/run/slipway/resolv.conf")])
        #expect(content.effects(ofChanged: [], repairing: facts).restart == [.kubelet])
    }

    @Test(arguments: [(0, false), (1, true), (4, false)])
    func missingEgressRuleRestartsKubelet(status: Int, isMissing: Bool) async throws {
        defer { root.remove() }
        try await install()
        try root.write("POSTROUTING -j MASQUERADE\n", to: "run/slipway/egress")
        try root.write("#!/bin/sh\nexit \(status)\n", to: "bin/iptables", mode: 0o755)
        let facts = try await observe()
        #expect(facts.damaged(.egressRule) == (isMissing ? ["MASQUERADE"] : []))
        #expect(content.effects(ofChanged: [], repairing: facts).restart == (isMissing ? [.kubelet] : []))
    }

    @Test(arguments: ["rm /run/route", "echo 0 >/proc/sys/net/ipv4/conf/cni0/forwarding", "sed -i 's/ master cni0//' /run/links"])
    func changedPodBridgeIsReported(_ damage: String) async throws {
        defer { root.remove() }
        try await install()
        try root.write(
            "#!/bin/sh\n[ $1 = show ] && printf 'Id=%s\\nActiveState=active\\n\\n' slipway-pod-bridge.service kubelet.service\n",
            to: "bin/systemctl", mode: 0o755)
        try root.write("#!/bin/sh\ncd \(root.path)/run\nif [ $2 = link ]; then cat links; else cat route; fi\n", to: "bin/ip", mode: 0o755)
        try root.write("10.244.1.0/24 proto kernel\n", to: "run/route")
        // The second link isn't a pod's.
        try root.write("3: veth0a@if2: <UP> master cni0 state UP\n4: veth0b@if2: <UP> state UP\n", to: "run/links")
        try root.write(#"{"interfaces":[{"name":"veth0a"}]}"#, to: "var/lib/cni/results/slipway-1-eth0")
        try root.write("1\n", to: "proc/sys/net/ipv4/conf/cni0/forwarding")
        try await run("ln -s ../slipway-pod-bridge.service /etc/systemd/system/multi-user.target.wants")
        #expect(try await observe().damagedFiles == [])
        try await run(damage)
        #expect(try await observe().damagedItems == [DamagedItem(.bridge, "cni0")])
    }

    @Test func onlyLeasesWithoutASandboxAreReleased() async throws {
        defer { root.remove() }
        let leases = "var/lib/cni/networks/slipway"
        for (name, text) in [("10.0.0.2", "aaa\r\neth0"), ("10.0.0.3", "bbb\r\neth0"), ("10.0.0.4", ""), ("lock", "")] {
            try root.write(text, to: "\(leases)/\(name)")
        }
        try root.write("#!/bin/sh\nexit 1\n", to: "bin/ctr", mode: 0o755)
        #expect(try await run("\(RepairScript.staleLeases); ls /\(leases)") == "10.0.0.2\n10.0.0.3\n10.0.0.4\nlock\n")
        try root.write("#!/bin/sh\necho aaa\necho ccc\n", to: "bin/ctr", mode: 0o755)
        #expect(try await run("\(RepairScript.staleLeases); ls /\(leases)") == "10.0.0.2\nlock\n")
    }

    @Test func everyKernelSettingOfTheScriptsIsListed() {
        let scripts = NodeTemplates.kubeletPrepareScript + NodeTemplates.podBridgeScript
        let tables = scripts.matches(of: /\n((?:fs|kernel|net|vm)\/\S+) (\d+)/).map { "/proc/sys/\($0.1) \($0.2)" }
        let writes = scripts.matches(of: /echo (\d+) >(\/proc\/sys\/\S+)/).map { "\($0.2) \($0.1)" }
        #expect((tables + writes).sorted() == KernelSetting.all.map { "\($0.path) \($0.value)" })
    }

    @Test(arguments: [("own", "own", false), ("other", "other", true), ("own", "other", true), ("peer", "peer", true)])
    func kubeletsCertificateNeedsTheClustersAuthorityItsNameAndItsKey(certificate: String, key: String, isDamaged: Bool) async throws {
        defer { root.remove() }
        try await install()
        // Kubelet doesn't start with a key that isn't its certificate's.
        try root.write("#!/bin/sh\n", to: "bin/systemctl", mode: 0o755)
        try await run(
            """
            set -e; mkdir -p /etc/kubernetes/pki; cd /etc/kubernetes/pki
            new() { openssl req -x509 -newkey ed25519 -nodes -days 9 -subj /CN=$2 -keyout $1.key -out $1.crt $3; }
            user=system:node:\(try Fixture.input(.worker).machine) signed='-CA ca.crt -CAkey ca.key'
            new ca ca; new other $user; new own $user "$signed"; new peer ${user}0 "$signed"
            cat \(certificate).crt \(key).key >/var/lib/kubelet/pki/kubelet-client-current.pem
            """)
        #expect(try await observe().damagedItems.map(\.kind) == (isDamaged ? [.certificate] : []))
    }
}
