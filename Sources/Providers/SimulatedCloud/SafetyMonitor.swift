import ClusterModel
import Synchronization

/// Checks after every simulated change that no workload was harmed. It uses the simulator's own machines and pods, not the planner's
/// observations.
public final class SafetyMonitor: Sendable {
    public enum Rule: Sendable {
        /// A drained worker is not deleted, and the next one is not cordoned, until the evicted pods are ready again.
        case podsRunAgain
        /// A machine with a working, admitted node is drained before it is stopped or deleted.
        case drainFirst
    }

    private struct State {
        var violations: [String] = []
        var allowed: Set<Rule> = []
        /// The steps of the plan that `replacements` belongs to.
        var steps: [Step] = []
        /// The UIDs of the pods that replace evicted ones, by drained node.
        var replacements: [String: Set<String>] = [:]

        mutating func report(_ rule: Rule, _ text: String) {
            if !allowed.contains(rule) { violations.append("\(rule): \(text)") }
        }
    }

    private let state = Mutex(State())

    public init() {}

    public var violations: [String] { state.withLock { $0.violations } }

    /// Turns a rule off, for a test in which the user has waived it.
    public func allow(_ rule: Rule) { state.withLock { _ = $0.allowed.insert(rule) } }

    func check(_ effect: String, before: Simulator.Contents, after: Simulator.Contents, _ moment: Moment) {
        guard let plan = Plan.running, let old = before.networks[plan.cluster.uid], let new = after.networks[plan.cluster.uid],
            !plan.takesClusterDown
        else { return }
        state.withLock { state in
            if state.steps != plan.steps { (state.steps, state.replacements) = (plan.steps, [:]) }
            for node in old.nodes where Self.works(node.name, in: before, old, moment) && !Self.works(node.name, in: after, new, moment) {
                guard !Self.isDrained(node, old), !plan.isDeferred(by: .controlPlaneResize) else { continue }
                state.report(.drainFirst, "\(node.name) was still serving at '\(effect.prefix(60))'")
            }
            Self.recordEvictions(old, new, in: &state)
            for (node, uids) in state.replacements {
                guard let pod = new.pods.first(where: { uids.contains($0.uid) && !$0.isReady && !$0.isEnding }) else { continue }
                if before.machines[node]?.record.role == .worker, after.machines[node] == nil, Self.mustWaitForPods(for: node, plan, after)
                {
                    state.report(.podsRunAgain, "\(node) was deleted before \(pod.name) was ready")
                }
                guard let pool = after.machines[node]?.record.tags[Tag.pool], pool != MachineRole.controlPlanePool,
                    new.nodes.first(where: { $0.name == node })?.unschedulable == false
                else { continue }
                for next in new.nodes where next.unschedulable && old.nodes.contains(where: { $0.name == next.name && !$0.unschedulable }) {
                    guard after.machines[next.name]?.record.tags[Tag.pool] == pool else { continue }
                    state.report(.podsRunAgain, "\(next.name) was cordoned before \(pod.name) from \(node) was ready")
                }
            }
        }
    }

    private static func works(_ name: String, in simulator: Simulator.Contents, _ network: Simulator.Network, _ moment: Moment)
        -> Bool
    {
        guard let machine = simulator.machines[name], let node = network.nodes.first(where: { $0.name == name }) else { return false }
        return machine.cluster == network.cluster && machine.record.status == .running && machine.isHealthy(.kubelet, moment)
            && !node.taints.contains(DesiredNode.startupTaint)
    }

    private static func isDrained(_ node: NodeObservation, _ network: Simulator.Network) -> Bool {
        node.unschedulable
            && !network.pods.contains { $0.node == node.name && !$0.isEnding && !$0.isFinished && $0.controller?.kind != "DaemonSet" }
    }

    private static func recordEvictions(_ old: Simulator.Network, _ new: Simulator.Network, in state: inout State) {
        guard new.podsMade > old.podsMade, let replacement = new.pods.last else { return }
        let evicted = old.pods.first { pod in pod.isReady && new.pods.contains { $0.uid == pod.uid && $0.isEnding } }
        if let node = evicted?.node { state.replacements[node, default: []].insert(replacement.uid) }
    }

    /// Returns false if the user allows deleting the old machine before its replacement exists, or if no other worker remains.
    private static func mustWaitForPods(for machine: String, _ plan: Plan, _ simulator: Simulator.Contents) -> Bool {
        guard !plan.newMachines.contains(where: { $0.replaces == machine && simulator.machines[$0.name] == nil }) else { return false }
        let deleted = plan.targets(of: .deleteMachine)
        return simulator.machines.values.contains { $0.record.role == .worker && !deleted.contains($0.record.name) }
    }
}
