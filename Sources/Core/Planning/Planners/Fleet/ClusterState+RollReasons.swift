public import ClusterModel

extension ClusterState {
    /// The reason that a rolling update would replace or change each machine, by name. Omits machines that match the spec.
    public var rollReasons: [String: Reason] {
        let spec = desired.spec
        return machines.compactMapValues { entry -> Reason? in
            guard entry.providerID != nil else { return nil }
            switch entry.role {
            case .controlPlane: return Outdated.reason(entry, spec.controlPlane, spec)
            case .worker: return spec.pools.first { $0.name == entry.pool }.flatMap { Outdated.reason(entry, $0, spec) }
            case .bastion:
                return spec.cloud.settings.bastionType.flatMap {
                    Outdated.reason(entry, bastionType: $0, zones: spec.controlPlane.zones, spec)
                }
            }
        }
    }
}
