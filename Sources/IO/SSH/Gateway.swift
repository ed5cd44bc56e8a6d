internal import ClusterModel
internal import Foundation
internal import Synchronization

/// A host that forwards connections. Holds the queue of channel requests and the sessions that serve it, each on its own thread.
///
/// One session normally serves all requests, because sshd drops logins beyond `MaxStartups`. But libssh2 opens one channel at a time and
/// can't cancel an open, so while one hangs on an unresponsive host, an extra session takes the queued requests.
final class Gateway: Sendable {
    /// The interval at which callers that wait for a channel call `addSessionIfNeeded`.
    static let tick: Duration = .milliseconds(200)
    /// The time after which an open is considered hung.
    static let hangTimeout: Duration = .seconds(1)

    private enum Phase: Equatable {
        case loggingIn
        case free
        case opening(since: Deadline)
        /// The session keeps forwarding its channels but accepts no new requests.
        case retired

        var isAvailableSoon: Bool {
            switch self {
            case .free: true
            case .opening(let since): Deadline.now < since + Gateway.hangTimeout
            case .loggingIn, .retired: false
            }
        }
    }

    private struct Member {
        let wakeUp: WakeUp
        var phase = Phase.loggingIn
    }

    private struct State {
        var queue: [ChannelRequest] = []
        /// The sessions, keyed by their `wakeUp`.
        var sessions: [ObjectIdentifier: Member] = [:]
        var lastFailure: (reason: String, attempts: Int)?
        var isStopping = false
        var whenStopped: [CheckedContinuation<Void, Never>] = []

        var isAvailableSoon: Bool { sessions.values.contains { $0.phase.isAvailableSoon } }
        var logins: Int { sessions.values.filter { $0.phase == .loggingIn }.count }
    }

    /// Thrown when every request that waited for a login has been abandoned.
    private struct LoginAbandoned: Error {}

    /// The command that identifies the host, also in errors.
    let command: RemoteCommand
    private let connector: SSHConnector
    private let state = Mutex(State())

    init(_ command: RemoteCommand, connector: SSHConnector) {
        var command = command
        // Login failures are reported only to callers that connect through this host.
        command.isForJumpHost = true
        self.command = command
        self.connector = connector
    }

    func submit(_ request: ChannelRequest) {
        let isAccepted: Bool = state.withLock { state in
            guard !state.isStopping else { return false }
            state.queue.append(request)
            for member in state.sessions.values { member.wakeUp.signal() }
            return true
        }
        if isAccepted { addSessionIfNeeded() } else { request.fail(WorkerStopped()) }
    }

    /// Starts a login if requests are waiting and no session will take them soon.
    func addSessionIfNeeded() {
        do {
            let added: WakeUp? = try state.withLock { state in
                state.queue.removeAll { !$0.isWaiting }
                // Allow two concurrent logins only after one has succeeded. The queue may hold more unresponsive hosts.
                let limit = state.sessions.count > state.logins ? 2 : 1
                guard !state.isStopping, !state.isAvailableSoon, state.logins < min(limit, state.queue.count) else { return nil }
                let wakeUp = try WakeUp()
                state.sessions[ObjectIdentifier(wakeUp)] = Member(wakeUp: wakeUp)
                state.lastFailure = nil
                return wakeUp
            }
            if let added { Thread.detachNewThread { self.main(added) } }
        } catch {
            failQueue(error)
        }
    }

    /// The reason why no session is logged in yet, or nil if one is.
    var unfinishedLogin: (reason: String, attempts: Int)? {
        let silence = command.host.via.isEmpty ? "no response in time" : "no response in time from it or from a jump host before it"
        return state.withLock { state -> (reason: String, attempts: Int)? in
            guard state.sessions.count == state.logins else { return nil }
            return state.lastFailure ?? (reason: silence, attempts: 1)
        }
    }

    /// Starts closing all sessions and their channels, without waiting.
    func requestStop() {
        state.withLock { state in
            state.isStopping = true
            for member in state.sessions.values { member.wakeUp.signal() }
        }
        failQueue(WorkerStopped())
    }

    /// Closes all sessions and their channels, and waits until they are closed.
    func stop() async {
        requestStop()
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let isStopped: Bool = state.withLock { state in
                if !state.sessions.isEmpty { state.whenStopped.append(continuation) }
                return state.sessions.isEmpty
            }
            if isStopped { continuation.resume() }
        }
    }

    private func failQueue(_ error: any Error) {
        let queue: [ChannelRequest] = state.withLock { state in
            defer { state.queue = [] }
            return state.queue
        }
        for request in queue { request.fail(error) }
    }

    // MARK: On a session's thread

    /// Returns the next request for a session that has no pending open.
    func nextRequest(for wakeUp: WakeUp) -> ChannelRequest? {
        state.withLock { state -> ChannelRequest? in
            state.queue.removeAll { !$0.isWaiting }
            let phase: Phase = state.queue.isEmpty ? .free : .opening(since: .now)
            state.sessions[ObjectIdentifier(wakeUp)]?.phase = phase
            return state.queue.isEmpty ? nil : state.queue.removeFirst()
        }
    }

    func retire(_ wakeUp: WakeUp) {
        state.withLock { state in state.sessions[ObjectIdentifier(wakeUp)] = Member(wakeUp: wakeUp, phase: .retired) }
    }

    private func main(_ wakeUp: WakeUp) {
        Thread.current.name = "slipway-tunnel"
        let waiter = Waiter(wakeUp: wakeUp, check: { if self.state.withLock({ $0.isStopping }) { throw WorkerStopped() } })
        do {
            let session = try logIn(waiter)
            ChannelCarrier(session, gateway: self, waiter: waiter, options: connector.options).run()
        } catch is LoginAbandoned {
            // Requests that arrived since then trigger a new login.
        } catch {
            if !state.withLock({ $0.isAvailableSoon }) { failQueue(error) }
        }
        let waiting: [CheckedContinuation<Void, Never>] = state.withLock { state in
            state.sessions[ObjectIdentifier(wakeUp)] = nil
            guard state.sessions.isEmpty else { return [] }
            defer { state.whenStopped = [] }
            return state.whenStopped
        }
        for continuation in waiting { continuation.resume() }
    }

    /// Logs in with a separate time budget, because the caller that triggered the login may have less time than later ones.
    private func logIn(_ waiter: Waiter) throws -> SSHSession {
        var attempts = ConnectAttempts(command: command, start: .now, deadline: .now + connector.options.connectBudget)
        attempts.onFailure = { reason, count in
            self.state.withLock { state in state.lastFailure = (reason: reason, attempts: count) }
        }
        let whileWanted = Waiter(
            wakeUp: waiter.wakeUp,
            check: {
                try waiter.check()
                let isWanted: Bool = self.state.withLock { state in state.queue.contains { $0.isWaiting } }
                if !isWanted { throw LoginAbandoned() }
            })
        return try connector.connect(&attempts, whileWanted)
    }
}
