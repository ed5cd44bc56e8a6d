import Bootstrap
import ClusterModel

extension HostInventory {
    var usesWireGuard: Bool { network.connectsPods && settings.tunnel.isEncrypted }

    /// Returns the tools that the network needs on a host, in addition to those of every node.
    func networkTools(for role: MachineRole) -> [RequiredTools.Missing] {
        let holdsAddress = role == .controlPlane && settings.floatingAddress != nil
        return (usesWireGuard ? [RequiredTools.Missing(program: "wg", package: "wireguard-tools")] : [])
            + (holdsAddress ? [RequiredTools.Missing(program: "keepalived", package: "keepalived")] : [])
    }

    /// Extends a script from `RequiredTools.check` with the network's tools.
    func toolsCheck(_ nodeCheck: String?, for role: MachineRole) -> String {
        let tools = networkTools(for: role)
        guard !tools.isEmpty else { return nodeCheck ?? ":" }
        return "(\n\(nodeCheck ?? ":")\n)\n" + RequiredTools.check(tools)
    }
}
