internal import ClusterModel
internal import Glibc
internal import Synchronization

/// The wish to have a socket of this machine carried to a port behind a gateway. It owns the socket until it is answered, once.
final class ChannelRequest: Sendable {
    let address: IPv4Address
    let port: UInt16
    private let socket: Int32
    private let wakeUp: WakeUp
    private let result = Mutex<Result<Void, any Error>?>(nil)
    private let beginning = Mutex<Deadline?>(nil)

    /// - Parameter wakeUp: is signalled with the answer.
    init(address: IPv4Address, port: UInt16, socket: Int32, wakeUp: WakeUp) {
        self.address = address
        self.port = port
        self.socket = socket
        self.wakeUp = wakeUp
    }

    var outcome: Result<Void, any Error>? { result.withLock { $0 } }
    var isWaiting: Bool { outcome == nil }
    /// When the gateway was asked; nil while the request waits for a login or for its turn.
    var begun: Deadline? { beginning.withLock { $0 } }

    func begin() { beginning.withLock { $0 = Deadline.now } }

    /// - Returns: the socket, now the caller's to close; nil when nobody waits any more.
    func grant() -> Int32? { answer(.success(())) ? socket : nil }

    /// Also how whoever asked gives up. Does nothing after an answer.
    func fail(_ error: any Error) {
        if answer(.failure(error)) { Glibc.close(socket) }
    }

    private func answer(_ outcome: Result<Void, any Error>) -> Bool {
        let isFirst: Bool = result.withLock { result in
            guard result == nil else { return false }
            result = outcome
            return true
        }
        if isFirst { wakeUp.signal() }
        return isFirst
    }
}
