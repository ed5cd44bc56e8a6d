import Bootstrap
import ClusterModel

/// The faults of nodes that only their users' pods show.
extension ProbeRules {
    var podStarts: [Problem] { PodStarts.failures(of: pods, events: probes.api?.startEvents ?? [], now: now).map(problem) }

    /// The problem of the only node that fails pulls, if it gets no answer for several images.
    var failedPulls: [Problem] { nodeWithoutRegistries(among: PodStarts.pullFailures(of: pods, now: now)).map { [problem(of: $0)] } ?? [] }

    var pullWarnings: [Warning] {
        let failures = PodStarts.pullFailures(of: pods, now: now)
        guard nodeWithoutRegistries(among: failures) == nil else { return [] }
        return failures.uniqued(by: \.node).sorted { $0.node < $1.node }.map { failure in
            warning(
                .imagePull, at: Address(.node, failure.node),
                "\(failure.node) can't pull the image of \(failure.pod.title), which other nodes run: \(failure.message)",
                "check that the registry still has the image; if it does, \(remedy(for: failure))")
        }
    }

    private func nodeWithoutRegistries(among failures: [PodStarts.Failure]) -> PodStarts.Failure? {
        // The errors of Go's resolver, its TCP and TLS clients, and a deadline.
        let signs = ["dial tcp", "proxyconnect", "x509:", "TLS handshake", "i/o timeout", "deadline exceeded"]
        let unanswered = failures.filter { signs.contains(where: $0.message.contains) }
        guard Set(unanswered.map(\.node)).count == 1, Set(unanswered.map(\.pod.details?.unpulledImage)).count > 1 else { return nil }
        return unanswered.first
    }

    private func problem(of failure: PodStarts.Failure) -> Problem {
        let work =
            switch failure.stage {
            case .mount: "mount the volumes"
            case .sandbox: "create the sandboxes"
            case .pull: "pull the images"
            case .container: "create the containers"
            }
        return Problem(
            Address(.node, failure.node), "it keeps failing to \(work) of pods, such as \(failure.pod.title): \(failure.message)",
            remedy(for: failure))
    }

    private func remedy(for failure: PodStarts.Failure) -> Advice {
        func log(of unit: NodeService) -> Advice {
            "read \(unit.rawValue)'s log: \(state.log(of: unit, on: failure.node))"
        }
        if failure.stage == .pull { return "check the node's resolver, proxy and firewall, and \(log(of: .containerd))" }
        if failure.stage == .container {
            let replacement = state.machines[failure.node].flatMap(state.replacementAdvice)
            return "\(log(of: .containerd))\(replacement, after: "; if its images are damaged, ")"
        }
        let plugin = failure.message.firstMatch(of: /plugin type="([^"]+)"/).map { String($0.1) }
        if state.desired.spec.network.connectsPods, !["bridge", "portmap", "loopback"].contains(plugin ?? "bridge") {
            return "that plugin isn't Slipway's, so delete its file if it is left over from another pod network: "
                + ssh(failure.node, "ls /etc/cni/net.d")
        }
        // Any other error arose in kubelet, before it called the runtime.
        return log(of: failure.stage == .sandbox && failure.message.contains("rpc error") ? .containerd : .kubelet)
    }

    /// One problem for each node on which ready pods have the same address. Other pods may still show an address that they have lost.
    var sharedAddresses: [Problem] {
        let ready = Set(nodes.filter(\.isReady).map(\.name))
        var first: [String: Int] = [:]
        var problems: [String: Problem] = [:]
        for (index, pod) in pods.enumerated() where pod.isServing && pod.details?.usesHostNetwork != true {
            guard let address = pod.podIP, let node = pod.node, ready.contains(node) else { continue }
            guard let other = first.updateValue(index, forKey: address).map({ pods[$0] }), problems[node] == nil else { continue }
            problems[node] = Problem(
                Address(.node, node),
                "the pods \(other.title) and \(pod.title) both have the address \(address), so each gets the other's requests",
                "it has lost track of its pods' addresses, so give all of them new ones: "
                    + "\(command: "\(state.kubectl) drain \(node) --ignore-daemonsets"); then: \(command: "\(state.kubectl) uncordon \(node)"); "
                    + "and restart the pods of DaemonSets")
        }
        return problems.sorted { $0.key < $1.key }.map(\.value)
    }

    var closedHostPorts: [Problem] {
        let closed = Dictionary(uniqueKeysWithValues: results.map { ($0.machine, $0.result.closedHostPorts) }).filter { !$0.value.isEmpty }
        guard !closed.isEmpty else { return [] }
        return pods.compactMap { pod in
            guard pod.isServing, let node = pod.node,
                let port = pod.details?.forwardedPorts?.first(where: { closed[node]?.contains($0.hostPort) == true })
            else { return nil }
            return Problem(
                Address(.node, node), "its port \(port.hostPort) doesn't lead to the pod \(pod.title), although the pod listens",
                "the rules of host ports are written only when a pod starts, so restart it: "
                    + "\(command: "\(state.kubectl) delete pod --namespace \(pod.namespace) \(pod.name)")")
        }
    }
}
