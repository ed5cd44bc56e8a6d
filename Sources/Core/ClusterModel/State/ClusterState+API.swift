extension ClusterState {
    /// The API's `https://NAME:PORT` for users, or nil while there is no network. Slipway itself uses the network's own address, so that it
    /// doesn't depend on resolving a custom name.
    public var apiURL: String? {
        guard let network else { return nil }
        if let name = desired.spec.cloud.settings.dnsName { return "https://\(name):\(NodePorts.api)" }
        guard desired.spec.cloud.provider.traits.usesExistingHosts else { return network.accessURL }
        return apiMachines.first?.loginAddress.map { "https://\($0):\(NodePorts.api)" }
    }

    /// The name to verify the API's certificate by, if not the host of `apiURL`. A host's login address may be newer than its certificate.
    public var apiServerName: String? {
        let cloud = desired.spec.cloud
        guard cloud.provider.traits.usesExistingHosts, cloud.settings.dnsName == nil else { return nil }
        return apiMachines.first?.accessAddress == nil ? nil : "kubernetes"
    }

    /// The control plane machines that have been created, oldest first.
    public var apiMachines: [MachineEntry] {
        machines.controlPlane.filter { $0.address != nil }.sorted { $0.ordinal < $1.ordinal }
    }
}
