import Bootstrap
import ClusterModel
import Templates

/// The unit with which a host closes the cluster's ports to everyone but the other hosts and their pods.
struct HostFirewall {
    static let unit = "slipway-firewall.service"
    static let settingsPath = "/var/lib/slipway-host/firewall"
    /// The file with the addresses of all hosts. `PeerTable` writes it, because it is the same on each of them.
    static let membersPath = "/var/lib/slipway-host/members"
    private static let unitPath = "\(NodePaths.units)/\(unit)"
    private static let scriptPath = "\(NodePaths.scripts)/slipway-firewall"

    private let settings: String

    /// Returns nil if the ports stay open.
    init?(on role: MachineRole, inventory: HostInventory) {
        guard inventory.closesPorts else { return nil }
        settings = """
            MEMBERS=\(Self.membersPath)
            PORTS=\(Self.ports(on: role, inventory: inventory).map(\.description).joined(separator: ","))
            POD_CIDR=\(inventory.network.podCIDR)
            POD_LINKS="\(inventory.network.connectsPods ? "cni0 slipway0" : "+")"
            API_SOURCES="\(inventory.apiSources.map(\.description).joined(separator: " "))"
            """
    }

    /// Includes the ports that are on loopback by default, because a component's flags can move them. An etcd on a worker is its owner's.
    private static func ports(on role: MachineRole, inventory: HostInventory) -> [Int] {
        let limitsAPI = !inventory.apiSources.isEmpty
        var node = [NodePorts.kubeletHealth, NodePorts.proxyMetrics, NodePorts.kubelet, NodePorts.proxyHealth]
        if inventory.settings.loadBalancerAddresses != nil { node += [NodePorts.loadBalancerMetrics, NodePorts.loadBalancerHealth] }
        guard role == .controlPlane else { return node }
        return [NodePorts.etcdClient, NodePorts.etcdPeer, NodePorts.etcdMetrics] + (limitsAPI ? [NodePorts.api] : []) + node
            + [NodePorts.controllerManager, NodePorts.scheduler]
    }

    /// Returns the text of `membersPath`. A host whose cluster address is a second address connects from its login address.
    static func addresses(of members: [HostInventory.Member]) -> String {
        Set(members.flatMap { [$0.address ?? $0.host.address, $0.host.address] }).sorted().map(\.description).joined(separator: "\n")
    }

    var files: [PeerTable.File] { Self.files(settings: settings) }

    static func files(settings: String) -> [PeerTable.File] {
        [(settingsPath, "644", settings), (scriptPath, "755", HostTemplates.firewallScript), (unitPath, "644", HostTemplates.firewallUnit)]
    }

    /// A script that prints `closed PORT,...` if the host closes ports.
    static let closedPortsScript = "sed -n 's/^PORTS=/closed /p' \(settingsPath) 2>/dev/null"

    static let removalScript = """
        if [ -e \(unitPath) ]; then
            switch_off \(unit)
            [ ! -e \(scriptPath) ] || sh \(scriptPath) remove
            rm -f \(scriptPath) \(settingsPath) \(membersPath) \(unitPath)
            systemctl daemon-reload
        fi
        """
}
