import ClusterModel

extension DNSPods {
    /// The timeout for DNS pods that an earlier step has moved to be ready, and for their budget to allow an eviction.
    private static let settleTimeout: Duration = .seconds(30)
    private static let startTimeout: Duration = .seconds(180)

    /// Evicts one DNS pod if all share a node. The scheduler spreads new pods, but never moves one that runs.
    static func spread(state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws -> StepOutcome {
        let lines = ProgressOnChange(context.progress)
        // The number of pods before the eviction, or zero if there is nothing to do.
        let count = try await context.poll(every: .milliseconds(500), for: Self.settleTimeout, acts: true, lines: lines) { _ -> Int? in
            let dns = try await DNSPods(in: cluster)
            guard dns.pods.count > 1, dns.nodes.count < 2 else { return 0 }
            guard dns.areReady else {
                lines.report("waiting until the DNS pods are ready")
                return nil
            }
            guard let pod = try await dns.podToMove(among: try await cluster.nodes()) else { return 0 }
            switch try await cluster.evict(pod) {
            case .accepted:
                lines.report("moving \(pod.title) to another node")
                return dns.pods.count
            case .gone: return nil
            case .blocked(let reason), .failed(let reason), .impossible(let reason):
                lines.report("can't move \(pod.title): \(reason)")
                return nil
            }
        }
        // Pods that share a node still work, so this doesn't fail a command that has done everything else. `validate` reports them.
        guard let count, count > 0 else { return .unchanged }
        let moved = try await context.poll(every: .milliseconds(500), for: Self.startTimeout, lines: lines) { _ -> DNSPods? in
            let dns = try await DNSPods(in: cluster)
            return dns.pods.count(where: \.isReady) >= count ? dns : nil
        }
        guard let moved else {
            throw SlipwayError(
                .failed, doing: "moving a DNS pod to another node", cause: "the new pod wasn't ready after \(Self.startTimeout)",
                hint: "see why: \(state.kubectl) describe pods --namespace \(DNSPods.namespace) "
                    + "--selector \(DNSPods.label.key)=\(DNSPods.label.value)")
        }
        if moved.nodes.count == 1 { lines.report("the scheduler chose the same node again") }
        return .changed
    }
}
