public import ClusterModel

extension StoredObjects {
    /// Why a field with generated data may be wrong after a rendering. `generated` records it as a key without tokens.
    enum Doubt: String, CaseIterable {
        case kept = "kept: "
        case new = "new: "
    }

    mutating func note(_ doubt: Doubt, about field: String) { generated[doubt.rawValue + field] = [] }

    /// What the plan that first applies this rendering has to say about its generated data.
    public var warnings: [String] {
        Doubt.allCases.compactMap { doubt -> String? in
            let fields = generated.keys.filter { $0.hasPrefix(doubt.rawValue) }.map { String($0.dropFirst(doubt.rawValue.count)) }
            guard !fields.isEmpty else { return nil }
            let problem =
                switch doubt {
                case .kept: "these fields keep their generated data, which is outdated if the chart computes it from a value that changed"
                case .new: "these fields get new generated data, which won't match an earlier password, such as one that a volume has"
                }
            return "\(inputs.name): \(problem): \(TerminalText.clean(fields.sorted().joined(separator: ", "))). "
                + "If that matters, set them in the chart's values, or raise the entry's secretsRevision to replace all generated data"
        }
    }
}
