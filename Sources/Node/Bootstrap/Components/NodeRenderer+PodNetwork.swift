import ClusterModel
import Templates

/// The bridge that a machine's pods are attached to.
enum PodBridge {
    static let name = "cni0"

    /// Returns a MAC address derived from the bridge's IP address.
    static func hardwareAddress(_ address: IPv4Address) -> String {
        "0a:58:"
            + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: address.rawValue >> $0) }.hexadecimal
            .enumerated().map { $0.offset > 0 && $0.offset % 2 == 0 ? ":\($0.element)" : "\($0.element)" }.joined()
    }
}

extension NodeRenderer {
    /// The folder in which containerd looks for CNI plugins.
    var cniBinaries: String { input.network.connectsPods ? ownCNIBinaries : NodePaths.sharedCNIBinaries }

    private var ownCNIBinaries: String { companions.map { NodeBinary.folder(.cniPlugins, $0.cniPlugins) } ?? NodePaths.cniPlugins }

    mutating func addPodNetwork() throws {
        let isOwn = input.network.connectsPods
        let bridge = [
            ("BRIDGE", PodBridge.name), ("BRIDGE_ADDRESS", "\(input.bridgeAddress)/\(input.podCIDR.prefix)"),
            ("BRIDGE_MAC", PodBridge.hardwareAddress(input.bridgeAddress)),
        ]
        addScript("slipway-pod-bridge", NodeTemplates.podBridgeScript, effect: .restart([.podBridge]))
        addUnit(
            .podBridge, part: .machine, effect: isOwn ? .replace : .restart([.podBridge]),
            try unitText(
                NodeTemplates.podBridgeUnit,
                values: [
                    "environment": environment(
                        isOwn ? bridge : [("CNI_PROGRAMS", ownCNIBinaries), ("CNI_SHARED", NodePaths.sharedCNIBinaries)]),
                    "command": UnitQuoting.argument(NodePaths.script("slipway-pod-bridge")),
                ]))
        folders.append(NodeFolder("/etc/cni/net.d", mode: 0o755))
        guard isOwn else { return }
        // Pods keep their addresses, so a change of the pod range replaces the machine.
        addConfiguration(
            "/etc/cni/net.d/10-slipway.conflist", CanonicalJSON.text(conflist, pretty: true) + "\n", part: .machine, effect: .replace)
    }

    /// The CNI configuration. It has no loopback plugin, because the runtime sets up loopback itself.
    private var conflist: JSONValue {
        var bridge: [String: JSONValue] = [
            "type": "bridge", "bridge": .string(PodBridge.name), "isGateway": true, "hairpinMode": true, "ipMasq": false,
            "ipam": [
                "type": "host-local",
                "ranges": [[["subnet": .string(input.podCIDR.description), "gateway": .string(input.bridgeAddress.description)]]],
                "routes": [["dst": "0.0.0.0/0"]],
            ],
        ]
        bridge["mtu"] = input.podMTU.map { .int($0) }
        return [
            "cniVersion": "0.4.0", "name": "slipway",
            "plugins": [.object(bridge), ["type": "portmap", "capabilities": ["portMappings": true]]],
        ]
    }
}
