import ClusterModel

/// Converts kops' DNS names of any length to short labels, because the cluster and pool names are both part of a machine's name.
extension Conversion {
    private static let longestName = 40
    /// The length left in a host name for the cluster and pool names, after the zone, the ordinal and three dashes.
    private static let roomForNames = 53

    mutating func convertName(given: String?) throws {
        let oldName = input.cluster.name
        let name = given ?? derivedName
        if let validationError = Self.validationError(to: { $0.metadata.name = name }) {
            throw ImportError(.usage, validationError, hint: "choose another --name")
        }
        guard name != oldName else {
            throw ImportError(
                .refused, "the new cluster would have the old one's name, and kops deletes whatever is tagged with that name",
                hint: "choose another --name")
        }
        cluster.metadata.name = name
        ledger.record(input.cluster.root["metadata.name"], .changed("the new cluster is called \(name)"))
    }

    /// The default cluster name. It is shortened, up to a point, to keep pool names intact, because selectors refer to them.
    private var derivedName: String {
        let longestPool = groups(.node).map(\.name.count).max() ?? 0
        let limit = min(Self.longestName, max(Self.longestName / 2, Self.roomForNames - longestPool))
        let name = Self.label(input.cluster.name, prefix: "cluster", limit: limit)
        return name == input.cluster.name ? Self.label(name, prefix: "cluster", limit: limit - 4) + "-new" : name
    }

    /// Returns a pool name that isn't taken yet.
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

    /// - Parameter prefix: Prepended if the name doesn't start with a letter.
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
