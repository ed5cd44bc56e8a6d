import Bootstrap
import ClusterModel

extension ProbeRules {
    /// Whether any node's pods or Services are cut off, in which case a failed DNS lookup doesn't indicate a DNS problem.
    public var hasNetworkFault: Bool {
        probes.machines.values.contains { machine in
            !machine.result.forwards || !machine.result.reachesService || machine.result.peers.values.contains { $0 != .ok }
        }
    }

    /// Nodes with other problems aren't tested, so the summary says how many were, and names one of the rest.
    var trafficSummary: String {
        let all = state.machines.values.filter(\.isNode).map(\.name)
        let reached = probes.api?.reachedKubelets ?? []
        let failures = probes.api?.kubeletFailures ?? [:]
        let skipped = all.filter { !reached.contains($0) && failures[$0] == nil }
        let count = "\(reached.count) of \(all.count)"
        guard let first = skipped.min() else { return "pods, Services and \(count) kubelets are reachable" }
        guard skipped.count < all.count else { return "not checked, because every node has another problem" }
        return "\(count) nodes reachable; not checked: \(first)" + (skipped.count > 1 ? " and \(skipped.count - 1) more" : "")
    }

    /// Returns the network problems. One problem fails several tests, so only root causes are reported.
    func traffic() -> [Problem] {
        var problems: [Problem] = []
        var faulty: Set<String> = []
        func report(_ machine: String, _ cause: String, _ remedy: Advice) {
            guard faulty.insert(machine).inserted else { return }
            let isStarting = hasJustStarted(machine)
            let problem = Problem(Address(.node, machine), cause, isStarting ? "it has just started; if this lasts, \(remedy)" : remedy)
            problems.append(isStarting ? problem.marked(.ofStartingNode) : problem)
        }

        for (machine, result) in results where !result.forwards {
            report(
                machine, "IP forwarding is off, so its pods are cut off",
                "turn it on: \(ssh(machine, "sysctl -w net.ipv4.ip_forward=1"))")
        }
        for (machine, result) in results {
            guard let link = result.closedLink else { continue }
            report(
                machine, "IP forwarding is off on its link \(link), so other nodes can't reach its pods",
                "turn it on: \(ssh(machine, "sysctl -w net/ipv4/conf/\(link)/forwarding=1"))")
        }
        for (machine, result) in results where !result.filtersBridge {
            report(
                machine, "bridge-nf-call-iptables is off, so its pods get no replies from a Service's pods on the same node",
                "turn it on: \(ssh(machine, "sysctl -w net.bridge.bridge-nf-call-iptables=1"))")
        }
        let pings = results.flatMap { source, result in
            result.peers.sorted { $0.key < $1.key }.map { (source: source, target: $0.key, reach: $0.value) }
        }
        for (target, incoming) in Dictionary(grouping: pings, by: \.target).sorted(by: { $0.key < $1.key }) {
            guard let first = incoming.first, !incoming.contains(where: { $0.reach == .ok }) else { continue }
            if first.reach == .largePackets {
                report(
                    target, "full-size packets from \(first.source) don't reach its pods",
                    "compare the MTUs of its links with the network's: \(ssh(target, "ip link"))")
            } else if first.reach == .lossy {
                report(
                    target, "many packets from \(first.source) to its pods are lost", remedy(for: .lossy, on: target, peer: first.source))
            } else {
                report(
                    target, "no other node reaches its pods\(first.reach == .noTCP ? " over TCP" : "") (tried from \(first.source))",
                    remedy(for: first.reach, on: target, peer: first.source))
            }
        }
        for ping in pings where ping.reach != .ok && !faulty.contains(ping.target) {
            let subject = ping.reach == .largePackets ? "full-size packets from its pods" : "its pods"
            let failure = "\(subject) can't reach the pods of \(ping.target)\(ping.reach == .noTCP ? " over TCP" : "")"
            report(
                ping.source, ping.reach == .lossy ? "many packets between its pods and those of \(ping.target) are lost" : failure,
                remedy(for: ping.reach, on: ping.source, peer: ping.target))
        }
        let hasPodNetwork = problems.isEmpty

        // A node that reaches no API server has a problem of its own.
        for (machine, result) in results where !faulty.contains(machine) && result.apiServers.values.contains(true) {
            for server in result.apiServers.filter({ !$0.value }).keys.sorted() {
                report(
                    server, "pods on \(machine) can't reach its API server, so some connections to the kubernetes Service fail",
                    "allow TCP port \(NodePorts.api) from the nodes and their pods; \(firewallAdvice(on: [server, machine]))")
            }
        }

        // Restarting a kube-proxy that has lost its permissions doesn't help. The condition `controllers` reports that.
        for (machine, result) in results where probes.api?.missingPermissions[.proxy] == nil {
            let remedy: Advice = state.serviceAdvice(on: machine)
            let missesAServer = Set(result.apiServers.values).count > 1
            if !result.reachesService, !missesAServer {
                report(machine, "its pods can't reach Services: the kubernetes Service doesn't answer there", remedy)
            } else if !result.isProxyHealthy {
                report(machine, "kube-proxy fails its health check, so its Service rules are going stale", remedy)
            }
        }
        // Queries are spread over all DNS pods, so one unreachable node makes them fail everywhere.
        if hasPodNetwork { problems += dnsProblems(ignoring: faulty) }
        for (machine, result) in results {
            // A hung containerd can also hang kubelet's health check.
            guard let daemon = [NodeService.containerd, .kubelet].first(where: result.hung.contains) else { continue }
            problems.add(
                Address(.node, machine), "\(daemon.rawValue) runs, but doesn't respond, so no pod can start or stop on it",
                restart(daemon, on: machine))
        }
        for (machine, result) in results where !result.resolvesLocalhost {
            problems.add(
                Address(.node, machine), "it can't resolve localhost, so kubectl port-forward hangs",
                "add the name: \(ssh(machine, script: "echo 127.0.0.1 localhost >>/etc/hosts"))")
        }
        let kubeletFailures = (probes.api?.kubeletFailures ?? [:]).filter { probes.machines[$0.key]?.result.hung.isEmpty != false }
        return problems + kubeletFailures.sorted { $0.key < $1.key }.map { unreachableKubelet(on: $0.key, cause: $0.value) }
    }

    /// Returns the remedy for pod traffic that is lost between two machines. It names a firewall only if something points to one.
    private func remedy(for reach: MachineProbe.Result.Reach, on machine: String, peer: String) -> Advice {
        let cloud = state.desired.spec.cloud
        let ends = [machine, peer]
        switch reach {
        case .largePackets: return "compare the MTUs of its links with the network's: \(ssh(machine, "ip link"))"
        case .noTCP: return "pings arrive, so allow TCP between pods too; \(firewallAdvice(on: ends))"
        case .lossy:
            let counters: Advice = "look for errors and drops on its links: \(ssh(machine, "ip -statistics link"))"
            return droppedPackets(on: ends).map { "\($0); if none is for pods, \(counters)" } ?? counters
        case .unreachable:
            // Both hosts are up, but not even the tunnel's other end responds.
            guard let port = cloud.hosts?.tunnel.port else { break }
            return "allow the tunnel's UDP port \(port) between \(machine) and \(peer), on both and on the way; \(firewallAdvice(on: ends))"
        case .ok, .pods: break
        }
        let routes: Advice = "compare its routes with those of a working node: \(ssh(machine, "ip route show table all"))"
        if let evidence = droppedPackets(on: ends) { return "\(evidence); if none is for pods, \(routes)" }
        guard cloud.provider.traits.createsMachines else { return "\(routes); if they match, reboot the host to set its network up again" }
        return "\(routes)\(state.machines[machine].flatMap(state.replacementAdvice), after: "; if it stays broken, ")"
    }

    /// Returns where to look for a filter that the symptom has already shown to exist.
    func firewallAdvice(on machines: [String]) -> Advice {
        droppedPackets(on: machines) ?? "to see its firewall: \(ssh(machines[0], "iptables-save -c"))"
    }

    /// Describes the first of the machines whose firewall has dropped packets.
    private func droppedPackets(on machines: [String]) -> Advice? {
        for machine in machines {
            guard let chains = probes.machines[machine]?.result.droppingChains, !chains.isEmpty else { continue }
            return "the firewall of \(machine) has dropped packets in \(chains.joined(separator: ", ")), so check those rules: "
                + ssh(machine, "iptables-save -c")
        }
        return nil
    }

    /// Blames the firewall only if kubelet runs steadily and the connection itself fails.
    private func unreachableKubelet(on node: String, cause: String) -> Problem {
        let result = probes.machines[node]?.result
        let kubelet = NodeService.kubelet.rawValue
        let address = Address(.node, node)
        if let count = result?.restarting[kubelet] {
            return Problem(address, "its kubelet keeps restarting (\(count) times)", readLog(of: kubelet, on: node))
        }
        if result?.isKubeletListening == false || result?.uptime ?? .max < 10 {
            return Problem(address, "its kubelet has just started or stopped, and doesn't answer", readLog(of: kubelet, on: node))
        }
        let isBlocked = ["connection refused", "no route to host", "timeout", "timed out", "unreachable"].contains { cause.contains($0) }
        return Problem(
            address, "the API server can't reach its kubelet, so kubectl logs and exec fail: \(cause)",
            isBlocked
                ? "open port \(NodePorts.kubelet) to the control plane; to see its firewall: \(ssh(node, "iptables-save"))"
                : readLog(of: kubelet, on: node))
    }

    private func dnsProblems(ignoring faulty: Set<String>) -> [Problem] {
        guard let service = state.desired.spec.dnsAddress?.description else { return [] }
        let broken = pods.filter { $0.isDNS && probes.machines[$0.node ?? ""]?.result.dns[$0.podIP ?? ""] == false }
        guard broken.isEmpty else {
            return broken.map { pod in
                Problem(
                    Address(.pod, pod.title), "this DNS pod doesn't resolve the cluster's names",
                    "read its log: \(command: "\(state.kubectl) logs --namespace \(pod.namespace) \(pod.name)")")
            }
        }
        let asked = results.filter { $0.result.dns[service] != nil && !faulty.contains($0.machine) }
        let readDNSLog: Advice =
            "read its log: \(command: "\(state.kubectl) logs --namespace \(Validation.systemNamespace) --selector k8s-app=kube-dns")"
        // A response proves that the network works.
        if let (machine, result) = asked.first(where: { $0.result.dnsErrors[service] != nil }), let code = result.dnsErrors[service] {
            return [
                Problem(
                    Address(.addon, AddonSpec.dns),
                    "the DNS Service answers, but doesn't resolve the cluster's names (response code \(code) on \(machine))",
                    readDNSLog)
            ]
        }
        let failed = asked.filter { $0.result.dns[service] == false }
        if !failed.isEmpty, failed.count == asked.count {
            return [
                Problem(
                    Address(.addon, AddonSpec.dns), "no node gets an answer from the DNS Service over UDP",
                    "check its endpoints: \(command: "\(state.kubectl) describe service --namespace \(Validation.systemNamespace) kube-dns")"
                )
            ]
        }
        var problems = failed.map { machine, _ in
            Problem(
                Address(.node, machine), "its pods get no answer from the DNS Service over UDP",
                "open UDP port 53; to see its firewall: \(ssh(machine, "iptables-save"))"
            ).marked(.silentDNS)
        }
        let lossy = asked.filter(\.result.losesQueries).map(\.machine)
        if failed.isEmpty, faulty.isEmpty, let first = lossy.first {
            let others = lossy.count > 1 ? " and \(TerminalText.counted(lossy.count - 1, "other node"))" : ""
            problems.add(
                Address(.addon, AddonSpec.dns), "some DNS queries from pods on \(first)\(others) get no answer",
                "look for a DNS pod that is overloaded, or on a broken node: "
                    + "\(command: "\(state.kubectl) get pods --namespace \(Validation.systemNamespace) --selector k8s-app=kube-dns --output wide")"
            )
        }
        if failed.isEmpty, let machine = asked.first(where: { !$0.result.resolvesOutside })?.machine {
            problems.add(Address(.addon, AddonSpec.dns), "names outside the cluster resolve on \(machine), but not in pods", readDNSLog)
        }
        return problems
    }
}
