import ClusterModel
import Templates

extension NodeRenderer {
    /// Adds the unit for the API's virtual address. It runs on every control plane node, and VRRP decides which one holds the address.
    mutating func addAPIAddress() throws {
        addScript("slipway-api-address", NodeTemplates.apiAddressScript, effect: .restart([.apiAddress]))
        addScript("slipway-api-probe", NodeTemplates.apiProbeScript, effect: .restart([.apiAddress]))
        let client = "\(NodePaths.pki)/apiserver-kubelet-client"
        let probe = [
            NodePaths.script("slipway-api-probe"), NodePaths.authority(.kubernetes), client + ".crt", client + ".key",
            "https://127.0.0.1:\(NodePorts.api)/readyz",
        ].joined(separator: " ")
        addUnit(
            .apiAddress, part: .machine,
            try unitText(
                NodeTemplates.apiAddressUnit,
                values: [
                    "environment": environment([
                        ("MACHINE_ADDRESS", input.late.address), ("API_ADDRESS", input.late.apiAddress),
                        ("VRRP_ID", String(virtualRouter)), ("PROBE", probe),
                    ]),
                    "command": UnitQuoting.argument(NodePaths.script("slipway-api-address")),
                ]))
    }

    /// The VRRP router ID (1 to 255). It is derived from the cluster UID, so clusters that share a network usually differ.
    private var virtualRouter: Int { (Int(input.cluster.uid.prefix(4), radix: 16) ?? 0) % 255 + 1 }
}
