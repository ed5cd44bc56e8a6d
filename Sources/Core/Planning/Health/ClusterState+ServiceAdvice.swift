public import ClusterModel

extension ClusterState {
    /// Returns what to do if Services don't work on a machine.
    public func serviceAdvice(on machine: String) -> Advice {
        if desired.spec.network.runsKubeProxy { return "restart kube-proxy: \(ssh(machine, "systemctl restart kube-proxy"))" }
        return "kube-proxy is off, so check that the pod network replaces it, and runs on this node: "
            + "\(kubectl) get pods --all-namespaces --field-selector spec.nodeName=\(machine)"
    }
}
