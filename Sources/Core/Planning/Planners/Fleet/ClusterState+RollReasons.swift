public import ClusterModel

extension ClusterState {
    /// The reason that a rolling update would replace or change each machine, by name. Omits machines that match the spec.
    public var rollReasons: [String: Reason] {
        let spec = desired.spec
        return machines.compactMapValues { entry -> Reason? in
            guard entry.providerID != nil else { return nil }
            switch entry.role {
            case .controlPlane:
                return Outdated.reason(entry, spec.controlPlane, spec)
            case .worker:
                guard let pool = spec.pools.first(where: { $0.name == entry.pool }) else { return nil }
                return Outdated.reason(entry, pool, spec)
            case .bastion:
                guard let type = spec.cloud.settings.bastionType else { return nil }
                return Outdated.reason(entry, bastionType: type, zones: spec.controlPlane.zones, spec)
            }
        }
    }
}
