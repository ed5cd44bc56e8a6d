internal import ClusterModel
internal import Glibc
internal import Synchronization

/// A request to forward a local socket to a port behind a gateway. It owns the socket until it completes, which happens only once.
final class ChannelRequest: Sendable {
    let address: IPv4Address
    let port: UInt16
    private let socket: Int32
    private let wakeUp: WakeUp
    private let result = Mutex<Result<Void, any Error>?>(nil)
    private let beginning = Mutex<Deadline?>(nil)

    /// - Parameter wakeUp: Signalled when the request completes.
    init(address: IPv4Address, port: UInt16, socket: Int32, wakeUp: WakeUp) {
        self.address = address
        self.port = port
        self.socket = socket
        self.wakeUp = wakeUp
    }

    var outcome: Result<Void, any Error>? { result.withLock { $0 } }
    var isWaiting: Bool { outcome == nil }
    /// When the open was sent to the gateway. Nil while the request is queued or waits for a login.
    var begun: Deadline? { beginning.withLock { $0 } }

    func begin() { beginning.withLock { $0 = Deadline.now } }

    /// - Returns: The socket, which the caller must close, or nil if the request was abandoned.
    func grant() -> Int32? { answer(.success(())) ? socket : nil }

    /// Fails or abandons the request. Does nothing if it has already completed.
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
