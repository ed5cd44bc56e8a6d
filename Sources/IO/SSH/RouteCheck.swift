internal import ClusterModel
internal import Foundation
internal import Glibc
internal import Synchronization

/// Opens one connection to a port on a host, directly or through the host's SSH connection, and closes it again.
final class RouteCheck: Sendable {
    private let port: UInt16
    private let command: RemoteCommand
    private let isListening: Bool
    private let jumps: JumpTransport
    private let options: SSHOptions
    private let isCancelled = Atomic(false)

    init(port: UInt16, host: HostEndpoint, isListening: Bool, jumps: JumpTransport, options: SSHOptions) {
        self.port = port
        self.isListening = isListening
        self.jumps = jumps
        self.options = options
        command = RemoteCommand(
            doing: "connecting to port \(port)", script: "", input: .bytes([]), host: host, timeout: options.connectBudget)
    }

    func run() async throws {
        let wakeUp = try WakeUp()
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                Thread.detachNewThread {
                    let waiter = Waiter(
                        wakeUp: wakeUp, check: { if self.isCancelled.load(ordering: .relaxed) { throw CancellationError() } })
                    continuation.resume(with: Result { try self.connect(waiter) }.mapError(self.command.failure))
                }
            }
        } onCancel: {
            isCancelled.store(true, ordering: .relaxed)
            wakeUp.signal()
        }
    }

    private func connect(_ waiter: Waiter) throws {
        var target = command.host
        target.port = port
        var tried: Deadline?
        do {
            let descriptor =
                if target.needsTunnel {
                    try jumps.openChannel(
                        to: IPv4Address(rawValue: 0x7F00_0001), port: port, command, options, waiter, until: .now + options.connectBudget,
                        nil, tried: &tried)
                } else {
                    try TCPTransport().connect(to: target, options: options, waiter: waiter, until: .now + options.connectTimeout)
                }
            Glibc.close(descriptor)
        } catch let failure as ConnectionFailure where failure.reason.contains("administratively prohibited") {
            throw command.slipway(
                .refused, "its sshd doesn't forward connections to 127.0.0.1:\(port), which Slipway needs behind a jump host",
                hint: "allow it for \(target.user) in sshd_config with `AllowTcpForwarding local`; also check PermitOpen, "
                    + "DisableForwarding, and `restrict` in authorized_keys")
        } catch let failure as ConnectionFailure {
            if isListening { throw unreachable(failure.reason) }
        } catch let failure as TransportFailure {
            if isListening || failure.reason != SystemErrorText.text(errno: ECONNREFUSED) { throw unreachable(failure.reason) }
        } catch is DeadlinePassed {
            throw unreachable(HostNotResponding.silence)
        }
    }

    private func unreachable(_ reason: String) -> SlipwayError {
        command.slipway(
            .unreachable, "TCP port \(port) can't be reached from this machine: \(reason)",
            hint: "open it to this machine in every firewall on the way, or log in through a jump host")
    }
}
