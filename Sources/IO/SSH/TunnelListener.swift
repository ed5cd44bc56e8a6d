internal import ClusterModel
internal import Foundation
internal import Glibc
internal import Synchronization

/// Listens on a local loopback port and forwards its connections through a host's gateway to a loopback port on that host.
final class TunnelListener: Sendable {
    private struct State {
        var isStopping = false
        var isStopped = false
        var whenStopped: [CheckedContinuation<Void, Never>] = []
    }

    private static let loopback = IPv4Address(rawValue: 0x7F00_0001)

    let port: UInt16
    let remotePort: UInt16
    private let command: RemoteCommand
    private let jumps: JumpTransport
    private let options: SSHOptions
    private let descriptor: Int32
    private let wakeUp: WakeUp
    private let state = Mutex(State())

    var host: HostEndpoint { command.host }

    /// Starts listening immediately. The caller must call `start`, because the thread is what closes the port.
    init(to remotePort: UInt16, _ command: RemoteCommand, jumps: JumpTransport, options: SSHOptions) throws {
        let wakeUp = try WakeUp()
        let listening = try Self.listenOnLoopback(command)
        self.remotePort = remotePort
        self.command = command
        self.jumps = jumps
        self.options = options
        self.wakeUp = wakeUp
        descriptor = listening.descriptor
        port = listening.port
    }

    func start() { Thread.detachNewThread { self.main() } }

    func requestStop() {
        state.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    /// Closes the port and waits until it is closed. Forwarded connections last until their gateway stops.
    func stop() async {
        requestStop()
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let isStopped: Bool = state.withLock { state in
                if !state.isStopped { state.whenStopped.append(continuation) }
                return state.isStopped
            }
            if isStopped { continuation.resume() }
        }
    }

    private static func listenOnLoopback(_ command: RemoteCommand) throws -> (descriptor: Int32, port: UInt16) {
        let kind = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let descriptor = socket(AF_INET, Int32(kind), 0)
        guard descriptor >= 0 else { throw command.slipway(.failed, SystemErrorText.text(errno: errno)) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = loopback.rawValue.bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound: Bool = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { generic in
                guard Glibc.bind(descriptor, generic, size) == 0 else { return false }
                return getsockname(descriptor, generic, &size) == 0
            }
        }
        guard isBound, Glibc.listen(descriptor, 128) == 0 else {
            let reason = SystemErrorText.text(errno: errno)
            Glibc.close(descriptor)
            throw command.slipway(.failed, "cannot listen on a port of 127.0.0.1: \(reason)")
        }
        return (descriptor, UInt16(bigEndian: address.sin_port))
    }

    // MARK: On the thread

    private func main() {
        Thread.current.name = "slipway-listen"
        var pending: [(request: ChannelRequest, gateway: Gateway, deadline: Deadline)] = []
        while !state.withLock({ $0.isStopping }) {
            if let request = acceptOne() {
                let gateway = jumps.gateway(for: command, options: options)
                gateway.submit(request)
                pending.append((request: request, gateway: gateway, deadline: Deadline.now + options.connectBudget))
            }
            for entry in pending {
                if Deadline.now < entry.deadline { entry.gateway.addSessionIfNeeded() } else { entry.request.fail(DeadlinePassed()) }
            }
            pending.removeAll { !$0.request.isWaiting }
            var descriptors = [
                pollfd(fd: wakeUp.descriptor, events: Int16(POLLIN), revents: 0), pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0),
            ]
            _ = poll(&descriptors, 2, pending.isEmpty ? -1 : Gateway.tick.pollMilliseconds)
            wakeUp.clear()
        }
        Glibc.close(descriptor)
        for entry in pending { entry.request.fail(WorkerStopped()) }
        let waiting: [CheckedContinuation<Void, Never>] = state.withLock { state in
            state.isStopped = true
            defer { state.whenStopped = [] }
            return state.whenStopped
        }
        for continuation in waiting { continuation.resume() }
    }

    private func acceptOne() -> ChannelRequest? {
        let accepted = Glibc.accept(descriptor, nil, nil)
        guard accepted >= 0 else {
            // Without free descriptors the connection stays in the backlog, and the poll(2) loop would spin.
            if errno == EMFILE || errno == ENFILE { _ = poll(nil, 0, Gateway.tick.pollMilliseconds) }
            return nil
        }
        _ = fcntl(accepted, F_SETFD, FD_CLOEXEC)
        _ = fcntl(accepted, F_SETFL, O_NONBLOCK)
        var one: Int32 = 1
        _ = setsockopt(accepted, Int32(IPPROTO_TCP), TCP_NODELAY, &one, socklen_t(MemoryLayout<Int32>.size))
        return ChannelRequest(address: Self.loopback, port: remotePort, socket: accepted, wakeUp: wakeUp)
    }
}
