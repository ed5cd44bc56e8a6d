import ClusterModel
import StateStore

/// Checks before every external change that the cluster's lock is still held, and will be until the change is finished. This is the only
/// such check: all clients go through it.
///
/// The lock of an S3 store can be lost while this process is stopped, suspended or disconnected. Another process may then be working on the
/// same machines.
struct Fence: Sendable {
    private let session: any StateSession
    private let lease: Duration
    /// Triggered when the lock is lost, so that no new steps start.
    private let interrupt: Interrupt

    private static let watchInterval = Duration.seconds(1)

    /// Returns nil for a session whose lock is held until its process exits.
    init?(_ session: any StateSession, interrupt: Interrupt) {
        guard let lease = session.leaseLength else { return nil }
        self.session = session
        self.lease = lease
        self.interrupt = interrupt
    }

    /// Runs `act` if the lock will be held for `time`. An action that may outlast the lease still starts, because the lease is renewed
    /// meanwhile, and is cancelled if renewal fails.
    /// - Throws: `.tryAgain` if the lock is not held; any error from `act`.
    func acting<Value: Sendable>(for time: Duration, _ act: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await check(for: time)
        let mayOutlastLease = time > lease / 2
        guard mayOutlastLease else { return try await act() }

        return try await withThrowingTaskGroup(of: Value.self) { group in
            group.addTask { try await act() }
            group.addTask {
                while true {
                    try await Task.sleep(for: Self.watchInterval)
                    try await check(for: .zero)
                }
            }
            defer { group.cancelAll() }
            guard let value = try await group.next() else { throw CancellationError() }
            return value
        }
    }

    private func check(for time: Duration) async throws {
        do {
            try await session.ensureHeld(for: time)
        } catch {
            interrupt.request()
            throw error
        }
    }
}

extension Infrastructure {
    /// Returns the same clients with the fence in front of every mutating call.
    func behind(_ fence: Fence?) -> Infrastructure {
        guard let fence else { return self }
        var infrastructure = guardingCloud(with: fence)
        infrastructure.hosts = FencedHosts(base: hosts, fence: fence)
        infrastructure.connect = { [connect] in FencedCluster(base: try connect($0), fence: fence) }
        infrastructure.helm = helm.map { FencedHelm(base: $0, fence: fence) }
        return infrastructure
    }
}
