public import ClusterModel
import Templates

extension NodeRenderer {
    /// Adds the unit for the API's virtual address. It runs on every control plane node, and VRRP decides which one holds the address.
    mutating func addAPIAddress() throws {
        addScript("slipway-api-address", NodeTemplates.apiAddressScript, effect: .restart([.apiAddress]))
        addScript("slipway-api-probe", NodeTemplates.apiProbeScript, effect: .restart([.apiAddress]))
        addUnit(
            .apiAddress, part: .machine,
            try unitText(
                NodeTemplates.apiAddressUnit,
                values: [
                    "environment": environment(
                        APIAddress.environment(machine: input.late.address, api: input.late.apiAddress, cluster: input.cluster)),
                    "command": UnitQuoting.argument(NodePaths.script("slipway-api-address")),
                ]))
    }
}

/// The settings of the script that holds the API's virtual address.
public enum APIAddress {
    public static func environment(machine: String, api: String, cluster: ClusterIdentity, routerID: Int? = nil) -> [(String, String)] {
        let client = "\(NodePaths.pki)/apiserver-kubelet-client"
        let probe = [
            NodePaths.script("slipway-api-probe"), NodePaths.authority(.kubernetes), client + ".crt", client + ".key",
            "https://127.0.0.1:\(NodePorts.api)/readyz",
        ].joined(separator: " ")
        // The default router ID is derived from the cluster UID, so clusters that share a network usually differ.
        let derived: Int = (Int(cluster.uid.prefix(4), radix: 16) ?? 0) % 255 + 1
        return [("MACHINE_ADDRESS", machine), ("API_ADDRESS", api), ("VRRP_ID", String(routerID ?? derived)), ("PROBE", probe)]
    }
}
