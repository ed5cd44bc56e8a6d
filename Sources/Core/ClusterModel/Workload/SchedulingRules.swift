/// The rules in a pod's spec that make its node depend on other pods.
public struct SchedulingRules: Codable, Sendable, Hashable {
    /// A set of pods, and the node label whose values divide the nodes into domains.
    public struct Term: Codable, Sendable, Hashable {
        public var topologyKey: String
        public var selector: LabelSelector
        /// Nil for all namespaces.
        public var namespaces: [String]?

        public init(topologyKey: String, selector: LabelSelector, namespaces: [String]?) {
            self.topologyKey = topologyKey
            self.selector = selector
            self.namespaces = namespaces
        }
    }

    /// A topology spread constraint with `DoNotSchedule`.
    public struct Spread: Codable, Sendable, Hashable {
        public var term: Term
        public var maxSkew: Int
        public var minDomains = 1
        /// Whether only the nodes that the pod selects form domains.
        public var honorsAffinity = true
        /// Whether only the nodes whose taints the pod tolerates form domains.
        public var honorsTaints = false

        public init(_ term: Term, maxSkew: Int) {
            self.term = term
            self.maxSkew = maxSkew
        }
    }

    /// The required pod affinity and anti-affinity.
    public var affinity: [Term] = []
    public var antiAffinity: [Term] = []
    public var spread: [Spread] = []
    /// For example `443/TCP`.
    public var hostPorts: [String] = []
    public var priority = 0
    /// True if the pod waits for room rather than displace pods of a lower priority.
    public var neverPreempts: Bool?
    /// Descriptions of the spec's other scheduling rules, which Slipway doesn't evaluate.
    public var ignored: [String] = []

    public init() {}
}
