/// Runs work items one at a time, each in its caller's task.
public actor SerialQueue {
    private var isTaken = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    public init() {}

    public func run(_ work: @Sendable () async throws -> Void) async rethrows {
        if isTaken {
            // The current item resumes the next waiter when it finishes.
            await withCheckedContinuation { waiting.append($0) }
        }
        isTaken = true
        defer { if waiting.isEmpty { isTaken = false } else { waiting.removeFirst().resume() } }
        try await work()
    }
}
