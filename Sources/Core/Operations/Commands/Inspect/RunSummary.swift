import ClusterModel
public import Foundation
import Planning
import StateStore

/// One run of a plan: who started it, how far it got and how it ended.
public struct RunSummary: Codable, Sendable, Equatable {
    public enum Outcome: String, Codable, Sendable {
        case succeeded, failed, running
        /// The run stopped early but cleanly, as after Ctrl-C or `--timeout`.
        case interrupted
        /// The run's log is unfinished, and the run no longer holds the lock.
        case killed
    }

    public var id: String
    /// The verb that was typed, such as `apply` or `rolling-update`. The keeper's runs have `serve`.
    public var command: String
    /// The `CommandKind.name` of the command that the verb ran.
    @Transient var kind: String?
    /// The user who started the run. Nil in logs from earlier releases, as is `host`.
    public var user: String?
    public var host: String?
    /// The start time. Nil only if the log is empty and its id has no time.
    public var start: Date?
    /// The duration in seconds. A killed run counts until its last event, and a running one until now.
    public var duration: Double
    public var outcome: Outcome
    public var stepsDone: Int
    public var stepsTotal: Int
}

extension OperationContext {
    /// Returns a cluster's last `limit` runs, oldest first. Takes no lock, and reads only the start and end of each log.
    public func recentRuns(_ name: String, limit: Int) async throws -> [RunSummary] {
        try await summaries(ofRuns: Array(try await store.runs(name).suffix(max(0, limit))), of: name)
    }

    /// - Parameter ids: the cluster's most recent runs, oldest first.
    func summaries(ofRuns ids: [String], of name: String) async throws -> [RunSummary] {
        let excerpts = try await ids.concurrentMap { try await excerpt(ofRun: $0, of: name) }
        let holder = excerpts.contains { $0?.outcome == nil } ? try await store.lockHolder(name) : nil
        var summaries: [RunSummary] = []
        for case (let id, var excerpt?) in zip(ids, excerpts) {
            let isLatest = id == ids.last
            // The run may have ended and released the lock since its log was read.
            if isLatest, excerpt.outcome == nil { excerpt = try await self.excerpt(ofRun: id, of: name) ?? excerpt }
            summaries.append(RunSummary(id: id, excerpt: excerpt, holder: holder, isLatest: isLatest, now: run.now()))
        }
        return summaries
    }

    /// Returns the start and end of a run's log, or nil if a new run has pruned it since it was listed.
    private func excerpt(ofRun id: String, of name: String) async throws -> RunExcerpt? {
        do {
            return try await store.runExcerpt(name, run: id)
        } catch let error as SlipwayError where error.code == .notFound {
            return nil
        }
    }
}

extension RunSummary {
    fileprivate init(id: String, excerpt: RunExcerpt, holder: LockInfo?, isLatest: Bool, now: Date) {
        let start = excerpt.first?.time ?? RunID.time(of: id)
        var isRunning = false
        if let holder, let start {
            // A log without an owner can only be matched with the lock by time.
            isRunning = excerpt.owner.map { $0.lock == holder.id } ?? (isLatest && holder.since <= start)
        }
        let outcome = excerpt.outcome ?? (isRunning ? .running : .killed)
        let elapsed = outcome == .running ? start.map { now.timeIntervalSince($0) } : excerpt.last?.elapsed
        self.init(
            id: id, command: RunID.command(of: id), user: excerpt.owner?.user, host: excerpt.owner?.host, start: start,
            duration: (max(0, elapsed ?? 0) * 1000).rounded() / 1000, outcome: outcome, stepsDone: excerpt.last?.done ?? 0,
            stepsTotal: excerpt.last?.total ?? 0)
        kind = excerpt.owner?.commandKind ?? command
    }
}

extension RunExcerpt {
    /// The run's outcome, or nil if the log is unfinished.
    fileprivate var outcome: RunSummary.Outcome? {
        // A recovery runs no plan. It logs its messages once it has succeeded.
        if first?.kind == .message { return .succeeded }
        guard let last, last.kind == .runFinished else { return nil }
        // `RunReport.summary` is the only record of failures at the end of a log, in every release.
        if last.message.contains(" failed") { return .failed }
        return last.done == last.total ? .succeeded : .interrupted
    }
}

extension RunID {
    /// Returns the command in a run id, without the suffix of a cleanup or of an earlier release's phase.
    fileprivate static func command(of id: String) -> String {
        let operation = id.drop { $0 != "-" }.dropFirst()
        let hyphenated = [CommandKind.roll(.all).name, "create-pool", "delete-pool", "delete-machine"]
        return hyphenated.first(where: operation.hasPrefix) ?? String(operation.prefix { $0 != "-" })
    }

    fileprivate static func time(of id: String) -> Date? {
        guard let match = id.prefixMatch(of: /(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(\d{3})-/) else { return nil }
        let text = "\(match.1)-\(match.2)-\(match.3)T\(match.4):\(match.5):\(match.6).\(match.7)Z"
        return try? Date.ISO8601FormatStyle(includingFractionalSeconds: true).parse(text)
    }
}
