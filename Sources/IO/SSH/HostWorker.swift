internal import ClusterModel
internal import Foundation
internal import Synchronization

/// The thread that owns one host's connection, and its queue of calls. The thread runs while there is a connection or work to do.
final class HostWorker: Sendable {
    /// The fields that must match for calls to share a connection.
    struct Key: Hashable {
        let address: IPv4Address
        let port: UInt16
        let user: String
        let fingerprints: [String]
        let via: [Key]

        init(_ host: HostEndpoint) {
            address = host.address
            port = host.port
            user = host.user
            fingerprints = host.acceptedFingerprints
            via = host.via.map(Key.init)
        }
    }

    private struct State {
        var queue: [HostJob] = []
        var isThreadRunning = false
        var isStopping = false
        /// The number of callers that have queued a job or are about to.
        var claims = 0
        var whenStopped: [CheckedContinuation<Void, Never>] = []
    }

    private enum Next {
        case job(HostJob)
        case idle
        case stop
    }

    private let options: SSHOptions
    private let connector: SSHConnector
    private let wakeUp: WakeUp
    private let state = Mutex(State())

    init(options: SSHOptions, transport: any SSHTransport) throws {
        self.options = options
        connector = SSHConnector(options: options, transport: transport)
        wakeUp = try WakeUp()
    }

    func perform(_ command: RemoteCommand) async throws -> HostResult {
        let job = HostJob(command)
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                if job.submit(continuation) { enqueue(job) }
            }
        } onCancel: {
            job.cancel()
            wakeUp.signal()
        }
    }

    func claim() { state.withLock { $0.claims += 1 } }
    func release() { state.withLock { $0.claims -= 1 } }

    /// Whether the worker has no connection and no caller is about to use it.
    var isIdle: Bool { state.withLock { $0.claims == 0 && !$0.isThreadRunning } }

    /// Asks the thread to stop the running job, close the connection and exit. Doesn't wait.
    func requestStop() {
        state.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    /// Calls `requestStop` and waits for the thread to exit.
    func stop() async {
        requestStop()
        await withCheckedContinuation { continuation in
            let isStopped = state.withLock { state in
                if state.isThreadRunning { state.whenStopped.append(continuation) }
                return !state.isThreadRunning
            }
            if isStopped { continuation.resume() }
        }
    }

    private func enqueue(_ job: HostJob) {
        let (isAccepted, needsThread) = state.withLock { state in
            guard !state.isStopping else { return (false, false) }
            state.queue.append(job)
            defer { state.isThreadRunning = true }
            return (true, !state.isThreadRunning)
        }
        guard isAccepted else { return job.answer(.failure(job.command.failure(WorkerStopped()))) }
        if needsThread {
            Thread.detachNewThread { self.main() }
        } else {
            wakeUp.signal()
        }
    }

    // MARK: On the thread

    private func main() {
        Thread.current.name = "slipway-ssh"
        var session: SSHSession?
        var idleSince = Deadline.now
        loop: while true {
            switch next(hasSession: session != nil) {
            case .job(let job):
                perform(job, &session)
                idleSince = .now
            case .idle:
                if let open = session, !rest(open, since: idleSince) {
                    open.close()
                    session = nil
                }
            case .stop:
                break loop
            }
        }
        session?.close()
        let (left, waiting) = state.withLock { state in
            defer {
                state.queue = []
                state.whenStopped = []
                state.isThreadRunning = false
            }
            return (state.queue, state.whenStopped)
        }
        for job in left { job.answer(.failure(job.command.failure(WorkerStopped()))) }
        for continuation in waiting { continuation.resume() }
    }

    /// Returns the thread's next action. With no connection and no work, the thread marks itself stopped under the lock that `enqueue`
    /// takes, so no job is stranded.
    private func next(hasSession: Bool) -> Next {
        state.withLock { state in
            if state.isStopping { return .stop }
            if !state.queue.isEmpty { return .job(state.queue.removeFirst()) }
            if hasSession { return .idle }
            state.isThreadRunning = false
            return .stop
        }
    }

    /// Waits for work while keeping the connection alive. Returns false if the connection should be closed.
    private func rest(_ session: SSHSession, since idleSince: Deadline) -> Bool {
        let end = idleSince + options.idleLimit
        do {
            let next = try session.keepAlive()
            let waiter = Waiter(wakeUp: wakeUp, check: { if self.needsAttention { throw WorkerStopped() } })
            try waiter.wait(for: session.descriptor, SSHSession.hangUp, until: min(next, end))
            return false
        } catch is DeadlinePassed {
            return Deadline.now < end
        } catch is WorkerStopped {
            return true
        } catch {
            return false
        }
    }

    private var needsAttention: Bool { state.withLock { $0.isStopping || !$0.queue.isEmpty } }

    private func perform(_ job: HostJob, _ session: inout SSHSession?) {
        guard job.begin() else { return }
        let waiter = Waiter(
            wakeUp: wakeUp,
            check: {
                if job.isCancelled { throw CancellationError() }
                if self.state.withLock({ $0.isStopping }) { throw WorkerStopped() }
            })
        do {
            let (result, running) = try execute(job.command, waiter, &session)
            job.answer(.success(result))
            // The caller need not wait for the channel to close.
            do {
                try session?.finish(running, waiter: Waiter(wakeUp: wakeUp, check: {}), until: .now + .seconds(5))
            } catch {
                session?.close()
                session = nil
            }
        } catch {
            job.answer(.failure(job.command.failure(error)))
        }
    }

    /// Connects if needed and runs the command. Retries on a new connection if the old one proves dead before the script starts.
    private func execute(
        _ command: RemoteCommand, _ waiter: Waiter, _ session: inout SSHSession?
    ) throws -> (HostResult, SSHSession.RunningCommand) {
        let start = Deadline.now
        let deadline = start + command.timeout
        var attempt = ConnectAttempts(command: command, start: start, deadline: min(deadline, start + options.connectBudget))
        while true {
            if let open = session, open.isHungUp || !open.host.sharesConnection(with: command.host) {
                // A changed identity, or another machine name at the same address, needs a new connection.
                open.close()
                session = nil
            }
            let current = try session ?? connector.connect(&attempt, waiter)
            session = current
            let running = try SSHSession.RunningCommand(command, limit: options.outputLimit)
            do {
                let beginBy = min(deadline, .now + options.handshakeTimeout)
                return (try current.execute(running, waiter: waiter, beginBy: beginBy, until: deadline), running)
            } catch {
                session = nil
                guard let failure = error as? ConnectionFailure else {
                    current.abandon(running, wakeUp: wakeUp)
                    throw error is DeadlinePassed ? CommandTimedOut(log: running.log) : error
                }
                current.close()
                try attempt.pause(after: failure.reason, waiter)
            }
        }
    }
}
