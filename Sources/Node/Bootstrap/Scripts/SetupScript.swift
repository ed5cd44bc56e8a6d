public import ClusterModel
import Templates

/// Runs the setup script from the spec.
public enum SetupScript {
    public static let path = NodePaths.script("slipway-setup")
    public static let timeoutSeconds = 600
    /// The exit statuses of timeout(1) for a script that it had to end.
    public static let timeoutStatuses: [Int32] = [124, 137]

    /// A script that exits with the setup script's status. After a failure it prints the end of the output.
    public static let runner = HostScript(
        .runSetupScript, "SCRIPT=\(path.shellWord) LIMIT=\(timeoutSeconds)\n" + ProxyFile.load + NodeTemplates.setupScript)
}
