import Bootstrap
import ClusterModel

/// The pods and namespaces that don't go away.
extension ProbeRules {
    /// One problem for each ready node that can't stop a pod.
    var unstoppedPods: [Problem] {
        guard let now else { return [] }
        let ready = Set(nodes.filter(\.isReady).map(\.name))
        let stuck = pods.filter { $0.isOverdue(at: now) && !$0.waitsOnlyForFinalizers && ready.contains($0.node ?? "") }
        return Dictionary(grouping: stuck) { $0.node ?? "" }.sorted { $0.key < $1.key }.map { node, pods in
            let titles = TerminalText.listed(pods.map(\.title).sorted(), atMost: 3)
            let log: Advice = "read kubelet's log: \(state.log(of: .kubelet, on: node))"
            let running = pods.filter { $0.isStopped != true }.map(\.uid).sorted()
            let next: Advice =
                running.isEmpty ? "a volume may not unmount, so \(log)" : "\(killShims(of: running, on: node)); if that fails, \(log)"
            return Problem(
                Address(.node, node),
                "it can't stop \(titles), which \(pods.count == 1 ? "is" : "are") minutes past the grace period",
                "\(next)\(state.machines[node].flatMap(state.replacementAdvice), after: "; if it stays broken, ")")
        }
    }

    /// containerd kills a pod's containers when their shim has gone. A restart of containerd would leave the shim as it is.
    private func killShims(of uids: [String], on node: String) -> Advice {
        let filters = uids.prefix(10).map { "labels.\\\"io.kubernetes.pod.uid\\\"==\($0.shellWord)" }.joined(separator: " ")
        let script = "for id in $(ctr -n k8s.io containers ls -q \(filters)); do pkill -KILL -f \"shim.* -id $id\" || true; done"
        return "kill what runs them: \(ssh(node, script: script))"
    }

    var stuckDeletions: [Warning] {
        guard let now else { return [] }
        let held = pods.filter { $0.isOverdue(at: now) && $0.waitsOnlyForFinalizers }.sorted { $0.title < $1.title }
        let podWarnings = Dictionary(grouping: held) { $0.finalizers ?? [] }.values.sorted { $0[0].title < $1[0].title }.map { pods in
            let pod = pods[0]
            return warning(
                .stuckDeletion,
                "the finalizer \((pod.finalizers ?? []).joined(separator: ", ")) keeps the pod "
                    + "\(TerminalText.listed(pods.map(\.title), atMost: 3)) from being deleted",
                release("pod", pod.name, in: pod.namespace))
        }
        // A namespace waits for its pods, which either have time left or are reported themselves.
        let withPods = Set(pods.filter(\.isEnding).map(\.namespace))
        let namespaces = (probes.api?.endingNamespaces ?? []).filter { now - $0.since >= PodObservation.overdueAfter }
        return podWarnings
            + namespaces.compactMap { namespace in
                guard withPods.contains(namespace.name) else { return warning(about: namespace) }
                guard let pod = pods.first(where: { $0.namespace == namespace.name && $0.isOverdue(at: now) }) else { return nil }
                return warning(
                    .stuckDeletion, "the namespace \(namespace.name) isn't deleted, because its pod \(pod.name) isn't",
                    "see why: \(command: "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")")
            }
    }

    private func warning(about namespace: EndingNamespace) -> Warning {
        let subject = "the namespace \(namespace.name)"
        if let object = namespace.blockers.first {
            return warning(
                .stuckDeletion,
                "the finalizer \(object.finalizers.joined(separator: ", ")) of \(object.resource)/\(object.name) keeps \(subject) from being deleted",
                release(object.resource, object.name, in: namespace.name))
        }
        if let own = namespace.own {
            return warning(
                .stuckDeletion, "the finalizer \(own.finalizers.joined(separator: ", ")) keeps \(subject) from being deleted",
                release("namespace", namespace.name, in: nil))
        }
        return warning(
            .stuckDeletion, (["\(subject) isn't deleted"] + namespace.reasons.prefix(1)).joined(separator: ": "),
            "see what it waits for: \(command: "\(state.kubectl) describe namespace \(namespace.name)")")
    }

    private func release(_ resource: String, _ name: String, in namespace: String?) -> Advice {
        let place = namespace.map { ["--namespace", $0] } ?? []
        let patch = #"{"metadata":{"finalizers":null}}"#
        return "start the controller that owns the finalizer; if it is gone for good, skip its cleanup: "
            + "\(command: "\(state.kubectl) patch \(resource) \(words: place) \(name) --type merge --patch \(patch)")"
    }
}
