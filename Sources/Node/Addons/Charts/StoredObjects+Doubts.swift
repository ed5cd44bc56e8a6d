public import ClusterModel

extension StoredObjects {
    /// The reason that a field's generated data may be wrong. It is stored in `generated` as a prefixed key with an empty list.
    enum Doubt: String, CaseIterable {
        case kept = "kept: "
        case new = "new: "
    }

    mutating func note(_ doubt: Doubt, about field: String) { generated[doubt.rawValue + field] = [] }

    /// Warnings about generated data, for the plan that first applies this rendering.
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
                + "If that matters, set them in the chart's values"
        }
    }
}
