public import ClusterModel
import Templates

/// The control plane machines that a worker's API proxy chooses from. The list isn't node content, so a new control plane machine restarts
/// nothing on the workers.
public enum APIServerList {
    /// The folder of the hosts provider's table of peers, because both use the same proxy.
    fileprivate static let folder = "/var/lib/slipway-host"
    public static let path = "\(folder)/peers"

    public static func text(of state: ClusterState) -> String {
        state.apiMachines.compactMap { machine in machine.address.map { "\(machine.podCIDR) \($0) \(machine.role.rawValue)\n" } }.joined()
    }
}

extension NodeRenderer {
    /// Adds the proxy that leads a worker's 127.0.0.1:6443 to a ready API server.
    mutating func addAPIProxy() {
        let name = "slipway-api-proxy"
        addScript(name, HostTemplates.proxyScript, effect: .nothing)
        addConfiguration("\(APIServerList.folder)/settings", "PEERS=\(APIServerList.path)\n", part: .pool, effect: .nothing)
        addConfiguration(NodePaths.unit("\(name).service"), HostTemplates.proxyUnit, part: .pool, effect: .nothing)
        addConfiguration(NodePaths.unit("\(name).socket"), HostTemplates.proxySocket, part: .pool, effect: .nothing)
        // The proxy's clients open its socket, also after a reboot.
        let clients: [NodeService] = input.network.runsKubeProxy ? [.kubelet, .proxy] : [.kubelet]
        for client in clients {
            addConfiguration(
                NodePaths.unit("\(client.unit).d/\(name).conf"), "[Unit]\nWants=\(name).socket\nAfter=\(name).socket\n", part: .pool,
                effect: .nothing)
        }
    }
}
