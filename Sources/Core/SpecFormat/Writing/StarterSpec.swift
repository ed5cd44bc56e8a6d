public import ClusterModel

/// A short, commented spec for a new cluster. What only the user can know is left empty, so that validation asks for it.
public struct StarterSpec: Sendable {
    struct Cloud {
        /// How Slipway gets access to the cloud.
        var note: String
        var zones: [String] = []
        /// The smallest number of workers. Each zone has at least one.
        var workers: Int?
        var needsAccess = false
        /// Returns the zones to use in a region. Nil for a cloud without regions.
        var zonesInRegion: (@Sendable (String) -> [String]?)?
    }

    private let name: String
    let provider: CloudProvider
    /// The ranges that may reach the API and SSH.
    public var access: [String] = []
    /// The hosts of the control plane.
    public var hosts: [String] = []
    public var zones: [String]
    public var bucket: Bucket?

    public init(name: String, provider: CloudProvider) {
        self.name = name
        self.provider = provider
        zones = provider.format.starter.zones
    }

    public var needsAccess: Bool { provider.format.starter.needsAccess }
    public var needsHosts: Bool { provider.traits.listsHosts }

    public var hasRegions: Bool { provider.format.starter.zonesInRegion != nil }

    /// Returns nil if the region's zones aren't known.
    public func zones(in region: String) -> [String]? { provider.format.starter.zonesInRegion?(region) }

    /// The field that the user has yet to fill in.
    public var missingField: String? {
        if needsHosts, hosts.isEmpty { return "spec.controlPlane.hosts" }
        return needsAccess && access.isEmpty ? "spec.access" : nil
    }

    public var text: String {
        let head = """
            # To look up a field: slipway explain pools.count
            apiVersion: \(Cluster.apiVersion)
            kind: \(Cluster.kind)
            metadata:
              name: \(YAMLText.scalar(name))
            spec:
              # Without this, a new cluster gets the newest tested release, and keeps it.
              # kubernetesVersion: \(SupportedVersions.example)
              cloud:
                # \(provider.format.starter.note)
                provider: \(provider.rawValue)

            """
        return head + (needsHosts ? tunnelText : "") + accessText + (needsHosts ? hostsText : machinesText) + backupsText + keeperText
    }

    private var accessText: String {
        guard needsAccess else { return needsHosts ? apiAccessText : "" }
        return """
              # Only these ranges can connect. List your public address, as in [203.0.113.7/32].
              access:
                api: \(Self.list(access))
                ssh: \(Self.list(access))

            """
    }

    /// Slipway leaves SSH to the owner of the hosts.
    private var apiAccessText: String {
        guard !access.isEmpty else {
            return """
                  # If the hosts have public addresses, let only them and these ranges reach the API.
                  # access:
                  #   api: [203.0.113.7/32]

                """
        }
        return """
              # Only the hosts and these ranges can reach the API.
              access:
                api: \(Self.list(access))

            """
    }

    private var tunnelText: String {
        """
            # If others share the hosts' network, encrypt the pods' traffic. This can't be turned on later.
            # hosts:
            #   tunnel: {encryption: wireguard}

        """
    }

    private var hostsText: String {
        """
          controlPlane:
            # Addresses, DNS names or SSH aliases. One is enough; three survive the loss of one.
            hosts: [\(hosts.map(Self.entry).joined(separator: ", "))]
            # These hosts also run your workloads. Remove this line if you add a pool.
            taints: []
          # pools:
          #   - name: nodes
          #     hosts: [10.0.0.21, 10.0.0.22]

        """
    }

    private var machinesText: String {
        let type = provider.traits.defaultInstanceType
        // etcd needs an odd number of members, but the workers can use every zone.
        let isEven = zones.count.isMultiple(of: 2)
        let poolZones = isEven ? "\n      zones: \(Self.list(zones))" : ""
        return """
              controlPlane:
                # One machine in each zone. Three survive the loss of one.
                zones: \(Self.list(isEven ? Array(zones.dropLast()) : zones))
                instanceType: \(type)
              pools:
                - name: nodes
                  count: \(max(provider.format.starter.workers ?? 0, zones.count))\(poolZones)
                  # A change replaces the workers one at a time.
                  # To list the types: slipway get instance-types --cloud \(provider.rawValue)
                  instanceType: \(type)

            """
    }

    /// A spec takes a user in front of a name, but an address needs a mapping for it.
    private static func entry(forHost host: String) -> String {
        guard let match = host.wholeMatch(of: /([^@]+)@([0-9.]+)/) else { return YAMLText.scalar(host) }
        return "{address: \(match.2), user: \(YAMLText.scalar(String(match.1)))}"
    }

    private static func list(_ items: [String]) -> String { "[" + items.map { YAMLText.scalar($0) }.joined(separator: ", ") + "]" }
}

extension StarterSpec {
    /// Returns the spec's cluster, with reserved addresses in place of the hosts' names and of missing values. No name is looked up.
    /// - Throws: `SpecDiagnostics` for an invalid name, range, zone or host.
    public func sample() throws -> Cluster {
        var filled = self
        if needsAccess, access.isEmpty { filled.access = ["192.0.2.1/32"] }
        if hosts.isEmpty { filled.hosts = ["192.0.2.1"] }
        let names = hosts
        let resolve: SpecDecoder.HostResolver = { name in
            // From 192.0.2.1 on.
            let index = names.firstIndex { $0 == name || $0.hasSuffix("@\(name)") } ?? 0
            return IPv4Address(rawValue: 0xC000_0201 + UInt32(index))
        }
        return try SpecDecoder.decode(Array(filled.text.utf8), file: "the new spec", resolveHost: resolve).get().cluster
    }
}
