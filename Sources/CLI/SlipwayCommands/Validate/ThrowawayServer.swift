import Assets
import Bootstrap
import ClusterModel
import Foundation
import HostFiles
import KubernetesAPI
import Operations
import PKI
import Subprocess
import SystemPackage

/// Runs etcd and an API server on this computer, just long enough to list the objects of a snapshot.
///
/// A script in its own session owns the servers and their files. It removes them when its input socket closes, so a killed Slipway leaves
/// nothing behind.
struct ThrowawayServer: Sendable {
    /// An asset source to use instead of the one in the backup's spec.
    let assets: String?
    let environment: [String: String]
    let say: @Sendable (String) -> Void

    private static let doing = "starting a throwaway API server"
    private static let timeout = Duration.seconds(600)

    /// - Throws: `.no` if the snapshot doesn't start, or `.failed` if this computer can't run the servers.
    func objects(in snapshot: ValidateBackup.Snapshot) async throws -> ObjectInventory {
        var variables = try await programs(for: snapshot)
        let now = Date()
        let port = try Self.freePort()
        let throwaway = try ClusterSecrets.generate(clusterName: "drill", now: now)
        let request = CertificateRequest(
            name: "apiserver", authority: .kubernetes, commonName: "drill", addresses: [IPv4Address(rawValue: INADDR_LOOPBACK)],
            usages: [.server])
        let issued = try throwaway.issue(request, now: now)
        let archive = try DrillServer.archive(
            encryptionKeys: snapshot.encryptionKeys, certificate: issued.certificatePEM, key: issued.key, throwaway: throwaway.bytes(of:))
        let client = try KubernetesClient(
            endpoint: throwaway.adminEndpoint(url: "https://127.0.0.1:\(port)", now: now), limits: .init(call: .seconds(60)))
        // The servers inherit nothing else, so they get no cloud credentials, proxies or settings for etcd.
        variables["PATH"] = (environment["PATH"].map { "\($0):" } ?? "") + "/usr/bin:/bin"
        variables["TMPDIR"] = environment["TMPDIR"]
        variables["SCRIPT"] = DrillServer.script
        variables["ARCHIVE_SIZE"] = "\(archive.reveal().count)"
        variables["SNAPSHOT_SIZE"] = "\(snapshot.file.size)"

        let script = try Script(DrillServer.flags(for: snapshot.spec, version: snapshot.version, port: port), variables: variables)
        let result: Result<ObjectInventory, any Error>
        do {
            let inventory = try await RunContext.waiting {
                try await script.send(archive, then: snapshot.file)
                try await Self.waitForStart(of: client, script)
                return try await client.inventory()
            }
            result = .success(inventory)
        } catch {
            result = .failure(error)
        }
        let hasExited = script.hasExited
        await client.close()
        let (status, log) = try await script.stop()
        if case .failure = result, hasExited { throw Self.failure(status: status, log: log, snapshot.version) }
        return try result.get()
    }

    /// Returns the script's variables for the programs of the snapshot's release.
    private func programs(for snapshot: ValidateBackup.Snapshot) async throws -> [String: String] {
        let lines = DownloadLog(say: say)
        let source = try AssetSources.resolve(assets ?? snapshot.spec.assets.source, progress: { lines.show($0) })
        do {
            let found = try await RunContext.waiting { () async throws -> [String: String] in
                var spec = snapshot.spec
                if let assets {
                    spec.assets.source = assets
                    spec.assets.record(try await source.versions(for: snapshot.version), for: snapshot.version)
                }
                // A legacy release uses the distribution's etcd here too.
                var found = ["ETCD": "etcd", "ETCDUTL": "etcdctl", "ETCDCTL_API": "3"]
                var binaries = ["APISERVER": NodeBinary(.apiserver, snapshot.version)]
                if let etcd = try spec.companions(for: snapshot.version)?.etcd {
                    binaries["ETCD"] = NodeBinary(.etcd, "\(etcd)", "etcd")
                    binaries["ETCDUTL"] = NodeBinary(.etcd, "\(etcd)", "etcdutl")
                }
                for (name, binary) in binaries { found[name] = URL(fileURLWithPath: try await source.binary(binary).path).path }
                return found
            }
            await source.close()
            return found
        } catch {
            await source.close()
            guard var error = error as? SlipwayError, error.code == .unreachable else { throw error }
            error.hint = (error.hint.map { "\($0); " } ?? "") + "to use another source, add --assets SOURCE"
            throw error
        }
    }

    /// Waits until the server can list objects. Its caches never fill if an object is unreadable, and only a list tells which one.
    private static func waitForStart(of client: KubernetesClient, _ script: Script) async throws {
        let deadline = ContinuousClock.now + timeout
        while true {
            let health = await client.health()
            let lacksOnlyCaches = health.status == .notReady && health.details.map { $0.prefix { $0 != " " } } == ["informer-sync"]
            if health.status == .ready || lacksOnlyCaches { return }
            guard !script.hasExited, ContinuousClock.now < deadline else {
                throw SlipwayError(.no, doing: doing, cause: "its API server was not ready within \(timeout)", log: health.details)
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Tells a bad backup from a problem of this computer.
    static func failure(status: Int32?, log: String, _ version: KubernetesVersion) -> SlipwayError {
        let lines = log.split(whereSeparator: \.isNewline).suffix(8).map { TerminalText.clean($0) }
        func local(_ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.failed, doing: doing, cause: cause, hint: hint, log: lines)
        }
        if log.lowercased().contains("no space left") {
            return local("the snapshot doesn't fit", "use a computer with more memory, and set $TMPDIR to a folder with enough free space")
        }
        if log.contains("address already in use") { return local("another program took its port", "run the same command again") }
        if status == 3 { return SlipwayError(.no, doing: doing, cause: "its etcd snapshot is truncated or damaged", log: lines) }
        if status == 4 { return SlipwayError(.no, doing: doing, cause: "etcd or the API server exited on its data", log: lines) }
        let needed = version.usesSystemPackages ? "etcd and etcdctl 3.4, gzip, tar and util-linux" : "gzip, tar and util-linux"
        return local("this computer could not run it", "check that \(needed) are installed, and that $TMPDIR is writable")
    }

    private static func freePort() throws -> Int {
        let number = try SystemError.check("a socket") { socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0) }
        defer { close(number) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        try SystemError.check("127.0.0.1") {
            withUnsafeMutablePointer(to: &address) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(number, $0, size) < 0 ? -1 : getsockname(number, $0, &size) }
            }
        }
        return Int(UInt16(bigEndian: address.sin_port))
    }
}

/// The running `DrillServer.script`.
private struct Script: Sendable {
    private let input: Descriptor
    /// This task is unstructured, because cancelling it would kill the script before it has cleaned up.
    private let task: Task<(status: Int32?, log: String), any Error>

    init(_ arguments: [String], variables: [String: String]) throws {
        var ends: [Int32] = [0, 0]
        try SystemError.check("a socket") { socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) }
        input = Descriptor(taking: ends[0], "the drill's input")
        let theirs = Descriptor(taking: ends[1], "the drill's input")
        task = Task {
            defer { shutdown(theirs.number, Int32(SHUT_RDWR)) }
            var options = PlatformOptions()
            // Signals for Slipway's terminal or process group must not reach the script.
            options.createSession = true
            let custom = Dictionary(uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })
            let result = try await Subprocess.run(
                .path("/bin/sh"), arguments: Arguments(["-c", #"eval "$SCRIPT""#, "drill"] + arguments), environment: .custom(custom),
                platformOptions: options, input: .fileDescriptor(FileDescriptor(rawValue: theirs.number), closeAfterSpawningProcess: false),
                output: .discarded, error: .string(limit: 1 << 20))
            guard case .exited(let status) = result.terminationStatus else { return (nil, result.standardError) }
            return (status, result.standardError)
        }
    }

    /// The script never writes to the socket, so it becomes readable only when the task shuts it down.
    var hasExited: Bool {
        var wanted = pollfd(fd: input.number, events: Int16(POLLIN), revents: 0)
        return poll(&wanted, 1, 0) > 0
    }

    func send(_ archive: Secret, then snapshot: AssetFile) async throws {
        let file = try Descriptor(reading: snapshot.path)
        try await BlockingWork.run { try input.write(archive.reveal()) }
        for offset in stride(from: 0, to: snapshot.size, by: 8 << 20) {
            try Task.checkCancellation()
            try await BlockingWork.run { try input.write(file.read(upTo: min(8 << 20, snapshot.size - offset))) }
        }
    }

    /// Returns once the servers and their files are gone.
    func stop() async throws -> (status: Int32?, log: String) {
        shutdown(input.number, Int32(SHUT_WR))
        return try await task.value
    }
}
