/// What a field is when its user said nothing. The only place that knows.
///
/// `kubernetesVersion` and the local cloud's range have no default here: create resolves them once and writes them down.
public enum SpecDefaults {
    public static let poolName = "nodes"
    public static let podCIDR = constant(NetworkSpec.defaultPodCIDR)
    public static let serviceCIDR = constant(NetworkSpec.defaultServiceCIDR)
    public static let update = UpdateSpec()
    public static let spot = false
    public static let assetsSource = AssetsSpec.official
    public static let deletionProtection = false
    public static let vpcCIDR = constant("172.20.0.0/16")
    /// In GiB: the system, binaries and images of a small node.
    public static let volumeSize = 20
    /// What `--bastion` asks for.
    public static let bastionType = "t3.micro"
    public static let apiExposure = AWSAPIExposure.internetFacing

    /// One control plane node a zone, one fewer when that would be an even number.
    public static func controlPlaneCount(zones: Int) -> Int {
        zones <= 0 ? 1 : zones.isMultiple(of: 2) ? zones - 1 : zones
    }

    /// One machine a zone.
    public static func poolCount(zones: Int) -> Int { max(1, zones) }

    private static func constant(_ text: String) -> IPv4CIDR {
        guard let range = IPv4CIDR(text) else { preconditionFailure("\(text) is not a range") }
        return range
    }
}
