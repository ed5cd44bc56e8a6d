/// A pool before and after a plan that changes its size.
public struct PoolUsage: Codable, Sendable, Equatable {
    public struct Size: Codable, Sendable, Equatable {
        /// The number of machines of each instance type.
        public var machines: [String: Int]
        /// The requests of the pods that are on the pool now, with those of DaemonSets for each node.
        public var requested: ComputeResources
        /// Nil if the size of a machine is unknown.
        public var allocatable: ComputeResources?
        public var price: MonthlyPrice?

        public init(machines: [String: Int], requested: ComputeResources, allocatable: ComputeResources?) {
            self.machines = machines
            self.requested = requested
            self.allocatable = allocatable
        }
    }

    public var pool: String
    /// The removed pools that `before` describes, if this one is new.
    public var replaces: [String]?
    public var before: Size
    public var after: Size
    /// These always fit, whatever they use.
    public var podsWithoutRequests: Int

    public init(pool: String, before: Size, after: Size, podsWithoutRequests: Int) {
        self.pool = pool
        self.before = before
        self.after = after
        self.podsWithoutRequests = podsWithoutRequests
    }
}

public struct MonthlyPrice: Codable, Sendable, Equatable {
    /// In whole units of the currency.
    public var amount: Int
    public var currency: String
    /// Where the price comes from, for example `without VAT`.
    public var basis: String

    public init(_ amount: Double, currency: String, basis: String) {
        self.amount = Int(exactly: amount.rounded()) ?? 0
        self.currency = currency
        self.basis = basis
    }
}
