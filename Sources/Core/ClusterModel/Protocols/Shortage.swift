/// The instance type, zone and image that a cloud must offer to create a machine.
public struct MachineKind: Sendable, Hashable {
    public var instanceType: String
    public var zone: String
    /// The image as in `MachineTemplate`, or nil for the cloud's default.
    public var image: String?

    public init(_ instanceType: String, in zone: String, image: String?) {
        self.instanceType = instanceType
        self.zone = zone
        self.image = image
    }
}

extension ClusterSpec {
    /// Every kind of machine that the spec allows.
    public var machineKinds: [MachineKind] {
        var groups = [(pool: MachineRole.controlPlanePool, types: [controlPlane.instanceType], zones: controlPlane.zones)]
        groups += pools.map { ($0.name, $0.instanceTypes, $0.zones) }
        if let type = cloud.settings.bastionType { groups.append((MachineRole.bastionPool, [type], Array(controlPlane.zones.prefix(1)))) }
        let kinds = groups.flatMap { pool, types, zones -> [MachineKind] in
            let image = template(of: pool)?.image
            return types.flatMap { type in zones.map { MachineKind(type, in: $0, image: image) } }
        }
        return kinds.uniqued()
    }
}

/// Something that a cloud doesn't offer for new machines, now or soon.
public struct Shortage: Sendable {
    public enum Degree: Sendable {
        /// The cloud has announced the end of the offer.
        case ending
        /// The offer exists, but has no stock now.
        case soldOut
        /// The type, image or zone was withdrawn, or never existed.
        case unavailable
    }

    public var kind: MachineKind
    public var degree: Degree
    /// Whether only the image is concerned, which a machine that changes its type doesn't need.
    public var isOfImage: Bool
    public var obstacle: Obstacle

    public init(_ degree: Degree, of kind: MachineKind, isOfImage: Bool = false, _ cause: String, hint: Advice) {
        self.kind = kind
        self.degree = degree
        self.isOfImage = isOfImage
        obstacle = Obstacle(cause, hint: hint)
    }
}

extension Cloud {
    /// Checks that the cloud is usable for a spec, and that it offers the kinds of machine that the spec introduces.
    /// - Parameter existing: The kinds that the cluster has already. They are never refused.
    /// - Returns: The shortages that aren't a reason to refuse.
    @discardableResult
    public func preflight(_ spec: Cluster, existing: Set<MachineKind> = []) async throws -> [Shortage] {
        try await checks.checkSetup(for: spec)
        let shortages = try await checks.shortages(of: spec.spec.machineKinds, in: spec)
        let missing = shortages.filter { $0.degree == .unavailable && !existing.contains($0.kind) }
        if let refusal = missing.map(\.obstacle).refusal(of: spec.name, doing: provider.traits.checkingOffers) { throw refusal }
        return shortages
    }
}

extension CloudTraits {
    /// The operation in an error about a `Shortage`.
    public var checkingOffers: String { "checking what \(title) has to offer" }
}
