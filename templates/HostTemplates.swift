/// The embedded scripts and units for existing hosts.
public enum HostTemplates {
    /// The prelude of every shell script that runs over SSH.
    public static var common: String { Embedded.host_common_sh }
    public static var surveyScript: String { Embedded.host_survey_sh }
    public static var inspectScript: String { Embedded.host_inspect_sh }
    /// A Perl script.
    public static var probeScript: String { Embedded.host_probe_pl }
    /// A Perl script.
    public static var vrrpProbeScript: String { Embedded.host_vrrp_probe_pl }
    public static var claimScript: String { packageFunctions + Embedded.host_originals_sh + Embedded.host_claim_sh }
    /// Defines `install_missing`.
    public static var packageFunctions: String { Embedded.node_apt_sh + Embedded.host_packages_sh }
    public static var floatingAddressUnit: String { Embedded.host_floating_address_service }
    public static var releaseScript: String { Embedded.host_originals_sh + Embedded.node_user_files_sh + Embedded.host_release_sh }
    /// Follows `common`, and comes before `releaseScript`.
    public static var cleanScript: String { Embedded.host_clean_sh }
    public static var firewallScript: String { Embedded.host_firewall_sh }
    public static var firewallUnit: String { Embedded.host_firewall_service }
    public static var tunnelScript: String { Embedded.host_pod_tunnel_sh }
    public static var tunnelUnit: String { Embedded.host_pod_tunnel_service }
    public static var tunnelTimer: String { Embedded.host_pod_tunnel_timer }
    public static var proxyScript: String { Embedded.host_api_proxy_sh }
    public static var proxyUnit: String { Embedded.host_api_proxy_service }
    public static var proxySocket: String { Embedded.host_api_proxy_socket }
}
