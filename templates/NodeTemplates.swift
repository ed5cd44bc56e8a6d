/// The embedded templates of a node's units and scripts.
public enum NodeTemplates {
    public static var apiAddressUnit: String { Embedded.node_api_address_service }
    public static var apiAddressScript: String { Embedded.node_api_address_sh }
    public static var apiProbeScript: String { Embedded.node_api_probe_sh }
    public static var apiWatchUnit: String { Embedded.node_api_watch_service }
    public static var apiWatchScript: String { Embedded.node_api_watch_sh }
    public static var autoscalerRelayScript: String { Embedded.node_autoscaler_relay_pl }
    public static var binaryCheckScript: String { Embedded.node_binary_check_sh }
    public static var containerdUnit: String { Embedded.node_containerd_service }
    public static var containerdConfigScript: String { Embedded.node_containerd_config_sh }
    /// The unit for the controller manager and the scheduler.
    public static var controlPlaneUnit: String { Embedded.node_control_plane_service }
    public static var etcdBackupScript: String { Embedded.node_etcd_backup_sh }
    public static var etcdBackupSendScript: String { Embedded.node_etcd_backup_send_sh }
    public static var etcdBackupUnit: String { Embedded.node_etcd_backup_service }
    public static var etcdBackupTimer: String { Embedded.node_etcd_backup_timer }
    public static var etcdDefragmentScript: String { Embedded.node_etcd_defragment_sh }
    public static var etcdctlScript: String { Embedded.node_etcdctl_sh }
    public static var etcdUnit: String { Embedded.node_etcd_service }
    public static var etcdStartScript: String { Embedded.node_etcd_start_sh }
    public static var patchCheckScript: String { Embedded.node_patch_check_sh }
    public static var patchRunScript: String { Embedded.node_patch_run_sh }
    public static var patchUpgradeScript: String { Embedded.node_apt_sh + Embedded.node_patch_upgrade_sh }
    public static var volumeReceiveScript: String { Embedded.node_volume_receive_sh }
    public static var volumeSendScript: String { Embedded.node_volume_send_sh }
    public static var fetchScript: String { Embedded.node_fetch_sh }
    public static var hostKeyActivateScript: String { Embedded.node_host_key_activate_sh }
    public static var hostKeyProofScript: String { Embedded.node_host_key_proof_sh }
    public static var hostKeyStageScript: String { Embedded.node_host_key_stage_sh }
    /// Sandboxing options for units that only need files and sockets.
    public static var hardening: String { Embedded.node_hardening_conf }
    public static var installScript: String { Embedded.node_user_files_sh + Embedded.node_install_sh }
    public static var keeperUnit: String { Embedded.node_keeper_service }
    public static var keeperScript: String { Embedded.node_keeper_sh }
    public static var apiserverUnit: String { Embedded.node_kube_apiserver_service }
    public static var proxyUnit: String { Embedded.node_kube_proxy_service }
    public static var kubeletUnit: String { Embedded.node_kubelet_service }
    public static var kubeletPrepareScript: String { Embedded.node_kubelet_prepare_sh }
    public static var kubeletSettingsScript: String { Embedded.node_kubelet_settings_sh }
    public static var localAPINameScript: String { Embedded.node_local_api_name_sh }
    public static var networkGateScript: String { Embedded.node_network_gate_sh }
    public static var observeScript: String { Embedded.node_observe_sh }
    public static var podBridgeUnit: String { Embedded.node_pod_bridge_service }
    public static var probeScript: String { Embedded.node_probe_sh }
    public static var podProbeScript: String { Embedded.node_pod_probe_sh }
    public static var connectionProbeScript: String { Embedded.node_connection_probe_sh }
    public static var podBridgeScript: String { Embedded.node_pod_bridge_sh }
    public static var requiredToolsScript: String { Embedded.node_required_programs_sh }
    public static var setupScript: String { Embedded.node_setup_sh }
    public static var spotNoticeUnit: String { Embedded.node_spot_notice_service }
    public static var spotNoticeScript: String { Embedded.node_spot_notice_sh }
}
