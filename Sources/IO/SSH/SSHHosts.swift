public import ClusterModel
internal import Synchronization

/// Runs commands and uploads files on machines over SSH.
///
/// Each host has one connection, which is opened on first use, reused, and served by a dedicated thread. Calls to the same host run in FIFO
/// order, and calls to different hosts run concurrently. A call's timeout starts when it leaves the queue. No call blocks a thread of
/// Swift's cooperative pool. Hosts behind the same jump host share one login to it.
///
/// Calls throw a `SlipwayError` that names the host, or `CancellationError` if the task is cancelled.
/// - Transient errors: the host is unreachable within the connect budget (`.unreachable`), or the connection broke after the script started
///   (`.failed`). In that case the result is unknown, so repeat only idempotent scripts.
/// - Permanent errors: a host key mismatch (`.refused`), a failed login or key exchange, a timeout, or too much output.
///
/// Scripts run in `/bin/sh` with the `C.UTF-8` locale and without `set -e`. If a call is cancelled, times out or writes too much, its
/// process group on the host is terminated. If this process dies, the script is terminated shortly after the call's timeout at the latest.
public final class SSHHosts: HostAccess {
    private let options: SSHOptions
    private let transport: any SSHTransport
    private let jumps: JumpTransport
    private let listeners = Mutex<[TunnelListener]>([])
    private let workers = Mutex<[HostWorker.Key: HostWorker]>([:])
    private let compressedFiles: CompressedFiles
    private let hostsWithoutDecompression = Mutex<Set<HostWorker.Key>>([])

    /// - Parameter cacheFolder: The folder that keeps compressed binaries between runs, or nil to compress them in each run.
    public convenience init(options: SSHOptions = SSHOptions(), cacheFolder: String? = nil) {
        self.init(options: options, transport: nil, cacheFolder: cacheFolder)
    }

    /// - Parameter transport: The transport to use, or nil for TCP through any configured jump hosts.
    init(options: SSHOptions, transport: (any SSHTransport)?, cacheFolder: String? = nil) {
        let jumps = JumpTransport()
        self.options = options
        self.jumps = jumps
        compressedFiles = CompressedFiles(cacheFolder: cacheFolder)
        if let transport { self.transport = transport } else { self.transport = jumps }
    }

    deinit {
        for listener in takeListeners() { listener.requestStop() }
        for worker in takeWorkers() { worker.requestStop() }
        for gateway in jumps.takeGateways() { gateway.requestStop() }
    }

    public func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        let command = RemoteCommand(
            doing: "running a script on \(host.address)", script: script.text, input: .bytes(input), host: host, timeout: timeout)
        return try await perform(command)
    }

    public func upload(
        _ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration
    ) async throws {
        let upload = try FileUpload(content, to: path, mode: mode, on: host)
        if !hostsWithoutDecompression.withLock({ $0.contains(HostWorker.Key(host)) }), let file = await compressedFiles.file(for: content) {
            defer { withExtendedLifetime(file) {} }
            let compressed = try FileUpload(content, compressed: file, to: path, mode: mode, on: host)
            let result = try await perform(compressed.command(timeout: timeout))
            guard FileUpload.needsOriginal(after: result) else { return try compressed.check(result) }
            if await !file.discardIfDamaged() { hostsWithoutDecompression.withLock { _ = $0.insert(HostWorker.Key(host)) } }
        }
        let result = try await perform(upload.command(timeout: timeout))
        try upload.check(result)
    }

    public func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult {
        try await perform(
            RemoteCommand(
                doing: "relaying a socket to \(host.address)", script: script.text, input: .socket(socket), host: host, timeout: timeout))
    }

    public func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16? {
        guard host.needsTunnel else { return nil }
        let command = RemoteCommand(
            doing: "opening a tunnel to port \(port)", script: "", input: .bytes([]), host: host, timeout: options.connectBudget)
        try command.check()
        return try listeners.withLock { listeners in
            if let known = listeners.first(where: { $0.remotePort == port && $0.host.sharesConnection(with: host) }) { return known.port }
            let listener = try TunnelListener(to: port, command, jumps: jumps, options: options)
            listener.start()
            listeners.append(listener)
            return listener.port
        }
    }

    public func checkRoute(to port: UInt16, on host: HostEndpoint, isListening: Bool) async throws {
        try await RouteCheck(port: port, host: host, isListening: isListening, jumps: jumps, options: options).run()
    }

    public func close() async {
        compressedFiles.removeAll()
        let workers = takeWorkers()
        for worker in workers { worker.requestStop() }
        for listener in takeListeners() { await listener.stop() }
        for worker in workers { await worker.stop() }
        // Stop the gateways last, because the workers need them to terminate their scripts.
        let gateways = jumps.takeGateways()
        for gateway in gateways { gateway.requestStop() }
        for gateway in gateways { await gateway.stop() }
    }

    private func perform(_ command: RemoteCommand) async throws -> HostResult {
        try command.check()
        let worker = try claimWorker(for: command.host)
        defer { worker.release() }
        return try await worker.perform(command)
    }

    private func claimWorker(for host: HostEndpoint) throws -> HostWorker {
        let key = HostWorker.Key(host)
        return try workers.withLock { workers in
            if let worker = workers[key] {
                worker.claim()
                return worker
            }
            // Drop idle workers, so that those of deleted hosts don't accumulate.
            workers = workers.filter { !$0.value.isIdle }
            let worker = try HostWorker(options: options, transport: transport)
            worker.claim()
            workers[key] = worker
            return worker
        }
    }

    private func takeListeners() -> [TunnelListener] {
        listeners.withLock { listeners in
            defer { listeners = [] }
            return listeners
        }
    }

    private func takeWorkers() -> [HostWorker] {
        workers.withLock { workers in
            defer { workers = [:] }
            return Array(workers.values)
        }
    }
}
