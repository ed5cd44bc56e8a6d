public import ClusterModel
import Foundation
import StateStore

/// Holds a run to its preview. It reads the preview's JSON, the simulator's calls and the store's files, so it shares no code with the
/// limits that Slipway enforces.
public struct PreviewPromise {
    /// How a command ended.
    public enum Ending: Sendable {
        case succeeded
        /// It exited with the code of a refusal, or its preview named a missing consent.
        case refused
        case failed

        public init(exitCode: Int32) {
            switch exitCode {
            case 0: self = .succeeded
            case 65, 77: self = .refused
            default: self = .failed
            }
        }
    }

    private let preview: JSONValue?
    private let previewEnding: Ending
    private let folder: String
    private let existing: Set<String>
    private let before: StoreContents

    /// Call this between the preview and the run.
    /// - Parameters:
    ///   - preview: the plan that was shown, if any.
    ///   - folder: the folder of the store.
    ///   - machines: the machines that the cloud has.
    public init(preview: JSONValue?, ending: Ending, store folder: String, machines: Set<String>) async {
        self.preview = preview
        previewEnding = ending
        self.folder = folder
        existing = machines
        before = await StoreContents(folder)
    }

    /// Returns the ways in which the run broke the promise.
    /// - Parameters:
    ///   - calls: the simulator's changing calls during the run.
    ///   - messages: the run's error, and any other text that it printed.
    ///   - isUndisturbed: whether nothing failed, recovered or was killed during the run.
    public func violations(calls: [String], ending: Ending, messages: String, isUndisturbed: Bool) async -> [String] {
        let after = await StoreContents(folder)
        let events = after.events(since: before)
        let changed = calls.prefix(1) + after.changes(since: before)
        var found = isUndisturbed ? refusalViolations(changed: Array(changed), events: events, ending: ending, messages: messages) : []
        guard let preview, previewEnding == .succeeded else { return found }
        let shown = Effects(shownBy: preview, existing: existing)
        let done = Effects(calls: calls, events: events, existing: existing)
        // A machine that is lost during the run may be created again.
        let excess = done.excess(over: shown, countsCreations: isUndisturbed, countsRestarts: !hasUnknowns)
        found += excess.map { "preview: it didn't show that the run \($0)" }
        guard isUndisturbed else { return found }
        if ending == .succeeded, !hasUnknowns {
            found += done.omissions(from: shown).map { "preview: it showed that the run \($0), which didn't happen" }
        }
        if Self.oneLine(messages).contains("more than its plan showed") { found.append("preview: its limits stopped the run: \(messages)") }
        return found
    }

    private var hasUnknowns: Bool { preview?["forecast"]?["unknown"]?.elements.isEmpty == false }

    private func refusalViolations(changed: [String], events: [RunEvent], ending: Ending, messages: String) -> [String] {
        if previewEnding == .refused, ending == .succeeded { return ["refusal: the preview was refused, and the run wasn't"] }
        // A step's own guard can refuse at any time.
        guard ending == .refused, previewEnding == .refused || !events.contains(where: { $0.kind == .stepFailed }) else { return [] }
        if previewEnding == .succeeded, hasUnknowns {
            let saysSo = changed.isEmpty || Self.oneLine(messages).contains("already done")
            return saysSo ? [] : ["refusal: it doesn't say what was done before it: \(messages.suffix(600))"]
        }
        var found = changed.isEmpty ? [] : ["refusal: it changed \(changed.joined(separator: ", ")): \(messages.suffix(600))"]
        if previewEnding == .succeeded { found.append("refusal: the run was refused, and its preview wasn't: \(messages.suffix(600))") }
        return found
    }

    private static func oneLine(_ text: String) -> String { text.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
}

/// A snapshot of the stored data of the cluster named `demo`.
private struct StoreContents {
    private let state: ClusterState?
    /// The files that hold neither the state, whose form any lock may change, nor a lock or a log.
    private var files: [String: Data] = [:]
    private var logs: [String: [Substring]] = [:]

    init(_ folder: String) async {
        state = try? await FileStateStore(root: folder, keyFile: KeyFile(path: "\(folder)/no-key")).readState("demo")
        for path in (try? FileManager.default.subpathsOfDirectory(atPath: folder)) ?? [] {
            guard let data = try? Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(path)")) else { continue }
            if path.contains("/runs/") {
                logs[path] = String(decoding: data, as: UTF8.self).split(separator: "\n")
            } else if !["lock", "keeper", "/state", "/journal"].contains(where: { path.contains($0) }) {
                files[path] = data
            }
        }
    }

    func changes(since old: StoreContents) -> [String] {
        (state == old.state ? [] : ["the state"]) + Set(files.keys).union(old.files.keys).filter { files[$0] != old.files[$0] }.sorted()
    }

    /// Runs share a log if a test's clock hasn't moved between them.
    func events(since old: StoreContents) -> [RunEvent] {
        let lines = logs.flatMap { path, lines in lines.dropFirst(old.logs[path]?.count ?? 0) }
        return lines.compactMap { line in
            let fields = try? JSONDecoder().decode(JSONValue.self, from: Data(line.utf8))
            guard let kind = fields?["kind"]?.text.flatMap(RunEvent.Kind.init) else { return nil }
            var event = RunEvent(time: .distantPast, elapsed: 0, kind: kind, message: "")
            event.action = fields?["action"]?.text.flatMap(Action.Name.init)
            event.address = fields?["address"]?.text?.split(separator: "/").last.map { Address(.node, String($0)) }
            return event
        }
    }
}

/// The machine changes of a preview or a run. New machines are only counted, because a run may name them differently.
private struct Effects {
    var created: [String: Int] = [:]
    var deleted: Set<String> = []
    var resized: Set<String> = []
    var drained: Set<String> = []
    var stopped: Set<String> = []
    var restarted: Set<String> = []
    /// The machines among which the preview leaves the choice open.
    var candidates: Set<String> = []

    init(shownBy preview: JSONValue, existing: Set<String>) {
        let steps = (preview["steps"]?.elements ?? []) + (preview["forecast"]?["steps"]?.elements ?? [])
        var pairs = steps.compactMap { $0["id"]?.text?.wholeMatch(of: /[a-z]+\/([^\/#]+).*#(.*)/) }.map { (String($0.2), String($0.1)) }
        for disruption in preview["forecast"]?["disruptions"]?.elements ?? [] {
            pairs += (disruption["actions"]?.elements ?? []).map { ($0.text ?? "", disruption["machine"]?.text ?? "") }
        }
        add(pairs, existing: existing)
        let choices = preview["limits"]?["choices"]?.elements ?? []
        candidates = Set(choices.flatMap { $0["among"]?.elements ?? [] }.compactMap(\.text))
    }

    init(calls: [String], events: [RunEvent], existing: Set<String>) {
        var pairs: [(String, String)] = calls.compactMap { call in
            if let match = call.wholeMatch(of: /(create|delete|resize|stop)Machine (.*)/) { return ("\(match.1)-machine", String(match.2)) }
            return call.wholeMatch(of: /run on (.*): deliver/).map { ("install-content", String($0.1)) }
        }
        pairs += events.filter { $0.kind == .stepDone && $0.action == .drainNode }.map { ("drain-node", $0.address?.name ?? "") }
        add(pairs, existing: existing)
    }

    private mutating func add(_ pairs: [(action: String, machine: String)], existing: Set<String>) {
        func machines(_ action: String) -> Set<String> { Set(pairs.filter { $0.action == action }.map(\.machine)) }
        for machine in machines("create-machine").subtracting(existing) { created[Self.pool(of: machine), default: 0] += 1 }
        deleted = machines("delete-machine").intersection(existing)
        resized = machines("resize-machine").intersection(existing)
        drained = machines("drain-node").intersection(existing)
        stopped = machines("stop-machine").intersection(existing)
        restarted = machines("install-content").intersection(existing)
    }

    /// A machine's name ends with its zone and its ordinal.
    private static func pool(of machine: String) -> String { machine.split(separator: "-").dropLast(2).joined(separator: "-") }

    func excess(over shown: Effects, countsCreations: Bool, countsRestarts: Bool) -> [String] {
        // A machine that is deleted may be treated in any way before that.
        let leaving = shown.deleted.union(shown.candidates)
        var found = countsCreations ? creations(beyond: shown) : []
        found += Self.list("deletes", deleted.subtracting(leaving))
        if deleted.count > shown.deleted.count { found.append("deletes \(deleted.count) machines") }
        found += Self.list("resizes", resized.subtracting(shown.resized).subtracting(leaving))
        found += Self.list("drains", drained.subtracting(shown.drained).subtracting(shown.stopped).subtracting(leaving))
        found += Self.list("stops", stopped.subtracting(shown.stopped).subtracting(leaving))
        if countsRestarts { found += Self.list("restarts", restarted.subtracting(shown.restarted).subtracting(leaving)) }
        return found
    }

    func omissions(from shown: Effects) -> [String] {
        shown.creations(beyond: self) + Self.list("deletes", shown.deleted.subtracting(deleted))
            + Self.list("resizes", shown.resized.subtracting(resized)) + Self.list("drains", shown.drained.subtracting(drained))
    }

    private func creations(beyond other: Effects) -> [String] {
        created.filter { $0.value > other.created[$0.key] ?? 0 }.map { "creates \($0.value) machines in \($0.key)" }.sorted()
    }

    private static func list(_ verb: String, _ machines: Set<String>) -> [String] { machines.sorted().map { "\(verb) \($0)" } }
}
