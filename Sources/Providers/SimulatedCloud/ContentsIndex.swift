import ClusterModel
import Foundation

/// Lets the simulator answer a call without visiting every machine. It is derived from the contents, so it is neither stored nor compared.
///
/// The simulator's own calls keep it current. After any other access it is discarded and built again.
struct ContentsIndex: Codable, Sendable, Equatable {
    /// An ID that distinguishes this index's node versions from those of a discarded one.
    let id = UUID()
    /// The keys of the control plane machines and bastions. Nil until the index is built.
    var special: Set<String>?
    /// The keys of the machines whose nodes may be out of date.
    var unsettled: Set<String> = []
    /// A log with the node's name for each node change, by cluster UID.
    var nodeLog: [String: [String]] = [:]

    init() {}
    init(from decoder: any Decoder) throws {}
    func encode(to encoder: any Encoder) throws {}
    static func == (left: Self, right: Self) -> Bool { true }
}

extension KeyedDecodingContainer {
    func decode(_ type: ContentsIndex.Type, forKey key: Key) throws -> ContentsIndex { ContentsIndex() }
}

extension KeyedEncodingContainer {
    mutating func encode(_ index: ContentsIndex, forKey key: Key) throws {}
}

extension Simulator.Contents {
    mutating func buildIndex() {
        guard index.special == nil else { return }
        index.special = Set(machines.filter { $0.value.record.role != .worker }.keys)
        index.unsettled = Set(machines.keys)
        for uid in networks.keys { networks[uid]?.nodes.sort { $0.name < $1.name } }
    }

    /// Updates the index after a machine was created, changed or deleted.
    mutating func touch(_ key: String) {
        index.unsettled.insert(key)
        if let role = machines[key]?.record.role, role != .worker { index.special?.insert(key) } else { index.special?.remove(key) }
    }

    /// - Parameter role: Any role other than `worker`.
    func machines(_ role: MachineRole, of cluster: ClusterIdentity) -> [Simulator.Machine] {
        (index.special ?? Set(machines.keys)).compactMap { machines[$0] }.filter { $0.record.role == role && $0.cluster == cluster }
    }
}

extension Simulator.Network {
    /// Returns a node's index or insertion point in `nodes`, which is sorted by name as in the API.
    func position(of name: String) -> Int {
        var low = 0
        var high = nodes.count
        while low < high {
            let middle = (low + high) / 2
            if nodes[middle].name < name { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func index(ofNode name: String) -> Int? {
        let index = position(of: name)
        return nodes.indices.contains(index) && nodes[index].name == name ? index : nil
    }

    func node(_ name: String) -> NodeObservation? { index(ofNode: name).map { nodes[$0] } }
}
