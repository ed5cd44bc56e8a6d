public import ClusterModel
import Redaction
import SpecFormat

/// A changed field of a spec, as a reviewer sees it.
public struct SpecChange: Encodable, Sendable, Equatable {
    public var field: String
    public var old: String?
    public var new: String?
    /// The changed lines of a script or file, without anything that looks like a secret. Nil for a secret file, and for other fields.
    public var lines: [String]?

    public var summary: String {
        // A stored entry's versions mean nothing to a reviewer.
        let suffix = ".storedVersion"
        guard field.hasSuffix(suffix), old != nil, new != nil else { return Reason(field, old: old, new: new).description }
        return "\(field.dropLast(suffix.count)): its values or objects change"
    }

    public static func all(from old: Cluster, to new: Cluster) throws -> [SpecChange] {
        var changes = SpecDiff.differences(old: old, new: new).map { SpecChange(field: $0.field, old: $0.old, new: $0.new) }
        let before = NodeText.all(in: old)
        let after = NodeText.all(in: new)
        let paths = Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
        guard !paths.isEmpty else { return changes }
        let redactor = try Redactor()
        let places = Dictionary(changes.enumerated().map { ($0.element.field, $0.offset) }, uniquingKeysWith: { first, _ in first })
        // A file may become secret as it moves from one pool to another.
        let secretFiles = Set([before, after].flatMap(\.values).filter(\.isSecret).map(\.name))
        for path in paths {
            let isSecret = (after[path] ?? before[path]).map { secretFiles.contains($0.name) } == true
            let lines = isSecret ? [] : ChangedLines(redactor: redactor).between(before[path]?.text ?? "", after[path]?.text ?? "")
            guard let index = places["\(path).content"] ?? places[path] else {
                // The difference has one line for a new pool, but its script runs as root like any other.
                if after[path] != nil, !lines.isEmpty { changes.append(SpecChange(field: path, lines: lines)) }
                continue
            }
            // The difference quotes a text that has only one line.
            let shown: (String) -> String = { isSecret ? Redactor.marker : redactor.redact($0) }
            changes[index].old = changes[index].old.map(shown)
            changes[index].new = changes[index].new.map(shown)
            changes[index].lines = lines.isEmpty ? nil : lines
        }
        return changes
    }
}

extension Inspect {
    /// Returns how a spec differs from the one that was applied last, so that changes made with `set`, `edit` or `replace` count too.
    public func changes(to spec: Cluster, of state: ClusterState) async throws -> [SpecChange] {
        try SpecChange.all(from: try await AppliedSpec.read(for: state, in: context.store).cluster, to: spec)
    }
}
