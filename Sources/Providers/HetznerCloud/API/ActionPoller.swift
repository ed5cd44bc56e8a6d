import ClusterModel
import Foundation
import Synchronization

/// Waits for actions. All waiting tasks share one request for each poll, and polls get rarer the longer the newest action has run, because
/// a project's request budget is small.
final class ActionPoller: Sendable {
    private struct State {
        var actions: [Int: Hetzner.Action] = [:]
        var newest = Date.distantPast
        var nextPoll = Date.distantFuture
        var isPolling = false
    }

    /// The range of seconds between two polls. The shortest pause is meant to let a small change, such as a route, end by the first poll.
    private static let pauses: ClosedRange<TimeInterval> = 2...8
    /// A new type or a server from a large snapshot copies a whole disk.
    private static let timeout = Duration.seconds(1200)

    private let api: HetznerAPI
    private let context: RunContext
    private let state = Mutex(State())

    init(api: HetznerAPI, context: RunContext) {
        self.api = api
        self.context = context
    }

    /// Returns when all actions have succeeded.
    /// - Throws: `HetznerError` for the first one that has failed.
    func wait(for actions: [Hetzner.Action]) async throws {
        guard !actions.isEmpty else { return }
        let start = context.now()
        state.withLock { state in
            let next = start.addingTimeInterval(Self.pauses.lowerBound)
            state.nextPoll = state.actions.isEmpty ? next : min(state.nextPoll, next)
            state.newest = start
            for action in actions { state.actions[action.id] = action }
        }
        defer { state.withLock { state in for action in actions { state.actions[action.id] = nil } } }
        // Each round only reads memory, unless this task is the first to find that a poll is due.
        let isDone = try await context.poll(every: .milliseconds(250), for: Self.timeout) { () async throws -> Bool? in
            try await self.pollIfDue()
            let current = self.state.withLock { state in actions.compactMap { state.actions[$0.id] } }
            if let failed = current.first(where: { $0.status == "error" }) {
                throw HetznerError(
                    operation: failed.command, code: failed.error?.code ?? "action_failed", message: failed.error?.message ?? "it failed")
            }
            return current.contains(where: \.isRunning) ? nil : true
        }
        guard isDone == nil else { return }
        throw HetznerError(operation: actions[0].command, code: "timeout", message: "the action hasn't ended within \(Self.timeout)")
    }

    private func pollIfDue() async throws {
        let now = context.now()
        let due: [Int] = state.withLock { state in
            guard !state.isPolling, now >= state.nextPoll else { return [] }
            let running = state.actions.values.filter(\.isRunning).map(\.id).sorted()
            state.isPolling = !running.isEmpty
            return running
        }
        guard !due.isEmpty else { return }
        defer {
            let end = context.now()
            state.withLock { state in
                let pause = min(max(end.timeIntervalSince(state.newest) / 2, Self.pauses.lowerBound), Self.pauses.upperBound)
                state.nextPoll = end.addingTimeInterval(pause)
                state.isPolling = false
            }
        }
        // This list has no pages, and Hetzner's own client asks for 25 at a time.
        for start in stride(from: 0, to: due.count, by: 25) {
            let query: HetznerAPI.Query = due[start...].prefix(25).map { ("id", "\($0)") }
            let response: Envelope<Hetzner.Action> = try await api.send("GET", Hetzner.Action.collection, query: query)
            guard response.hasList else { throw HetznerError(operation: "GET /actions", missing: "actions") }
            state.withLock { state in
                for action in response.items where state.actions[action.id] != nil { state.actions[action.id] = action }
            }
        }
    }
}
