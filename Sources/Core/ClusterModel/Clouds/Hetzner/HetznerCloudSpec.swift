/// Settings of a cluster on Hetzner Cloud.
public struct HetznerCloudSpec: Codable, Sendable, Equatable {
    public static let defaultCIDR = SpecDefaults.hetznerCIDR
    public static let defaultImage = "debian-13"
    /// The smallest type, which has room for 25 targets.
    public static let loadBalancerType = "lb11"

    /// The subnet with the servers' private addresses.
    public var cidr: IPv4CIDR
    /// The name or ID of the servers' image, or nil for `defaultImage`.
    public var image: String?
    /// Whether users reach the API through a load balancer instead of a floating IP. Nil means no.
    public var apiLoadBalancer: Bool?
    /// A name for the API. The user creates its record.
    public var dnsName: String?

    public init(cidr: IPv4CIDR = HetznerCloudSpec.defaultCIDR, image: String? = nil) {
        self.cidr = cidr
        self.image = image
    }

    /// Returns the name of the cluster's network, firewall, floating IP or load balancer, and SSH key.
    public static func resourceName(_ cluster: ClusterIdentity) -> String { "\(cluster.name)-\(cluster.uid)" }

    /// Returns the smallest range that holds the subnet and the pods. Hetzner delivers a packet by a route only within the network's range.
    public func networkRange(pods: IPv4CIDR) -> IPv4CIDR {
        let prefix = min(cidr.prefix, pods.prefix, (cidr.base.rawValue ^ pods.base.rawValue).leadingZeroBitCount)
        return IPv4CIDR(base: IPv4Address(rawValue: cidr.base.rawValue & IPv4CIDR.mask(prefix)), prefix: prefix) ?? .everywhere
    }
}

extension HetznerCloudSpec: CloudSettings {
    /// The names and values of the network's parts, besides the firewall's rules.
    public enum Part {
        public static let floatingIP = "floating IP"
        public static let loadBalancer = "load balancer"
        public static let present = "present"
        public static let firewall = "firewall"
        public static let onEveryServer = "on every server"
    }

    public var machineRange: IPv4CIDR? { cidr }
    public var usesFloatingAddressService: Bool { apiLoadBalancer != true }
    /// The part that has the API's address.
    public var addressPart: String { usesFloatingAddressService ? Part.floatingIP : Part.loadBalancer }
    /// The MTU of Hetzner's private networks.
    public var podMTU: Int? { 1450 }
    /// The server type determines the disk, so there is no volume size. Spelling out the default image replaces no machine.
    public var make: MachineTemplate? { MachineTemplate(image: image == Self.defaultImage ? nil : image, volumeSize: 0) }

    public func immutableChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
        guard let old = old.hetzner else { return nil }
        if old.cidr != cidr { return Reason("spec.cloud.hetzner.cidr", old: "\(old.cidr)", new: "\(cidr)") }
        let had = old.apiLoadBalancer == true
        let has = apiLoadBalancer == true
        return had == has ? nil : Reason("spec.cloud.hetzner.apiLoadBalancer", old: "\(had)", new: "\(has)")
    }

    public func networkSummary(_ spec: ClusterSpec) throws -> String? {
        "network \(networkRange(pods: spec.network.podCIDR)) with servers in \(cidr), a firewall and a \(addressPart)"
    }

    public func networkParts(_ spec: ClusterSpec) throws -> [String: String]? {
        var parts = [addressPart: Part.present, Part.firewall: Part.onEveryServer]
        for rule in HetznerFirewallRule.all(for: spec.access) { parts[rule.name] = rule.summary }
        return parts
    }
}
