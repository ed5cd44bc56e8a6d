/// The persistent volume of a claim that not every node can have.
public struct BoundVolume: Codable, Sendable, Equatable {
    public var namespace: String
    public var claim: String
    /// Those that can have it now.
    public var nodes: [String]
    /// Its data is on a machine's own disk: another one in the same zone does not help.
    public var isOfMachine: Bool

    public init(namespace: String, claim: String, nodes: [String], isOfMachine: Bool) {
        self.namespace = namespace
        self.claim = claim
        self.nodes = nodes
        self.isOfMachine = isOfMachine
    }
}
