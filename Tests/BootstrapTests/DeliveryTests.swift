import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Runs the delivery and observation scripts with a real shell and tar in a temporary folder.
@Suite struct DeliveryTests {
    let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func file(_ name: String, _ text: String, mode: UInt16 = 0o600) -> DeliveredFile {
        DeliveredFile(path: "\(folder.path)/\(name)", mode: mode, owner: "root", bytes: Secret(text))
    }

    /// Returns the script with its system paths redirected into the temporary folder.
    private func redirected(_ script: String) -> String {
        script.replacing("/etc/slipway", with: "\(folder.path)/etc").replacing("/run/slipway", with: "\(folder.path)/run")
            .replacing("/opt/slipway", with: "\(folder.path)/opt").replacing("/var/lib/etcd", with: "\(folder.path)/data")
            .replacing("/var/lib/kubelet", with: "\(folder.path)/kubelet")
    }

    private func deliver(_ files: [DeliveredFile], whole: [String]? = nil) async throws -> [String] {
        let folders = [NodeFolder("\(folder.path)/private", mode: 0o700)]
        let result = try await Shell.run(
            redirected(NodeDelivery.script().text), input: try NodeDelivery.archive(files, folders: folders, whole: whole))
        #expect(result.errors == "")
        #expect(result.status == 0)
        return NodeDelivery.changedFiles(in: result.output).map { String($0.dropFirst(folder.path.count + 1)) }
    }

    /// Returns a stand-in for `date` whose present is `time`. A later `-d` overrides the first.
    private static func clock(at time: Int) -> String { "date() { command date -d @\(time) \"$@\"; }\n" }

    private func finish() throws { try FileManager.default.removeItem(atPath: "\(folder.path)/etc/changed") }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func writesOnlyChangedFiles() async throws {
        defer { folder.remove() }
        let large = String(repeating: "x", count: 5000)
        let files = [file("a", "one"), file("deep/b", large, mode: 0o755), file("private/c", ""), file("d", "last\n", mode: 0o644)]
        #expect(try await deliver(files) == ["a", "d", "deep/b", "private/c"])
        #expect(folder.read("a") == "one")
        #expect(folder.read("deep/b") == large)
        #expect(folder.read("private/c") == "")
        #expect(folder.mode("a") == 0o600)
        #expect(folder.mode("deep/b") == 0o755)
        #expect(folder.mode("deep") == 0o755)
        #expect(folder.mode("private") == 0o700)
        try finish()
        #expect(try await deliver(files) == [])

        try folder.write("two", to: "a", mode: 0o600)
        try FileManager.default.setAttributes([.posixPermissions: 0o666], ofItemAtPath: "\(folder.path)/d")
        #expect(try await deliver(files) == ["a", "d"])
        #expect(folder.read("a") == "one")
        #expect(folder.mode("d") == 0o644)
    }

    /// Only a full delivery removes files, and only files that an earlier delivery wrote.
    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func removesObsoleteFiles() async throws {
        defer { folder.remove() }
        let sums = ["a", "old", "more/older", "gone"].map { "0123abcd  \(folder.path)/\($0)\n" }.joined()
        for name in ["old", "more/older", "theirs"] { try folder.write("old", to: name) }
        try folder.write(sums, to: "etc/content.sha256")
        #expect(try await deliver([file("b", "two")]) == ["b"])
        #expect(folder.read("old") == "old", "a single file was delivered")
        #expect(try await deliver([file("a", "one")], whole: ["\(folder.path)/a"]) == ["a", "b", "more/older", "old"])
        #expect(folder.read("old") == nil && folder.read("more/older") == nil && folder.read("theirs") == "old")
        #expect(!FileManager.default.fileExists(atPath: "\(folder.path)/more"))
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func changesOfInterruptedDeliveryStayPending() async throws {
        defer { folder.remove() }
        #expect(try await deliver([file("a", "one")]) == ["a"])
        #expect(try await deliver([file("a", "one"), file("b", "two")]) == ["a", "b"])
        try finish()
        #expect(try await deliver([file("a", "one"), file("b", "two")]) == [])
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func leavesNoSecretsInStagingFolder() async throws {
        defer { folder.remove() }
        _ = try await deliver([file("a", "one")])
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/run") == [])
        let broken = try await Shell.run(redirected(NodeDelivery.script().text), input: Array("no archive".utf8))
        #expect(broken.status != 0)
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/run") == [])
    }

    @Test func pathTooLongForTarIsRejected() {
        defer { folder.remove() }
        let file = DeliveredFile(path: "/" + String(repeating: "x", count: 101), mode: 0o600, owner: "root", bytes: Secret(""))
        #expect(throws: SlipwayError.self) { try NodeDelivery.archive([file]) }
    }

    @Test func emptyMachineIsObserved() async throws {
        defer { folder.remove() }
        let result = try await Shell.run(redirected(ObservationScript.text))
        #expect(result.status == 0)
        let facts = try ObservationScript.facts(from: result.output)
        #expect(facts.specDigest == nil)
        #expect(facts.damagedFiles == [])
        #expect(facts.binaries == nil)
        #expect(!facts.hasEtcdData)
        #expect(facts.bootID.count == 36)
        #expect(facts.diskUsed == nil)
        // Disk usage is measured on the disk that holds kubelet's pods.
        try folder.write("", to: "kubelet/pods/x")
        try folder.write("#!/bin/sh\n[ \"$3\" = '%a %b' ] && echo '250 1000'\n", to: "bin/stat", mode: 0o755)
        let second = try await Shell.run("PATH=\(folder.path)/bin:$PATH\n" + redirected(ObservationScript.text))
        #expect(try ObservationScript.facts(from: second.output).diskUsed == 75)
    }

    @Test(arguments: [-1, 0]) func certificateThatIsNotValidYetIsReported(secondsSinceStart: Int) async throws {
        defer { folder.remove() }
        let start = 1_798_376_460
        let certificate = """
            -----BEGIN CERTIFICATE-----
            MIIBbzCCARWgAwIBAgIUY+lRxq5KIrYN7gjjt2E8nul/Oi0wCgYIKoZIzj0EAwIw
            DDEKMAgGA1UEAwwBdDAgFw0yNjEyMjcxMzAxMDBaGA8yMTI2MTIwMzEzMDEwMFow
            DDEKMAgGA1UEAwwBdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABGC9qzhR1TjB
            vAAL+wAsvhKmhdXUvF0KWAUoxU149HxcAfa7nCNHRAPqQi3EQkQCYHHUg1/8VrPP
            ZBnAJ+dtle2jUzBRMB0GA1UdDgQWBBTf/FGKikF2sN48cQhM0xqaPLeYoTAfBgNV
            HSMEGDAWgBTf/FGKikF2sN48cQhM0xqaPLeYoTAPBgNVHRMBAf8EBTADAQH/MAoG
            CCqGSM49BAMCA0gAMEUCIDN7SAnDOljlxRzdNzShERh7DmRaEmYZK/mSNaCiqkUv
            AiEA/oJef1Z7VwqEK2Z+M+Tn5I8l0WuzXkhwX7oA0/iurLA=
            -----END CERTIFICATE-----

            """
        try folder.write(certificate, to: "pki/apiserver.crt")
        try folder.write("0123abcd  \(folder.path)/pki/apiserver.crt\n", to: "etc/content.sha256")
        let clock = Self.clock(at: start + secondsSinceStart)
        let script = redirected(ObservationScript.text).replacing("/etc/kubernetes/pki", with: "\(folder.path)/pki")
        let facts = try ObservationScript.facts(from: try await Shell.run(clock + script).output)
        #expect(facts.time == start + secondsSinceStart)
        #expect(facts.certificatesFrom == (secondsSinceStart < 0 ? start : nil))
    }

    @Test(arguments: [-1, 0]) func expiredKubeletCertificateIsReported(secondsSinceExpiry: Int) async throws {
        defer { folder.remove() }
        let expiry = 1_801_039_176
        let certificate = """
            -----BEGIN CERTIFICATE-----
            MIIBbDCCAROgAwIBAgIUEhL1xkfggVr9XqAkOR5ysyD1Fk0wCgYIKoZIzj0EAwIw
            DDEKMAgGA1UEAwwBdDAeFw0yNjEyMjgwODM5MzZaFw0yNzAxMjcwODM5MzZaMAwx
            CjAIBgNVBAMMAXQwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATgDcmuaEZKvEkv
            VrcqAgucH/Ea2SpjH1hNHysB9Bej/4aLITLsG4g1klGk+MZ/dNGV3JnHUkMj9GHT
            8a50iqr+o1MwUTAdBgNVHQ4EFgQUQU/a1yZw/6CtfZ/PkFPVwSvvmHMwHwYDVR0j
            BBgwFoAUQU/a1yZw/6CtfZ/PkFPVwSvvmHMwDwYDVR0TAQH/BAUwAwEB/zAKBggq
            hkjOPQQDAgNHADBEAiBhqp0NedMKb+LEyLTLieWSQP3IzFy0HkwXA7FrxDERqgIg
            CNbdz7ptGsk6OJuw/mWbRmWr8WE1AHgSJOXi0Un3BRI=
            -----END CERTIFICATE-----

            """
        try folder.write(certificate, to: "kubelet/kubelet-client-current.pem")
        let clock = Self.clock(at: expiry + secondsSinceExpiry)
        let script = redirected(ObservationScript.text.replacing("/var/lib/kubelet/pki", with: "\(folder.path)/kubelet"))
        let facts = try ObservationScript.facts(from: try await Shell.run(clock + script).output)
        #expect(facts.certificatesUntil == (secondsSinceExpiry < 0 ? nil : expiry))
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func provisionedMachineIsObserved() async throws {
        defer { folder.remove() }
        var content = try NodeContent.render(Fixture.input())
        content.files =
            [NodeFile("\(folder.path)/a", mode: 0o600, content: .text("one"), effect: .nothing, part: .pool)]
            + [NodeFile("\(folder.path)/b", mode: 0o600, content: .text("two"), effect: .nothing, part: .pool)]
        let delivered = content.delivered(secret: Fixture.secret, certificate: Fixture.certificate)
        _ = try await deliver(delivered)
        let mark = SecretsMark(generation: 3, version: "0123456789abcdef")
        let manifest = ContentManifest(content, delivered: delivered, secrets: mark)
        let finished = try await Shell.run(redirected(manifest.finishScript.text))
        #expect(finished.status == 0)
        #expect(folder.read("etc/content.json") == manifest.json)
        #expect(folder.read("etc/changed") == nil)
        try folder.write("1.20.2\n", to: "opt/bin/.version")
        try folder.write("", to: "data/member/wal/0.wal")

        func observe() async throws -> HostFacts {
            try ObservationScript.facts(from: try await Shell.run(redirected(ObservationScript.text)).output)
        }
        var facts = try await observe()
        #expect(facts.specDigest == content.specDigest)
        #expect(facts.secrets == mark && facts.release == SlipwayVersion.text)
        #expect(facts.damagedFiles == [])
        #expect(facts.binaries == KubernetesVersion("1.20.2"))
        #expect(facts.hasEtcdData)

        try folder.write("changed", to: "a", mode: 0o600)
        try FileManager.default.removeItem(atPath: "\(folder.path)/b")
        facts = try await observe()
        let both: [String] = ["\(folder.path)/a", "\(folder.path)/b"]
        #expect(facts.damagedFiles == both)

        // A repair was interrupted before its effects ran. Single-file deliveries, such as etcd's formation file, are never finished, so
        // they don't count as damage.
        _ = try await deliver(delivered + [file("single", "")])
        try folder.write("again", to: "a", mode: 0o600)
        #expect(try await observe().damagedFiles == both)
        _ = try await deliver(delivered)
        _ = try await Shell.run(redirected(manifest.finishScript.text))
        #expect(try await observe().damagedFiles == [])
    }

    @Test func serviceAccountIssuersAreObserved() async throws {
        defer { folder.remove() }
        let issuers: [String] = ["https://id.example.com/a_b/0011aabb", TokenIssuer.inCluster]
        let flags: [String] = issuers.map { UnitQuoting.argument("--service-account-issuer=\($0)") }
        try folder.write("ExecStart=server \\\n    " + flags.joined(separator: " \\\n    ") + "\n", to: "units/kube-apiserver.service")
        let script = redirected(ObservationScript.text).replacing("/etc/systemd/system", with: "\(folder.path)/units")
        let foreign = try ObservationScript.facts(from: try await Shell.run(script).output)
        #expect(foreign.issuers == nil)
        try folder.write("0123abcd  \(folder.path)/units/kube-apiserver.service\n", to: "etc/content.sha256")
        let facts = try ObservationScript.facts(from: try await Shell.run(script).output)
        #expect(facts.issuers == issuers)
    }

    /// A running kubelet renews its certificate, so the file's age shows whether it was renewed.
    @Test(arguments: [(days: 364, isDue: false), (days: 366, isDue: true)])
    func kubeletThatWasOffForAYearNeedsNewCertificate(_ age: (days: Int, isDue: Bool)) async throws {
        defer { folder.remove() }
        try folder.write("", to: "kubelet/pki/kubelet-client-initial.pem")
        try FileManager.default.setAttributes(
            [.modificationDate: Date().addingTimeInterval(Double(-age.days * 86_400))],
            ofItemAtPath: "\(folder.path)/kubelet/pki/kubelet-client-initial.pem")
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder.path)/kubelet/pki/kubelet-client-current.pem", withDestinationPath: "kubelet-client-initial.pem")
        let result = try await Shell.run(redirected(ObservationScript.text))
        let until = try ObservationScript.facts(from: result.output).certificatesUntil
        #expect((until != nil) == age.isDue)
    }

    @Test(.enabled(if: geteuid() == 0, "changing owners needs root")) func existingCertificatesAreKept() async throws {
        defer { folder.remove() }
        var content = try NodeContent.render(Fixture.input(.worker))
        content.certificates = content.certificates.map { certificate in
            var copy = certificate
            copy.inUse = folder.path + copy.inUse
            copy.paths = copy.paths.map { folder.path + $0 }
            return copy
        }
        content.files = content.files.map { file in
            var copy = file
            copy.path = folder.path + copy.path
            return copy
        }
        func issued(_ name: String) -> IssuedCertificate {
            let certificate = "-----BEGIN CERTIFICATE-----\n\(name)\n-----END CERTIFICATE-----\n"
            return IssuedCertificate(certificate: certificate, key: Secret("-----BEGIN PRIVATE KEY-----\nhidden\n"))
        }
        let none = try await Shell.run(PresentCertificates.script(for: content).text)
        #expect(none.status == 0)
        #expect(PresentCertificates.parse(none.output, for: content) == [])

        let first = content.delivered(secret: Fixture.secret, certificate: issued)
        _ = try await deliver(first)
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder.path)/var/lib/kubelet/pki/kubelet-client-current.pem", withDestinationPath: "kubelet-client-initial.pem")
        let result = try await Shell.run(PresentCertificates.script(for: content).text)
        #expect(!result.output.contains("hidden"))
        let present = PresentCertificates.parse(result.output, for: content)
        #expect(present.map(\.name) == ["kube-proxy", "kubelet-client", "kubelet-serving"])
        #expect(present.map(\.certificate) == present.map { issued($0.name).certificate })

        // Kept certificates aren't written again, and the manifest is the same as if they had been.
        let second = content.delivered(keeping: present, secret: Fixture.secret) { name in
            Issue.record("\(name) was issued again")
            return issued(name)
        }
        #expect(second.count == first.count - 5)
        #expect(ContentManifest(content, delivered: second, keeping: present) == ContentManifest(content, delivered: first))

        try FileManager.default.removeItem(atPath: "\(folder.path)/etc/kubernetes/pki/kube-proxy.key")
        let damaged = try await Shell.run(PresentCertificates.script(for: content).text)
        #expect(PresentCertificates.parse(damaged.output, for: content).map(\.name) == ["kubelet-client", "kubelet-serving"])
    }

    @Test func servicesAreReadFromSystemd() async throws {
        defer { folder.remove() }
        // Stub systemctl, because systemd isn't running where the tests run.
        try folder.write(
            """
            #!/bin/sh
            printf 'Id=etcd.service\\nLoadState=loaded\\nActiveState=failed\\n\\n'
            printf 'ActiveState=inactive\\nLoadState=not-found\\nId=kubelet.service\\n\\n'
            printf 'LoadState=loaded\\nActiveState=active\\nId=slipway-pod-bridge.service\\n'

            """, to: "bin/systemctl", mode: 0o755)
        let result = try await Shell.run("PATH=\(folder.path)/bin:$PATH\n" + redirected(ObservationScript.text))
        #expect(try ObservationScript.facts(from: result.output).services == [.etcd: .failed, .podBridge: .active])
    }

    @Test func etcdStatusIsParsed() async throws {
        defer { folder.remove() }
        try folder.write("#!/bin/sh\nprintf 'Id=etcd.service\\nActiveState=active\\n'\n", to: "bin/systemctl", mode: 0o755)
        // The output of etcd 3.4, including its 64-bit IDs.
        try folder.write(
            """
            #!/bin/sh
            case "$*" in
            *"endpoint status"*) echo '[{"Endpoint":"https://127.0.0.1:2379","Status":{"header":{"cluster_id":3,"member_id":17237436991929493444,\
            "revision":1,"raft_term":2},"version":"3.4.23","leader":9372538179322589801,"raftIndex":8,"errors":["memberID:1 alarm:NOSPACE "]}}]' ;;
            *"member list"*) echo '{"header":{"cluster_id":3},"members":[{"ID":17237436991929493444,"name":"b","peerURLs":["https://10.0.0.2:2380"]},\
            {"ID":9372538179322589801,"peerURLs":["https://10.0.0.1:2380"],"isLearner":true}]}' ;;
            esac

            """.replacing("\\\n", with: ""), to: "bin/etcdctl", mode: 0o755)
        let result = try await Shell.run("PATH=\(folder.path)/bin:$PATH\n" + redirected(ObservationScript.text))
        #expect(
            try ObservationScript.facts(from: result.output).etcd
                == EtcdFacts(
                    id: 17_237_436_991_929_493_444, leader: 9_372_538_179_322_589_801,
                    members: [
                        .init(id: 9_372_538_179_322_589_801, name: "", peerURLs: ["https://10.0.0.1:2380"], isLearner: true),
                        .init(id: 17_237_436_991_929_493_444, name: "b", peerURLs: ["https://10.0.0.2:2380"]),
                    ], errors: ["memberID:1 alarm:NOSPACE "]))
    }

    /// Etcd rejects writes once its database reaches the quota.
    @Test(arguments: [(6_800_000_000, []), (8_000_000_000, ["its data takes 93 % of its 8 GiB quota"])])
    func nearlyFullEtcdIsReported(size: Int, warnings: [String]) async throws {
        defer { folder.remove() }
        // A process with etcd's quota flag. It exits when the folder is removed.
        let process = "sh -c 'while [ -e \(folder.path)/etcd ]; do sleep 0.05; done' sh --quota-backend-bytes=8589934592 >/dev/null 2>&1 &"
        try folder.write("", to: "etcd")
        try folder.write(
            "#!/bin/sh\nprintf 'Id=etcd.service\\nActiveState=active\\nMainPID='\ncat \(folder.path)/pid\n", to: "bin/systemctl",
            mode: 0o755)
        let status = #"[{"Endpoint":"x","Status":{"header":{"member_id":1},"dbSize":\#(size),"leader":1}}]"#
        try folder.write("#!/bin/sh\ncase \"$*\" in *status*) echo '\(status)' ;; esac\n", to: "bin/etcdctl", mode: 0o755)
        let result = try await Shell.run(
            "\(process)\necho $! >\(folder.path)/pid\nPATH=\(folder.path)/bin:$PATH\n" + redirected(ObservationScript.text))
        #expect(try ObservationScript.facts(from: result.output).etcd?.errors == warnings)
    }

    @Test func unparsableObservationIsAnError() {
        defer { folder.remove() }
        #expect(throws: SlipwayError.self) { try ObservationScript.facts(from: "Connection closed") }
    }

    @Test func missingProgramsAreNamedWithTheirPackages() async throws {
        defer { folder.remove() }
        let script = RequiredTools.check(for: .controlPlane)
        let none = try await Shell.run("PATH=\(folder.path)\n" + script.replacing("PATH=$PATH", with: "PATH=$PATH:\(folder.path) #"))
        #expect(none.status == 1)
        let missing = RequiredTools.missing(in: none.output)
        #expect(missing.contains(.init(program: "etcdctl", package: "etcd-client")))
        #expect(missing.contains(.init(program: "conntrack", package: "conntrack")))
        #expect(!RequiredTools.check(for: .worker).contains("etcd"))
        try folder.write("#!/bin/sh\n", to: "socat", mode: 0o755)
        let some = try await Shell.run("PATH=\(folder.path)\n" + script.replacing("PATH=$PATH", with: "PATH=$PATH:\(folder.path) #"))
        #expect(!RequiredTools.missing(in: some.output).contains(.init(program: "socat", package: "socat")))
    }
}
