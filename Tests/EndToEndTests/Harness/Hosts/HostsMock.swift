import Foundation
import Glibc

/// Plain Debian hosts behind a jump host (Tests/Mocks/test-hosts-world). They stop when this process exits.
struct HostsMock: Sendable {
    enum Host: String, Sendable {
        case cp1, cp2, cp3
        /// Has a firewall and a systemd unit that aren't Slipway's.
        case w1
        /// Requires a password for sudo.
        case w2
        case w3
        /// Debian 13 in QEMU, with its own kernel.
        case vm

        static let containers: [Host] = [.cp1, .cp2, .cp3, .w1, .w2, .w3]
        static let controlPlane: [Host] = [.cp1, .cp2, .cp3]

        var address: String {
            switch self {
            case .cp1: "10.77.1.11"
            case .cp2: "10.77.1.12"
            case .cp3: "10.77.1.13"
            case .w1: "10.77.1.21"
            case .w2: "10.77.2.22"
            case .w3: "10.77.2.23"
            case .vm: "10.77.2.24"
            }
        }
    }

    /// An event that a test can cause on a host.
    enum HostEvent: String, Sendable {
        case kill, boot, reboot, reinstall, cut, mend
    }

    /// Where a program runs.
    enum Place: String, Sendable {
        /// Can only reach the jump host.
        case operatorNetwork = "operator"
        /// Can reach all hosts.
        case router = "inside"
    }

    static let jumpAddress = "10.77.0.1"
    static let jumpUser = "jump"
    private static let script = Manual.root.appendingPathComponent("Tests/Mocks/test-hosts-world").path

    let harness: Harness
    /// The hosts that were booted.
    let hosts: [Host]

    var folder: String { "\(harness.folder)/hosts-world" }
    var keyFile: String { "\(folder)/key" }
    var passwordFile: String { "\(folder)/password" }

    /// Runs `body` with new hosts, and always removes them afterwards. On failure, their journals are saved as artifacts.
    /// - Parameter minimal: A host that has only the packages of a minimal Debian.
    static func with(_ harness: Harness, hosts: [Host] = Host.containers, minimal: Host? = nil, _ body: (HostsMock) async throws -> Void)
        async throws
    {
        let mock = HostsMock(harness: harness, hosts: hosts)
        let start = ContinuousClock.now
        var failure: (any Error)?
        let ended = try await harness.run(
            script, ["up", mock.folder, "\(getpid())"],
            environment: [
                "SLIPWAY_TEST_HOSTS": hosts.map(\.rawValue).joined(separator: " "), "SLIPWAY_TEST_MINIMAL_HOST": minimal?.rawValue ?? "",
            ]
        ) { program in
            // Throwing from this closure would kill the script before it cleans up.
            do {
                _ = try await until("the hosts are up") { () throws -> Bool? in
                    try check(program.isRunning, "the mock hosts have exited:\n\(program.errors)")
                    return FileManager.default.fileExists(atPath: "\(mock.folder)/ready") ? true : nil
                }
                harness.say("\(text(seconds(since: start)))  \(hosts.count) hosts are up")
                try await body(mock)
            } catch {
                failure = error
                await mock.keepLogs(in: harness.artifacts)
            }
            program.send(SIGTERM)
        }
        if let failure { throw failure }
        try ended.expect(0)
    }

    /// Runs a program from PATH. Signals reach the program itself.
    func run(
        at place: Place, _ program: String, _ arguments: [String], input: [UInt8] = [], environment: [String: String] = [:],
        meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        try await harness.run(
            Self.script, [place.rawValue, folder, program] + arguments, input: input, environment: environment, meanwhile: meanwhile)
    }

    /// Runs a shell script on a host, as root and without SSH.
    @discardableResult
    func on(_ host: Host, _ script: String) async throws -> String {
        try await harness.run(Self.script, ["run", folder, host.rawValue, "sh", "-euc", script], limit: .seconds(120))
            .expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Causes the event and waits for it to complete. After a boot, the host is up.
    func cause(_ event: HostEvent, _ host: Host) async throws {
        let result = try await harness.run(Self.script, [event.rawValue, folder, host.rawValue]).expect(0)
        harness.say("\(text(result.seconds))  \(event.rawValue) \(host.rawValue)")
    }

    /// Boots `vm` from a new disk, with cloud-init and this user data.
    func launchGuest(userData: String) async throws {
        let result = try await harness.run(Self.script, ["launch", folder, Host.vm.rawValue], input: Array(userData.utf8)).expect(0)
        harness.say("\(text(result.seconds))  launch vm")
    }

    /// Reboots `vm` through logind, which lets kubelet delay the shutdown, and waits until it is up again.
    func rebootGuest() async throws {
        let bootID = "cat /proc/sys/kernel/random/boot_id"
        let before = try await on(.vm, bootID)
        // The connection may close before the command returns.
        _ = try? await on(.vm, "systemctl reboot")
        _ = try await until("vm has rebooted") { () async throws -> Bool? in
            let now = try? await on(.vm, "systemctl is-system-running --wait >/dev/null || true; \(bootID)")
            return now == nil || now == before ? nil : true
        }
    }

    /// Unpacks Debian packages on the host. The caller must do whatever their install scripts would.
    func unpack(_ packages: [String], on host: Host) async throws {
        try await harness.run(Self.script, ["unpack", folder, host.rawValue] + packages).expect(0)
    }

    /// Makes a Debian package available to the host's apt.
    func offer(_ package: String, to host: Host) async throws {
        try await harness.run(Self.script, ["offer", folder, host.rawValue, package]).expect(0)
    }

    /// Installs version 1 of a package, and offers version 2, which asks for a reboot as a kernel does.
    func offerKernelUpgrade(to host: Host) async throws {
        let script = """
            mkdir -p /srv/archive
            echo "deb [trusted=yes] file:/srv/archive ./" >/etc/apt/sources.list
            cd /srv/archive
            for version in 1 2; do
                mkdir -p /tmp/package/DEBIAN
                printf 'Package: test-kernel\\nVersion: %s\\nArchitecture: all\\nMaintainer: none\\nDescription: test\\n' $version >/tmp/package/DEBIAN/control
                printf '#!/bin/sh\\n[ -z "$2" ] || touch /run/reboot-required\\n' | install /dev/stdin /tmp/package/DEBIAN/postinst
                dpkg-deb --build /tmp/package kernel-$version.deb
            done
            dpkg --install kernel-1.deb
            dpkg-deb --field kernel-2.deb >>Packages
            printf 'Filename: ./kernel-2.deb\\nSize: %s\\nSHA256: %s\\n\\n' "$(stat -c %s kernel-2.deb)" "$(sha256sum <kernel-2.deb | cut -d ' ' -f 1)" >>Packages
            """
        try await on(host, script)
    }

    func fingerprint(_ host: Host) throws -> String { try read("fingerprints/\(host.rawValue)") }

    var jumpFingerprint: String { get throws { try read("fingerprints/jump") } }

    /// The number of logins to the jump host so far.
    var logins: Int { get throws { try read("jump.log").components(separatedBy: "Accepted publickey").count - 1 } }

    private func read(_ name: String) throws -> String {
        try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8).trimmingCharacters(in: .whitespacesAndNewlines)
    }

    func keepLogs(in target: String) async {
        let files = FileManager.default
        try? files.createDirectory(atPath: target, withIntermediateDirectories: true)
        for name in ["consoles", "jump.log"] { try? files.copyItem(atPath: "\(folder)/\(name)", toPath: "\(target)/\(name)") }
        let script = "journalctl --no-pager --output=short-precise; ip address; ip route; iptables-save -c; nft list ruleset inet"
        for host in hosts {
            guard let journal = try? await on(host, script) else { continue }
            try? Data(journal.utf8).write(to: URL(filePath: "\(target)/\(host.rawValue).journal"))
        }
        harness.say("journals and consoles of the hosts are in \(target)")
    }
}
