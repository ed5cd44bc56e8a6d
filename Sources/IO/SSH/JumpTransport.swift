internal import ClusterModel
internal import Glibc
internal import Synchronization

/// Connects to hosts directly or through jump hosts. Each jump host gets the usual login and host key check, and forwards the next hop's
/// own encrypted connection.
final class JumpTransport: SSHTransport {
    private struct RequestCompleted: Error {}

    private let gateways = Mutex<[Gateway]>([])
    /// The user-provided hosts that have accepted a connection.
    private let reachedHosts = Mutex<Set<HostWorker.Key>>([])

    func connect(to host: HostEndpoint, options: SSHOptions, waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        let key = HostWorker.Key(host)
        let wasReached: Bool = reachedHosts.withLock { $0.contains(key) }
        var tried: Deadline?
        // A proxy's failure may be its own, such as a jump host that drops logins beyond `MaxStartups`, so it gets all attempts.
        guard let personal = host.personal, personal.proxy == nil, !wasReached else {
            return try reach(host, options, waiter, until: deadline, hostTimeout: nil, tried: &tried)
        }
        do {
            let descriptor = try reach(host, options, waiter, until: deadline, hostTimeout: options.connectTimeout, tried: &tried)
            reachedHosts.withLock { _ = $0.insert(key) }
            return descriptor
        } catch {
            guard let since = tried else { throw error }
            if let failure = error as? TransportFailure { throw HostNotResponding(reason: failure.reason, since: since) }
            if error is DeadlinePassed { throw HostNotResponding(reason: HostNotResponding.silence, since: since) }
            throw error
        }
    }

    /// - Parameters:
    ///   - hostTimeout: How long a jump host may try to reach the host, or nil to try until the deadline.
    ///   - tried: Set to the time of the attempt on the host itself, if one was made.
    private func reach(
        _ host: HostEndpoint, _ options: SSHOptions, _ waiter: Waiter, until deadline: Deadline, hostTimeout: Duration?,
        tried: inout Deadline?
    ) throws -> Int32 {
        guard var jumpHost = host.via.last else {
            tried = Deadline.now
            if let proxy = host.personal?.proxy {
                return try ProxyTransport.connect(to: host, through: proxy, waiter: waiter, until: deadline)
            }
            return try TCPTransport().connect(to: host, options: options, waiter: waiter, until: deadline)
        }
        jumpHost.via = Array(host.via.dropLast())
        let name = jumpHost.personal == nil ? jumpHost.machine : "the jump host \(jumpHost.machine)"
        let command = RemoteCommand(
            doing: "connecting through \(name) to \(host.machine)", script: "", input: .bytes([]), host: jumpHost,
            timeout: deadline - .now, isForJumpHost: true)
        try command.check()
        do {
            return try openChannel(to: host.address, port: host.port, command, options, waiter, until: deadline, hostTimeout, tried: &tried)
        } catch let failure as ConnectionFailure {
            throw TransportFailure(reason: "\(jumpHost.machine) cannot connect to \(host.address) port \(host.port): \(failure.reason)")
        }
    }

    /// Returns a socket that the command's host forwards to an address.
    /// - Throws: `ConnectionFailure` if the host doesn't open the channel, or any error of its login.
    func openChannel(
        to address: IPv4Address, port: UInt16, _ command: RemoteCommand, _ options: SSHOptions, _ waiter: Waiter, until deadline: Deadline,
        _ hostTimeout: Duration?, tried: inout Deadline?
    ) throws -> Int32 {
        try waiter.check()
        var ends: [Int32] = [-1, -1]
        let kind = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        guard socketpair(AF_UNIX, Int32(kind), 0, &ends) == 0 else { throw TransportFailure(reason: SystemErrorText.text(errno: errno)) }
        let request = ChannelRequest(address: address, port: port, socket: ends[1], wakeUp: waiter.wakeUp)
        do {
            try awaitChannel(
                gateway(for: command, options: options), for: request, command, waiter, until: deadline, hostTimeout: hostTimeout)
            return ends[0]
        } catch {
            tried = request.begun
            request.fail(error)
            Glibc.close(ends[0])
            guard var shared = error as? SlipwayError, shared.address == command.address else { throw error }
            // The shared login may have been started for another host.
            shared.doing = command.doing
            throw shared
        }
    }

    /// Returns the gateway for the command's host, creating it if needed.
    func gateway(for command: RemoteCommand, options: SSHOptions) -> Gateway {
        gateways.withLock { gateways in
            if let known = gateways.first(where: { $0.command.host.sharesConnection(with: command.host) }) { return known }
            let gateway = Gateway(command, connector: SSHConnector(options: options, transport: self))
            gateways.append(gateway)
            return gateway
        }
    }

    /// Removes and returns the gateways, which the caller must stop. Later connections create new ones.
    func takeGateways() -> [Gateway] {
        gateways.withLock { gateways in
            defer { gateways = [] }
            return gateways
        }
    }

    private func awaitChannel(
        _ gateway: Gateway, for request: ChannelRequest, _ command: RemoteCommand, _ waiter: Waiter, until deadline: Deadline,
        hostTimeout: Duration?
    ) throws {
        let untilAnswered = Waiter(
            wakeUp: waiter.wakeUp,
            check: {
                try waiter.check()
                if !request.isWaiting { throw RequestCompleted() }
            })
        gateway.submit(request)
        while true {
            if let outcome = request.outcome { return try outcome.get() }
            if let hostTimeout, let begun = request.begun, Deadline.now >= begun + hostTimeout { throw DeadlinePassed() }
            guard Deadline.now < deadline else {
                guard let login = gateway.unfinishedLogin else { throw DeadlinePassed() }
                throw command.unreachable(login.reason, attempts: login.attempts, within: command.timeout)
            }
            do { try untilAnswered.sleep(until: min(deadline, .now + Gateway.tick)) } catch is RequestCompleted { continue }
            gateway.addSessionIfNeeded()
        }
    }
}
