public import ClusterModel
import Templates

/// `slipway serve` on a control plane machine.
enum NodeKeeper {
    static let name = "slipway-keeper"
    static let unit = "\(name).service"
    /// The folder for the keeper's downloads.
    static let folder = "/opt/slipway/keeper"
    /// The keeper's `$HOME`, where the operator of the hosts puts keys and credentials.
    static let home = "/etc/slipway-keeper"
    static let dropIn = NodePaths.unit("\(NodeService.kubelet.unit).d/\(name).conf")
    /// The files that the service runs from.
    static let paths: Set<String> = [NodePaths.script(name), NodePaths.unit(unit)]

    /// Removes the keeper from a machine that no longer needs it. Exit status 5 means that systemd doesn't know the unit.
    static let removalScript = """
        systemctl stop \(unit) 2>/dev/null || [ $? = 5 ]
        systemctl reset-failed \(unit) 2>/dev/null || true
        rm -rf \(folder) /run/slipway/keeper \(dropIn) \(NodePaths.unit(unit))
        """
}

/// The cloud's API token on a control plane machine that runs a keeper.
public enum KeeperToken {
    /// An environment file that only root can read. It isn't node content, so no digest depends on it, and it goes with the keeper.
    public static let path = "\(NodeKeeper.folder)/token"
    /// The keeper reads the file only when it starts.
    public static let stopScript = HostScript(.repair, "systemctl stop \(NodeKeeper.unit)")
    public static let startScript = HostScript(.repair, "systemctl start --no-block \(NodeKeeper.unit)")
    /// The unit of a machine that has a keeper.
    public static let unitPath = NodePaths.unit(NodeKeeper.unit)

    /// Returns the file's content, or nil if there is no token or the cloud needs none.
    public static func file(_ token: Secret?, on provider: CloudProvider) -> [UInt8]? {
        guard let token, let variable = provider.traits.credentialVariables.first else { return nil }
        return Array("\(variable)=".utf8) + token.reveal() + Array("\n".utf8)
    }
}

extension NodeRenderer {
    mutating func addKeeper(_ keeper: KeeperSpec) throws {
        var variables: [(String, String)] = [("HOME", NodeKeeper.home), ("SLIPWAY_CACHE", "\(NodeKeeper.folder)/cache")]
        var command: CommandText
        if let package = keeper.package, let digest = keeper.sha256 {
            addScript(NodeKeeper.name, NodeTemplates.keeperScript, effect: .nothing)
            addScript("\(NodeKeeper.name)-fetch", NodeTemplates.fetchScript, effect: .nothing)
            let url: String = package.hasPrefix("/") ? "file://\(package.replacing("%", with: "%25"))" : package
            command = CommandText(
                NodePaths.script(NodeKeeper.name), url, digest, KeeperProgram.parent, "serve", "run", input.cluster.name, "--yes",
                "--inside")
        } else {
            command = CommandText(KeeperProgram.executable, "serve", "run", input.cluster.name, "--yes", "--inside")
            variables.append(("LD_LIBRARY_PATH", KeeperProgram.libraries))
        }
        command.flag("state", keeper.store)
        if let key = keeper.kmsKey { command.flag("kms-key", key) }
        command.flag("port", NodePorts.keeper)
        if keeper.exposeMetrics == true { command.flag("address", input.late.address) }
        command.flag("sockets", "/run/slipway/keeper")
        command.flag("output", "json")
        if let region = input.region { variables.append(("AWS_REGION", region)) }
        let token = input.provider.traits.credentialVariables.isEmpty ? "" : "\nEnvironmentFile=-\(KeeperToken.path)"
        let values: [String: String] = [
            "command": command.text, "environment": environment(variables) + token, "own": "\(NodeKeeper.home)/environment",
        ]
        let unit = withProxy(try unitText(NodeTemplates.keeperUnit, values: values))
        addConfiguration(NodePaths.unit(NodeKeeper.unit), unit, part: .pool, effect: .nothing)
        // Kubelet's unit starts the keeper after a reboot, and on hosts after a `stop`.
        addConfiguration(NodeKeeper.dropIn, "[Unit]\nWants=\(NodeKeeper.unit)\n", part: .pool, effect: .nothing)
    }
}
