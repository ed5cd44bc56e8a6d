/// Rolling update settings for a pool.
public struct UpdateSpec: Codable, Sendable, Equatable {
    /// The extra machines that a rolling update may create, as a count or a percentage.
    public var maxSurge: CountOrPercent
    /// The machines that may be unavailable during a rolling update, as a count or a percentage.
    public var maxUnavailable: CountOrPercent
    /// How long a drain may take.
    public var drainTimeout: Seconds
    @OmittedIfDefault public var strategy: UpdateStrategy
    /// False if a drain evicts a Deployment's only pod without starting another first.
    public var startFirst: Bool?
    /// False if a drain evicts an application's only pod without pulling its images elsewhere first.
    public var pullFirst: Bool?
    /// How long the applications that a drain has moved must stay ready before the roll continues.
    public var soak: Seconds?

    public init(
        maxSurge: CountOrPercent = .count(1), maxUnavailable: CountOrPercent = .count(0), drainTimeout: Seconds = Seconds(900),
        strategy: UpdateStrategy = .replace
    ) {
        self.maxSurge = maxSurge
        self.maxUnavailable = maxUnavailable
        self.drainTimeout = drainTimeout
        self.strategy = strategy
    }
}

extension ClusterSpec {
    /// Returns whether a machine's drain uses a setting that is on by default.
    public func uses(_ setting: KeyPath<UpdateSpec, Bool?>, on machine: MachineEntry?) -> Bool {
        updates(for: machine).allSatisfy { $0[keyPath: setting] != false }
    }

    /// Returns the soak time after a machine's drain, or nil if it has none.
    public func soak(of machine: MachineEntry?) -> Seconds? {
        machine?.role == .worker ? updates(for: machine).compactMap(\.soak).filter { $0.value > 0 }.max() : nil
    }

    /// The control plane and a removed pool have no settings of their own, so those of all pools apply to them.
    private func updates(for machine: MachineEntry?) -> [UpdateSpec] {
        pools.first { $0.name == machine?.pool }.map { [$0.update] } ?? pools.map(\.update)
    }
}
