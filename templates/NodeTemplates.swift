/// The embedded templates of a node's units and scripts.
public enum NodeTemplates {
    public static var apiAddressUnit: String { text(PackageResources.node_api_address_service) }
    public static var apiAddressScript: String { text(PackageResources.node_api_address_sh) }
    public static var apiProbeScript: String { text(PackageResources.node_api_probe_sh) }
    public static var apiWatchUnit: String { text(PackageResources.node_api_watch_service) }
    public static var apiWatchScript: String { text(PackageResources.node_api_watch_sh) }
    public static var autoscalerRelayScript: String { text(PackageResources.node_autoscaler_relay_pl) }
    public static var binaryCheckScript: String { text(PackageResources.node_binary_check_sh) }
    public static var containerdUnit: String { text(PackageResources.node_containerd_service) }
    public static var containerdConfigScript: String { text(PackageResources.node_containerd_config_sh) }
    /// The unit for the controller manager and the scheduler.
    public static var controlPlaneUnit: String { text(PackageResources.node_control_plane_service) }
    public static var etcdBackupScript: String { text(PackageResources.node_etcd_backup_sh) }
    public static var etcdBackupSendScript: String { text(PackageResources.node_etcd_backup_send_sh) }
    public static var etcdBackupUnit: String { text(PackageResources.node_etcd_backup_service) }
    public static var etcdBackupTimer: String { text(PackageResources.node_etcd_backup_timer) }
    public static var etcdDefragmentScript: String { text(PackageResources.node_etcd_defragment_sh) }
    public static var etcdUnit: String { text(PackageResources.node_etcd_service) }
    public static var etcdStartScript: String { text(PackageResources.node_etcd_start_sh) }
    public static var patchCheckScript: String { text(PackageResources.node_patch_check_sh) }
    public static var patchRunScript: String { text(PackageResources.node_patch_run_sh) }
    public static var patchUpgradeScript: String { text(PackageResources.node_apt_sh + PackageResources.node_patch_upgrade_sh) }
    public static var fetchScript: String { text(PackageResources.node_fetch_sh) }
    public static var hostKeyActivateScript: String { text(PackageResources.node_host_key_activate_sh) }
    public static var hostKeyProofScript: String { text(PackageResources.node_host_key_proof_sh) }
    public static var hostKeyStageScript: String { text(PackageResources.node_host_key_stage_sh) }
    /// Sandboxing options for units that only need files and sockets.
    public static var hardening: String { text(PackageResources.node_hardening_conf) }
    public static var installScript: String { text(PackageResources.node_user_files_sh + PackageResources.node_install_sh) }
    public static var keeperUnit: String { text(PackageResources.node_keeper_service) }
    public static var keeperScript: String { text(PackageResources.node_keeper_sh) }
    public static var apiserverUnit: String { text(PackageResources.node_kube_apiserver_service) }
    public static var proxyUnit: String { text(PackageResources.node_kube_proxy_service) }
    public static var kubeletUnit: String { text(PackageResources.node_kubelet_service) }
    public static var kubeletPrepareScript: String { text(PackageResources.node_kubelet_prepare_sh) }
    public static var kubeletSettingsScript: String { text(PackageResources.node_kubelet_settings_sh) }
    public static var networkGateScript: String { text(PackageResources.node_network_gate_sh) }
    public static var observeScript: String { text(PackageResources.node_observe_sh) }
    public static var podBridgeUnit: String { text(PackageResources.node_pod_bridge_service) }
    public static var probeScript: String { text(PackageResources.node_probe_sh) }
    public static var podProbeScript: String { text(PackageResources.node_pod_probe_sh) }
    public static var podBridgeScript: String { text(PackageResources.node_pod_bridge_sh) }
    public static var requiredToolsScript: String { text(PackageResources.node_required_programs_sh) }
    public static var setupScript: String { text(PackageResources.node_setup_sh) }
    public static var spotNoticeUnit: String { text(PackageResources.node_spot_notice_service) }
    public static var spotNoticeScript: String { text(PackageResources.node_spot_notice_sh) }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
