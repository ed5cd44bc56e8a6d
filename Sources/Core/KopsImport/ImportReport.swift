/// What became of each field of a kops cluster. Every field is in exactly one of the four lists.
public struct ImportReport: Encodable, Sendable, Equatable {
    /// From the mildest to the gravest.
    public enum Outcome: Sendable, CaseIterable, Comparable {
        /// It only concerned kops itself, or switched nothing on.
        case ignored
        /// The new cluster does the same.
        case carried
        /// The new cluster does it in another way.
        case changed
        /// The new cluster does not do it.
        case lost
    }

    /// A field. Its value is left out: scripts and URLs can hold secrets.
    public struct Entry: Encodable, Sendable, Equatable {
        /// As `InstanceGroup/nodes`.
        public let object: String
        /// As the file has it, for example `spec.subnets[0].cidr`. Empty for an object that is taken or left as a whole.
        public let field: String
        /// Where it went, or what to do about it.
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
    /// What to know that no single field stands for.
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
