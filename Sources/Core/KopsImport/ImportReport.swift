import ClusterModel

/// The import outcome of each field of a kops cluster. Every field is in exactly one of the four lists. A value that the
/// import chose is listed as changed, under the field that would have set it.
public struct ImportReport: Encodable, Sendable, Equatable {
    /// A field's outcome, ordered from least to most severe.
    public enum Outcome: Sendable, CaseIterable, Comparable {
        /// The field only concerned kops itself, or enabled nothing.
        case ignored
        /// The new cluster behaves the same.
        case carried
        /// The new cluster provides the feature differently.
        case changed
        /// The new cluster lacks the feature.
        case lost
    }

    /// One field. Its value is omitted, because scripts and URLs can contain secrets.
    public struct Entry: Encodable, Sendable, Equatable {
        /// The object's kind and name, for example `InstanceGroup/nodes`.
        public let object: String
        /// The path as written in the file, for example `spec.subnets[0].cidr`. Empty if the entry covers the whole object.
        public let field: String
        /// The field's destination in the spec, or the action to take.
        public let note: String
    }

    /// The name of the kops cluster.
    public let from: String
    /// The name in the spec.
    public let name: String
    public let carried: [Entry]
    public let changed: [Entry]
    public let lost: [Entry]
    public let ignored: [Entry]
    /// Advice that isn't tied to a single field.
    public let notes: [String]

    public subscript(outcome: Outcome) -> [Entry] {
        switch outcome {
        case .ignored: ignored
        case .carried: carried
        case .changed: changed
        case .lost: lost
        }
    }
}
