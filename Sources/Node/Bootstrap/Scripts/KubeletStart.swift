public import ClusterModel

/// A kubelet registers its node while it still sets up its firewall rules, and only then begins to watch containers ("PLEG").
public enum KubeletStart {
    /// Waits until kubelet watches containers, for three seconds at most. Only its journal says when that is.
    /// - Returns: nil if the node says that it does, or if this release reports again by itself once it does.
    public static func waitScript(for node: NodeObservation, version: KubernetesVersion) -> String? {
        guard VersionGates(version).isLegacy,
            node.conditions.contains(where: { $0.type == "Ready" && $0.message.contains("PLEG is not healthy") })
        else { return nil }
        let journal = "journalctl --no-pager --output=cat --boot --unit=\(NodeService.kubelet.unit)"
        return "timeout 3 sh -c 'until \(journal) | grep -qF \"kubelet main sync loop\"; do sleep 0.2; done'"
    }
}
