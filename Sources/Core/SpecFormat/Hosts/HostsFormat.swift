import ClusterModel

/// The spec format for clusters on existing hosts.
struct HostsFormat: CloudFormat {
    var field: SpecField<CloudSpec> {
        SpecField("hosts", \.hosts, blank: HostsCloudSpec(), HostsCloudSpec.fields, example: "{login: {user: ops}}")
    }

    var starter: StarterSpec.Cloud {
        StarterSpec.Cloud(note: "Slipway logs in as ssh does: as root, or as a user with sudo.")
    }

    var machineRange: (path: FieldPath, what: String, title: String) { (.hostsNetwork, "hosts", "the hosts' network") }

    func filled(_ spec: ClusterSpec, given: Set<FieldPath>) -> CloudSpec {
        var settings = spec.cloud.hosts ?? HostsCloudSpec()
        if settings.tunnel.isEncrypted, !given.contains(.hostsSettings.field("tunnel").field("mtu")) {
            settings.tunnel.mtu = TunnelSpec.encryptedMTU
        }
        return CloudSpec(provider: .hosts, hosts: settings)
    }

    func zoneProblem(_ zone: String, in spec: ClusterSpec) -> SpecTextProblem? {
        SpecName.problem(zone, what: "a zone's name", maximum: SpecName.maximumZoneLength)
    }

    /// Hosts have a single instance type, so there is no format to check.
    func instanceTypeProblem(_ type: String) -> SpecTextProblem? { nil }

    func check(_ rules: inout SpecRules) { rules.checkHosts() }

    /// Returns the zones that the hosts are in, in list order.
    static func zones(of hosts: [HostSpec]) -> [String] {
        let zones = hosts.map(\.zoneName).uniqued()
        return zones.isEmpty ? [HostSpec.defaultZone] : zones
    }

    /// Derives omitted counts, zones and strategies from the host lists.
    static func fillMachines(of spec: inout ClusterSpec, given: Set<FieldPath>) {
        // A missing list is already an error, and a count of 0 would cause more.
        if !given.contains(.controlPlaneCount) { spec.controlPlane.count = spec.controlPlane.hosts?.count ?? 1 }
        if !given.contains(.controlPlaneZones) { spec.controlPlane.zones = zones(of: spec.controlPlane.hosts ?? []) }
        if spec.controlPlane.update == nil { spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace) }
        if !given.contains(.pools) { spec.pools = [] }
        for index in spec.pools.indices {
            let path = FieldPath.pools.index(index)
            let hosts = spec.pools[index].hosts
            if !given.contains(path.field("count")) { spec.pools[index].count = spec.pools[index].minimum ?? hosts?.count ?? 1 }
            if !given.contains(path.field("zones")) { spec.pools[index].zones = zones(of: hosts ?? []) }
            if !given.contains(path.field("update").field("strategy")) { spec.pools[index].update.strategy = .inPlace }
        }
    }
}

extension FieldPath {
    static let hostsSettings = cloud.field("hosts")
    static let hostsNetwork = hostsSettings.field("network")
    static let controlPlaneHosts = controlPlane.field("hosts")
}
