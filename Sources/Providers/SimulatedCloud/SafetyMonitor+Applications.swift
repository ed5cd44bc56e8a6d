import ClusterModel

extension SafetyMonitor {
    /// One change that a running plan made to its cluster.
    struct Effect {
        let plan: Plan
        let before: Simulator.Contents
        let after: Simulator.Contents
        let old: Simulator.Network
        let new: Simulator.Network
        let moment: Moment
    }
}

extension SafetyMonitor.Effect {
    /// Returns the applications that want more than one pod, and whose last ready pods this effect took without an excuse.
    /// - Parameter withdrawn: the nodes that don't count as a place for the pods.
    func downedApplications(withdrawn: Set<String>) -> [Application] {
        guard !plan.allows(.skipPodWait), !plan.allows(.forceDrain) else { return [] }
        // Pods on a machine that merely refuses logins may still serve, so they count as survivors but never as a loss.
        let survivors = Set(new.pods.filter { serves($0, in: after) }.compactMap(\.application))
        let ready = old.pods.filter { serves($0, in: before) && before.machines[$0.node ?? ""]?.hangs == false }
        return ready.byApplication.filter { application, lost in
            !survivors.contains(application) && old.wantedPods(of: application) > 1 && !lost.contains(where: allowsDowntime)
                && !lost.allSatisfy { application.isDaemonSet ? losesAllNodes($0) : hasOnlyItsNode($0, besides: withdrawn) }
                && !(plan.volumeMoves ?? []).contains { move in lost.allSatisfy { $0.uses(anyOf: move.claims) } }
        }.keys.sorted()
    }

    func allowsDowntime(_ pod: PodObservation) -> Bool {
        pod.traits?.allowsDowntime == true || old.workload(of: pod)?.annotations[Application.exemptionAnnotation] == "true"
    }

    private func serves(_ pod: PodObservation, in contents: Simulator.Contents) -> Bool {
        // A backup from another cluster has pods on that cluster's machines.
        guard pod.isServing, let machine = contents.machines[pod.node ?? ""], machine.cluster == plan.cluster else { return false }
        return machine.runsPods(moment) || machine.seemsReady(moment)
    }

    /// Returns the nodes that could run the pod once they are admitted and uncordoned.
    private func possibleNodes(for pod: PodObservation) -> [String] {
        old.nodes.filter { node in
            before.machines[node.name] != nil
                && pod.placement.allows(labels: node.labels, taints: node.taints.filter { $0 != DesiredNode.startupTaint })
        }.map(\.name)
    }

    /// Returns the machines that the plan has yet to create in the pool of this one.
    private func successors(of node: String) -> [DesiredMachine] {
        let pool = before.machines[node]?.record.tags[Tag.pool]
        return plan.newMachines.filter { ($0.replaces == node || $0.pool == pool) && after.machines[$0.name] == nil }
    }

    /// Returns whether no other node could run the pod, while its machine is changed in place or replaced without a surge.
    private func hasOnlyItsNode(_ pod: PodObservation, besides withdrawn: Set<String>) -> Bool {
        guard let node = pod.node, possibleNodes(for: pod).allSatisfy({ $0 == node || withdrawn.contains($0) }) else { return false }
        if plan.targets(of: .deleteMachine).contains(node) { return !successors(of: node).isEmpty }
        return plan.targets(of: .drainNode).contains(node) || plan.targets(of: .resizeMachine).contains(node)
    }

    /// Returns whether the plan removes every node of a DaemonSet for good.
    private func losesAllNodes(_ pod: PodObservation) -> Bool {
        let deleted = plan.targets(of: .deleteMachine)
        return possibleNodes(for: pod).allSatisfy { deleted.contains($0) && successors(of: $0).isEmpty }
    }
}
