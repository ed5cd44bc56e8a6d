import ClusterModel
import Glibc

extension MachineLogin {
    typealias Peer = (script: HostScript, machine: String)

    /// Runs two scripts, each with the other's output as its input.
    /// - Parameter onReport: receives the sender's standard error as it arrives.
    /// - Returns: both results, in the order in which the scripts ended.
    func connect(
        _ sender: Peer, to receiver: Peer, state: ClusterState, timeout: Duration, onReport: @escaping @Sendable (String) -> Void
    ) async throws -> [HostResult] {
        var sockets: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &sockets) == 0 else {
            throw SlipwayError(.failed, doing: "connecting two machines", cause: SystemErrorText.text(errno: errno))
        }
        defer { for socket in sockets { close(socket) } }
        return try await withThrowingTaskGroup(of: HostResult.self) { group in
            for (peer, socket) in [(sender, RelayedSocket(sockets[0], onErrorOutput: onReport)), (receiver, RelayedSocket(sockets[1]))] {
                group.addTask {
                    // This ends the other script's input.
                    defer { shutdown(socket.descriptor, Int32(SHUT_RDWR)) }
                    return try await hosts.relay(socket, to: peer.script, on: endpoint(peer.machine, state: state), timeout: timeout)
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }
}
