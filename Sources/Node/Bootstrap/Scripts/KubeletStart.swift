public import ClusterModel

/// Handles kubelet registering its node while it is still setting up firewall rules, before it starts watching containers (PLEG).
public enum KubeletStart {
    /// Returns a script that waits up to three seconds for kubelet to watch containers, which only its journal reveals. Returns nil if the
    /// node doesn't report PLEG as unhealthy, or if this release updates its status by itself.
    public static func waitScript(for node: NodeObservation, version: KubernetesVersion) -> HostScript? {
        guard VersionGates(version).isLegacy,
            node.conditions.contains(where: { $0.type == "Ready" && $0.message.contains("PLEG is not healthy") })
        else { return nil }
        let journal = "journalctl --no-pager --output=cat --boot --unit=\(NodeService.kubelet.unit)"
        return HostScript(.waitForKubelet, "timeout 3 sh -c 'until \(journal) | grep -qF \"kubelet main sync loop\"; do sleep 0.2; done'")
    }
}
