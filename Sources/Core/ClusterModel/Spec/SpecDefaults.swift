/// The default values of spec fields. They are defined only here.
///
/// `kubernetesVersion` and the local cloud's range have no default here: `create` resolves them once and stores them.
public enum SpecDefaults {
    public static let poolName = "nodes"
    public static let podCIDR = constant(NetworkSpec.defaultPodCIDR)
    public static let serviceCIDR = constant(NetworkSpec.defaultServiceCIDR)
    public static let update = UpdateSpec()
    public static let spot = false
    public static let assetsSource = AssetsSpec.official
    public static let deletionProtection = false
    public static let vpcCIDR = constant("172.20.0.0/16")
    /// Just below the default pod range, so that a small network holds both and leaves out the services.
    public static let hetznerCIDR = constant("10.240.0.0/24")
    /// The root volume size in GiB. It fits the system, binaries and images of a small node.
    public static let volumeSize = 20
    /// The instance type for `--bastion`.
    public static let bastionType = "t3.micro"
    public static let apiExposure = AWSAPIExposure.internetFacing

    /// Returns one control plane node per zone, minus one if that would be an even number.
    public static func controlPlaneCount(zones: Int) -> Int {
        zones <= 0 ? 1 : zones.isMultiple(of: 2) ? zones - 1 : zones
    }

    /// Returns one machine per zone.
    public static func poolCount(zones: Int) -> Int { max(1, zones) }

    private static func constant(_ text: String) -> IPv4CIDR {
        guard let range = IPv4CIDR(text) else { preconditionFailure("\(text) is not a range") }
        return range
    }
}
