import ClusterModel
import Synchronization

/// Checks after every simulated change that no workload was harmed. It uses the simulator's own machines and pods, not the planner's
/// observations.
public final class SafetyMonitor: Sendable {
    public enum Rule: Sendable {
        /// A drained machine is not deleted, and the next one is not cordoned, until the evicted pods are ready again.
        case podsRunAgain
        /// A machine with a working, admitted node is drained before it is stopped or deleted.
        case drainFirst
        /// No effect takes the last ready pod of an application that wants more than one.
        case applicationsStayUp
    }

    private struct State {
        var violations: [String] = []
        var allowed: Set<Rule> = []
        /// The steps of the plan that the fields below belong to.
        var steps: [Step] = []
        /// The nodes that the plan deletes, and that were cordoned before it began. No pod can be expected to move there.
        var withdrawn: Set<String> = []
        /// The UIDs of the pods that replace evicted ones and haven't been ready yet, by drained node.
        var replacements: [String: Set<String>] = [:]
        /// The machines that could run pods after the previous effect.
        var working: Set<String> = []
        /// The applications that had a pod on a machine which failed by itself.
        var unlucky: Set<Application> = []

        mutating func report(_ rule: Rule, _ text: String) {
            if !allowed.contains(rule) { violations.append("\(rule): \(text)") }
        }

        mutating func recordReady(among pods: @autoclosure () -> [PodObservation]) {
            guard !replacements.isEmpty else { return }
            let ready = Set(pods().filter(\.isReady).map(\.uid))
            replacements = replacements.mapValues { $0.subtracting(ready) }.filter { !$0.value.isEmpty }
        }
    }

    private let state = Mutex(State())

    public init() {}

    public var violations: [String] { state.withLock { $0.violations } }

    /// Turns a rule off, for a test in which the user has waived it.
    public func allow(_ rule: Rule) { state.withLock { _ = $0.allowed.insert(rule) } }

    /// Marks the start of another command, which knows nothing of the pods that earlier ones evicted. It is needed only if the command may
    /// run the same plan again.
    public func beginCommand() { state.withLock { $0.steps = [] } }

    /// Call it after each read. A command may see a pod ready whose machine fails before the next effect.
    func recordReadyPods(in contents: Simulator.Contents) {
        state.withLock { $0.recordReady(among: contents.networks.values.flatMap(\.pods)) }
    }

    func check(_ call: String, before: Simulator.Contents, after: Simulator.Contents, _ moment: Moment) {
        guard let plan = Plan.running, let old = before.networks[plan.cluster.uid], let new = after.networks[plan.cluster.uid],
            !plan.takesClusterDown
        else { return }
        let effect = Effect(plan: plan, before: before, after: after, old: old, new: new, moment: moment)
        state.withLock { state in
            if state.steps != plan.steps {
                state = State(violations: state.violations, allowed: state.allowed, steps: plan.steps)
                state.withdrawn = plan.targets(of: .deleteMachine).intersection(old.nodes.filter(\.unschedulable).map(\.name))
            }
            for node in old.nodes where Self.works(node.name, in: before, old, moment) && !Self.works(node.name, in: after, new, moment) {
                guard !Self.isDrained(node, old), !plan.isDeferred(by: .controlPlaneResize) else { continue }
                state.report(.drainFirst, "\(node.name) was still serving at '\(call.prefix(60))'")
            }
            Self.recordAccidents(effect, in: &state)
            for application in effect.downedApplications(withdrawn: state.withdrawn) where !state.unlucky.contains(application) {
                state.report(.applicationsStayUp, "\(application) lost its last ready pod at '\(call.prefix(60))'")
            }
            Self.recordEvictions(effect, in: &state)
            Self.checkReplacements(effect, in: &state)
        }
    }

    private static func checkReplacements(_ effect: Effect, in state: inout State) {
        let before = effect.before
        let after = effect.after
        let old = effect.old
        let new = effect.new
        for (node, uids) in state.replacements {
            guard let pod = new.pods.first(where: { uids.contains($0.uid) && !$0.isEnding && !$0.isFinished }) else { continue }
            if before.machines[node] != nil, after.machines[node] == nil, mustWaitForPods(for: node, effect.plan, after) {
                state.report(.podsRunAgain, "\(node) was deleted before \(pod.name) was ready")
            }
            guard let pool = after.machines[node]?.record.tags[Tag.pool], new.node(node)?.unschedulable == false else { continue }
            for next in new.nodes where next.unschedulable && old.node(next.name)?.unschedulable == false {
                guard after.machines[next.name]?.record.tags[Tag.pool] == pool else { continue }
                state.report(.podsRunAgain, "\(next.name) was cordoned before \(pod.name) from \(node) was ready")
            }
        }
    }

    /// A machine can fail between a check of the pods and the effect that relies on it, which no command can prevent.
    private static func recordAccidents(_ effect: Effect, in state: inout State) {
        for pod in effect.old.pods {
            guard let node = pod.node, state.working.contains(node), effect.before.machines[node]?.runsPods(effect.moment) != true,
                let application = pod.application
            else { continue }
            state.unlucky.insert(application)
        }
        state.working = Set(effect.after.machines.filter { $0.value.runsPods(effect.moment) }.keys)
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

    private static func recordEvictions(_ effect: Effect, in state: inout State) {
        let old = effect.old
        let new = effect.new
        state.recordReady(among: old.pods + new.pods)
        guard new.podsMade > old.podsMade, !effect.plan.allows(.skipPodWait), let replacement = new.pods.last, !replacement.isReady
        else { return }
        let ending = Set(new.pods.filter(\.isEnding).map(\.uid))
        guard let evicted = old.pods.first(where: { $0.isReady && ending.contains($0.uid) }),
            let node = evicted.node, evicted.controller == replacement.controller, !effect.allowsDowntime(evicted)
        else { return }
        state.replacements[node, default: []].insert(replacement.uid)
    }

    /// Returns false if the user allows deleting the old machine before its replacement exists, or if no other worker remains.
    private static func mustWaitForPods(for machine: String, _ plan: Plan, _ simulator: Simulator.Contents) -> Bool {
        guard !plan.newMachines.contains(where: { $0.replaces == machine && simulator.machines[$0.name] == nil }) else { return false }
        let deleted = plan.targets(of: .deleteMachine)
        return simulator.machines.values.contains { $0.record.role == .worker && !deleted.contains($0.record.name) }
    }
}
