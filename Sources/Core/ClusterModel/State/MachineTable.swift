/// The machines of a state by name. It is used and stored like a dictionary.
///
/// Every running step holds a copy of the state, so each change to a dictionary would copy all machines. A change to this table copies one
/// shard.
public struct MachineTable: Sendable, Equatable {
    private var shards = [[String: MachineEntry]](repeating: [:], count: 64)
    private var nonWorkers: Set<String> = []

    public init(_ machines: [String: MachineEntry]) {
        for (name, machine) in machines { self[name] = machine }
    }

    public subscript(name: String) -> MachineEntry? {
        get { shards[shard(of: name)][name] }
        set {
            shards[shard(of: name)][name] = newValue
            if let newValue, newValue.definition.role != .worker {
                nonWorkers.insert(name)
            } else if nonWorkers.contains(name) {
                nonWorkers.remove(name)
            }
        }
    }

    public var keys: [String] { shards.flatMap(\.keys) }
    public var values: [MachineEntry] { shards.flatMap(\.values) }
    public var count: Int { shards.reduce(0) { $0 + $1.count } }
    public var isEmpty: Bool { shards.allSatisfy(\.isEmpty) }

    /// The control plane machines, sorted by name. The cost doesn't depend on the number of workers.
    public var controlPlane: [MachineEntry] { machines(.controlPlane) }
    /// The bastions, sorted by name. The cost doesn't depend on the number of workers.
    public var bastions: [MachineEntry] { machines(.bastion) }

    /// Returns the table without any worker but this one.
    public func droppingWorkers(except name: String) -> MachineTable {
        nonWorkers.union([name]).reduce(into: [:]) { $0[$1] = self[$1] }
    }

    public func mapValues<Value>(_ transform: (MachineEntry) -> Value) -> [String: Value] { dictionary.mapValues(transform) }

    public func compactMapValues<Value>(_ transform: (MachineEntry) -> Value?) -> [String: Value] { dictionary.compactMapValues(transform) }

    private var dictionary: [String: MachineEntry] { Dictionary(uniqueKeysWithValues: lazy.map { ($0.key, $0.value) }) }

    private func machines(_ role: MachineRole) -> [MachineEntry] {
        nonWorkers.sorted().compactMap { self[$0] }.filter { $0.definition.role == role }
    }

    private func shard(of name: String) -> Int { Int(name.hashValue.magnitude % UInt(shards.count)) }
}

extension MachineTable: Sequence {
    public func makeIterator() -> FlattenSequence<[[String: MachineEntry]]>.Iterator { shards.joined().makeIterator() }
}

extension MachineTable: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral machines: (String, MachineEntry)...) { self.init(Dictionary(uniqueKeysWithValues: machines)) }
}

extension MachineTable: Codable {
    public init(from decoder: any Decoder) throws { self.init(try [String: MachineEntry](from: decoder)) }
    public func encode(to encoder: any Encoder) throws { try dictionary.encode(to: encoder) }
}
