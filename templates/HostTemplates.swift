/// The embedded scripts and units for existing hosts.
public enum HostTemplates {
    /// The prelude of every shell script that runs over SSH.
    public static var common: String { text(PackageResources.host_common_sh) }
    public static var surveyScript: String { text(PackageResources.host_survey_sh) }
    public static var inspectScript: String { text(PackageResources.host_inspect_sh) }
    /// A Perl script.
    public static var probeScript: String { text(PackageResources.host_probe_pl) }
    public static var claimScript: String { packageFunctions + text(PackageResources.host_originals_sh + PackageResources.host_claim_sh) }
    /// Defines `install_missing`.
    public static var packageFunctions: String { text(PackageResources.node_apt_sh + PackageResources.host_packages_sh) }
    public static var floatingAddressUnit: String { text(PackageResources.host_floating_address_service) }
    public static var releaseScript: String {
        text(PackageResources.host_originals_sh + PackageResources.node_user_files_sh + PackageResources.host_release_sh)
    }
    public static var tunnelScript: String { text(PackageResources.host_pod_tunnel_sh) }
    public static var tunnelUnit: String { text(PackageResources.host_pod_tunnel_service) }
    public static var tunnelTimer: String { text(PackageResources.host_pod_tunnel_timer) }
    public static var proxyScript: String { text(PackageResources.host_api_proxy_sh) }
    public static var proxyUnit: String { text(PackageResources.host_api_proxy_service) }
    public static var proxySocket: String { text(PackageResources.host_api_proxy_socket) }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
