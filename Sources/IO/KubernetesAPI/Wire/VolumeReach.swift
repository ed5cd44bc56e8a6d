import ClusterModel

/// Finds the nodes that can use a volume, without testing every node for every volume.
struct VolumeReach {
    private let nodes: [NodeObservation]
    /// The nodes by label key and value, for the keys that have come up.
    private var byLabel: [String: [String?: [NodeObservation]]] = [:]
    /// The volumes of a zone all have the same terms.
    private var known: [[VolumeObject.Term]: [String]] = [:]

    init(among nodes: [NodeObservation]) { self.nodes = nodes }

    /// Returns the sorted names of the nodes that fit any of the terms.
    mutating func nodes(fitting terms: [VolumeObject.Term]) -> [String] {
        if let names = known[terms] { return names }
        var found: Set<String> = []
        for expressions in terms.map(\.expressions) {
            found.formUnion(candidates(for: expressions).filter { node in expressions.allSatisfy { $0.fits(node) } }.map(\.name))
        }
        let names = found.sorted()
        known[terms] = names
        return names
    }

    private mutating func candidates(for expressions: [VolumeObject.Expression]) -> [NodeObservation] {
        let listing = expressions.filter { $0.operator == "In" }
        guard let narrowest = listing.first(where: \.selectsMachines) ?? listing.first else { return nodes }
        let byValue = byLabel[narrowest.key] ?? Dictionary(grouping: nodes, by: narrowest.value(of:))
        byLabel[narrowest.key] = byValue
        return (narrowest.values ?? []).flatMap { byValue[$0] ?? [] }
    }
}
