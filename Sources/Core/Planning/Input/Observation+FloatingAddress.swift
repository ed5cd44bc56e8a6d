public import ClusterModel

extension Observation {
    /// Returns the observation with the floating address described as an endpoint, which plans and validations already know.
    ///
    /// Every control plane machine counts as a member. If the holder can't serve, one machine that can is left out, so that a plan starts
    /// its `apiAddress` and thereby moves the address.
    public func withFloatingAddress(of state: ClusterState) -> Observation {
        guard state.desired.spec.cloud.settings.usesFloatingAddressService else { return self }
        func serves(_ name: String) -> Bool {
            let services = hosts[name]?.facts?.services
            return services?[.apiserver] == .active && services?[.etcd] == .active
        }
        let controlPlane = cloud.machines.filter { $0.role == .controlPlane }
        // An observation of only some machines may not have logged in to the holder.
        let isHeld = controlPlane.contains {
            $0.name == cloud.addressHolder && $0.status == .running && (hosts[$0.name] == nil || serves($0.name))
        }
        let heir: String? = isHeld ? nil : state.apiMachines.last { serves($0.name) }?.name
        var copy = self
        copy.cloud.endpointMachines = controlPlane.map(\.name).filter { $0 != heir }
        return copy
    }
}
