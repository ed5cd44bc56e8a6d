/// The embedded scripts and configuration for local machines.
public enum LocalTemplates {
    /// Builds the machine image on the host.
    public static var imageScript: String { Embedded.local_image_sh }
    /// Runs on the host to start a machine.
    public static var joinScript: String { Embedded.local_join_sh }
    public static var startScript: String { Embedded.local_start_sh }
    /// Continues the start in the machine's own mount namespace.
    public static var launchScript: String { Embedded.local_launch_sh }
    /// Runs in the machine at boot.
    public static var setupScript: String { Embedded.local_setup_sh }
    public static var setupUnit: String { Embedded.local_setup_service }
    public static var sshdConfiguration: String { Embedded.local_sshd_conf }
    public static var journaldConfiguration: String { Embedded.local_journald_conf }
    public static var systemConfiguration: String { Embedded.local_system_conf }
}
