import ClusterModel

/// kops' names are DNS names of any length. Slipway's are short labels, as both are part of a machine's name.
extension Conversion {
    private static let longestName = 40
    /// What a host name leaves for the names of cluster and pool, besides a zone, an ordinal and three dashes.
    private static let roomForNames = 53

    mutating func convertName(given: String?) throws {
        let oldName = input.cluster.name
        let name = given ?? derivedName
        if let objection = Self.objection(to: { $0.metadata.name = name }) {
            throw Stop(.usage, objection, hint: "give another --name")
        }
        guard name != oldName else {
            throw Stop(
                .refused, "the new cluster would have the old one's name, and kops deletes whatever is tagged with that name",
                hint: "give another --name")
        }
        cluster.metadata.name = name
        ledger.record(input.cluster.root["metadata.name"], .changed("the new cluster is called \(name)"))
    }

    /// The cluster's name gives way to those of pools, up to a point: selectors name these.
    private var derivedName: String {
        let longestPool = groups(.node).map(\.name.count).max() ?? 0
        let limit = min(Self.longestName, max(Self.longestName / 2, Self.roomForNames - longestPool))
        let name = Self.label(input.cluster.name, prefix: "cluster", limit: limit)
        return name == input.cluster.name ? Self.label(name, prefix: "cluster", limit: limit - 4) + "-new" : name
    }

    /// One that no pool has yet.
    func poolName(for group: KopsObject) -> String {
        let limit = min(Self.longestName, Self.roomForNames - cluster.name.count)
        let taken = cluster.spec.pools.map(\.name) + [MachineRole.controlPlanePool, MachineRole.bastionPool]
        var name = Self.label(group.name, prefix: "pool", limit: limit)
        var number = 1
        while taken.contains(name) {
            number += 1
            let suffix = "-\(number)"
            name = Self.label(group.name, prefix: "pool", limit: limit - suffix.count) + suffix
        }
        return name
    }

    /// - Parameter prefix: goes before a name that begins with no letter.
    private static func label(_ name: String, prefix: String, limit: Int) -> String {
        var words: [String] = name.lowercased().split(whereSeparator: { !isLabelCharacter($0) }).map { String($0) }
        if words.first?.first?.isLetter != true { words.insert(prefix, at: 0) }
        let label = String(words.joined(separator: "-").prefix(limit))
        return label.hasSuffix("-") ? String(label.dropLast()) : label
    }

    private static func isLabelCharacter(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber)
    }
}
