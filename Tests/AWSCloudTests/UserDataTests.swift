import AWSRequests
import ClusterModel
import Foundation
import Subprocess
import SystemPackage
import TestSupport
import Testing

@testable import AWSCloud
@testable import Bootstrap

struct UserDataTests {
    private static func data(_ role: MachineRole = .controlPlane) -> UserData {
        UserData(
            machine: "demo-nodes-1a-1", hostKey: Secret(Array("-----BEGIN KEY-----\nseed\n-----END KEY-----\n".utf8)),
            authorizedKeys: ["ssh-ed25519 AAAA it's mine"], toolsCheck: RequiredTools.check(for: role, sharesAPIAddress: false))
    }

    @Test func `User data contains the initial host key and the authorized keys, but no other cluster data`() throws {
        let data = Self.data()
        #expect(data.text.hasPrefix("#cloud-config\nhostname: demo-nodes-1a-1\n"))
        #expect(data.text.contains("  ed25519_private: |\n    -----BEGIN KEY-----\n    seed\n    -----END KEY-----\n"))
        #expect(data.text.contains("      - 'ssh-ed25519 AAAA it''s mine'\n"))
        #expect(data.text.contains("slipway-packages") && !data.text.contains("sshd_config.d"))
        // cloud-init's schema rejects an empty list, and it generates no keys anyway if it is given one.
        #expect(!data.text.contains("ssh_genkeytypes"))
        // EC2 allows 16 KiB.
        #expect(data.text.utf8.count < 8192)
    }

    @Test func `User data has only as many keys as EC2 accepts`() {
        var data = Self.data()
        data.authorizedKeys += (1...200).map { "ssh-ed25519 \(String(repeating: "A", count: 68)) user\($0)@example.com" }
        #expect((16_200...16_384).contains(data.text.utf8.count))
        #expect(data.text.contains("it''s mine") && data.text.contains("user1@") && data.text.contains("runcmd:"))
    }

    /// The machine is later checked with exactly the same script, so there is only one list of tools and one way to check them.
    @Test(arguments: MachineRole.nodeRoles) func `User data contains the tools check verbatim`(_ role: MachineRole) throws {
        let data = Self.data(role)
        let script = try #require(data.text.split(separator: "    content: |\n").last?.split(separator: "runcmd:").first)
        let plain = script.split(separator: "\n", omittingEmptySubsequences: false).map { $0.hasPrefix("      ") ? $0.dropFirst(6) : $0 }
        #expect(plain.joined(separator: "\n").contains("lacking() (\n\(data.toolsCheck ?? "")\n)\n"))
    }

    @Test func `Plain Debian gets missing packages once, and no service starts automatically`() async throws {
        try await Image.with(.worker) { image in
            try image.addPrograms(["tar", "sha256sum", "ip", "mount", "ps", "ping", "modprobe", "getent"])
            #expect(try await image.boot() == 0)
            #expect(
                try image.calls() == [
                    "systemctl mask --quiet containerd.service etcd.service keepalived.service",
                    Image.update,
                    Image.install("ca-certificates conntrack containerd containernetworking-plugins curl iptables runc socat"),
                    "systemctl unmask --quiet containerd.service", "systemctl cat containerd.service",
                    "systemctl disable --quiet containerd.service", "systemctl unmask --quiet etcd.service", "systemctl cat etcd.service",
                    "systemctl unmask --quiet keepalived.service", "systemctl cat keepalived.service",
                ])
            try image.addPrograms(RequiredTools.all(for: .worker).map(\.program))
            #expect(try await image.boot() == 0)
            #expect(try image.calls() == [], "nothing is missing any more")
        }
    }

    @Test func `A control plane image that lacks one program gets only that package`() async throws {
        try await Image.with(.controlPlane) { image in
            try image.addPrograms(RequiredTools.all(for: .controlPlane, sharesAPIAddress: false).map(\.program).filter { $0 != "etcdctl" })
            #expect(try await image.boot() == 0)
            #expect(try image.calls().filter { $0.contains("install") } == [Image.install("etcd-client")])
        }
    }

    /// The masked services must be unmasked again, or they could never start.
    @Test func `An unreachable package archive is retried, then fails`() async throws {
        try await Image.with(.worker) { image in
            try image.write("#!/bin/sh\nexit 100\n", to: "bin/apt-get")
            #expect(try await image.boot() == 100)
            let calls = try image.calls()
            #expect(calls.filter { $0.hasPrefix("sleep") } == ["sleep 5", "sleep 15", "sleep 30", "sleep 60"])
            #expect(calls.filter { $0.contains("unmask") }.count == 3)
        }
    }

    @Test func `An image without apt-get fails immediately and is left unchanged`() async throws {
        try await Image.with(.worker) { image in
            try FileManager.default.removeItem(atPath: "\(image.folder)/bin/apt-get")
            #expect(try await image.boot() == 1)
            #expect(try image.calls() == [])
        }
    }

    @Test func `A briefly held apt lock is retried`() async throws {
        try await Image.with(.worker) { image in
            let once = "[ -e '\(image.folder)/asked' ] || { : >'\(image.folder)/asked'; exit 100; }"
            try image.write("#!/bin/sh\n\(once)\necho \"apt-get $*\" >>'\(image.folder)/calls'\n", to: "bin/apt-get")
            #expect(try await image.boot() == 0)
            #expect(try image.calls().filter { $0.hasPrefix("apt") || $0.hasPrefix("sleep") }.prefix(2) == ["sleep 5", Image.update])
        }
    }

    /// This is the case of a running node that has lost a program.
    @Test func `Requested packages are installed without touching configured services`() async throws {
        try await Image.with(.worker) { image in
            for name in ["containerd", "etcd", "keepalived"] { try image.write("[Service]\n", to: "units/\(name).service") }
            #expect(try await image.boot("socat", "conntrack") == 0)
            #expect(try image.calls() == [Image.update, Image.install("socat conntrack")])
        }
    }
}

/// A fake system at first boot, which contains only what the test adds.
private struct Image {
    let folder: String
    let check: String

    static func with(_ role: MachineRole, _ body: (Image) async throws -> Void) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-image-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        // Redirect the paths so that none of this host's programs are found.
        let check = RequiredTools.check(for: role, sharesAPIAddress: false)
            .replacing("/usr/lib/", with: "\(folder)/usr/lib/").replacing("/usr/bin/", with: "\(folder)/usr/bin/")
            .replacing("PATH=$PATH", with: "PATH=$PATH #")
        let image = Image(folder: folder, check: check)
        for tool in ["cut", "sort"] {
            try FileManager.default.createDirectory(atPath: "\(folder)/bin", withIntermediateDirectories: true)
            try FileManager.default.createSymbolicLink(atPath: "\(folder)/bin/\(tool)", withDestinationPath: "/usr/bin/\(tool)")
        }
        for tool in ["apt-get", "sleep"] {
            try image.write("#!/bin/sh\necho \"\(tool) $*\" >>'\(folder)/calls'\n", to: "bin/\(tool)")
        }
        // containerd is the only service that exists.
        try image.write(
            """
            #!/bin/sh
            echo "systemctl $*" >>'\(folder)/calls'
            case "$*" in
            *mask*) ;;
            *containerd.service) ;;
            *) exit 1 ;;
            esac

            """, to: "bin/systemctl")
        try await body(image)
    }

    private static let options = "-qq -o Acquire::Retries=5 -o DPkg::Lock::Timeout=300"
    static let update = "apt-get \(options) update"
    static func install(_ packages: String) -> String { "apt-get \(options) install --yes --no-install-recommends \(packages)" }

    func write(_ text: String, to name: String) throws {
        let path = "\(folder)/\(name)"
        try FileManager.default.createDirectory(
            atPath: URL(fileURLWithPath: path).deletingLastPathComponent().path, withIntermediateDirectories: true)
        try Data(text.utf8).write(to: URL(fileURLWithPath: path))
        try ExecutableFile.finish(path)
    }

    /// Adds stub programs, given by name or by path.
    func addPrograms(_ programs: [String]) throws {
        for program in programs where program != "systemctl" {
            try write("#!/bin/sh\n", to: program.hasPrefix("/") ? program : "bin/\(program)")
        }
    }

    /// Runs the script that cloud-init runs, and returns its exit status.
    func boot(_ packages: String...) async throws -> Int32 {
        try? FileManager.default.removeItem(atPath: "\(folder)/calls")
        let result = try await run(
            .path("/bin/sh"), arguments: .init(["-c", UserData.packagesScript(check, units: "\(folder)/units"), "sh"] + packages),
            environment: .custom(["PATH": "\(folder)/bin"]),
            output: .string(limit: 1 << 16), error: .string(limit: 1 << 16))
        guard case .exited(let status) = result.terminationStatus else { return -1 }
        if status == 0 { #expect(result.standardError == "") }
        return status
    }

    /// Returns the commands that the script ran, in order.
    func calls() throws -> [String] {
        guard let data = FileManager.default.contents(atPath: "\(folder)/calls") else { return [] }
        return String(decoding: data, as: UTF8.self).split(separator: "\n").map(String.init)
    }
}

extension UserDataTests {
    @Test func `A bastion installs nothing and allows many concurrent logins`() {
        let text = UserData(
            machine: "demo-bastion-1a-1", hostKey: Secret(Array("seed".utf8)), authorizedKeys: [], toolsCheck: nil
        ).text
        #expect(!text.contains("slipway-packages") && text.contains("\n      MaxStartups 200:30:1000\n"))
    }
}

struct TagsTests {
    @Test func `Long values are split across tags, and overwriting them with a shorter value works`() {
        let long = String(repeating: "a", count: 256) + String(repeating: "b", count: 256) + "c"
        let pieces = AWSTags.pieces(["mark": long])
        #expect(pieces.map(\.key) == ["mark", "mark~2", "mark~3"] && pieces.allSatisfy { $0.value.count <= 256 })
        #expect(AWSTags.read(AWSTags.ec2(["mark": long])) == ["mark": long])
        #expect(AWSTags.read(AWSTags.ec2(["mark": long]).dropFirst() + [.init(key: "mark", value: "new")]) == ["mark": "new"])
        #expect(AWSTags.read(AWSTags.ec2(["empty": ""])) == ["empty": ""])
        let full = String(repeating: "d", count: 256)
        #expect(AWSTags.read(AWSTags.ec2(["mark": long]) + AWSTags.ec2(["mark": full])) == ["mark": full])
    }

    @Test func `Names fit AWS' length limits`() {
        let names = AWSNames(cluster: ClusterIdentity(name: String(repeating: "n", count: 40), uid: "0011aabb"))
        for suffix in AWSInventory.suffixes { #expect(names.loadBalancer(suffix).count <= 32) }
        for role in MachineRole.allCases { #expect(names.profile(role).count <= 64 && names.group(role).count <= 255) }
    }
}
