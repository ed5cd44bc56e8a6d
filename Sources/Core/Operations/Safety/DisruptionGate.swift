import ClusterModel
import Drivers
import Planning
import Synchronization

/// Rechecks a node just before a step terminates its pods, and fails the step if the node is serving and wasn't drained. The planner may
/// have observed the machine as hung minutes ago.
final class DisruptionGate: StepGuard {
    private struct Progress {
        /// For each node that this run has drained, whether it was ready at the end. A drain gives up on the pods of a dead node.
        var drained: [String: Bool] = [:]
        /// Machines whose pods this run has already terminated.
        var down: Set<String> = []
    }

    private let api: APIConnection
    private let cloud: any Cloud
    private let resized: Set<String>
    private let progress = Mutex(Progress())

    /// Returns nil if the plan takes the cluster down on purpose.
    init?(for plan: Plan, api: APIConnection, cloud: any Cloud) {
        guard !plan.takesClusterDown else { return nil }
        self.api = api
        self.cloud = cloud
        resized = plan.isDeferred(by: .controlPlaneResize) ? plan.targets(of: .resizeMachine) : []
    }

    func perform(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome {
        let name = step.machineName
        if step.terminatesPods {
            try await check(name, state: await context.state())
        }
        let outcome = try await next()
        if step.terminatesPods {
            progress.withLock { _ = $0.down.insert(name) }
        }
        if step.action.name == .drainNode {
            let node = try? await api.access(await context.state()).node(name)
            progress.withLock { $0.drained[name] = node?.isReady == true }
        }
        return outcome
    }

    private func check(_ name: String, state: ClusterState) async throws {
        let (isDown, wasReadyAfterDrain) = progress.withLock { ($0.down.contains(name), $0.drained[name]) }
        guard !isDown, state.etcd.isInitialised else { return }
        guard let machine = state.machines[name], machine.isNode, machine.providerID != nil else { return }

        do {
            guard try await needsDrain(name, wasDrained: wasReadyAfterDrain == true, state: state) else { return }
            guard try await isRunning(name, state: state) else { return }
        } catch let error as SlipwayError where error.code != .tryAgain {
            // Without the API, a step proceeds only if it can't cost a pod, or if it is the way to get the API back.
            let mayHavePods = wasReadyAfterDrain == nil && machine.isNew != true
            let restoresAPI = resized.contains(name)
            guard mayHavePods, !restoresAPI, try await isRunning(name, state: state) else { return }
            throw error
        }

        var error = SlipwayError(
            .refused, at: Address(.machine, name), doing: "checking the node before its pods are terminated",
            cause: "the node is serving again and hasn't been drained", hint: "run the same command again to get a new plan")
        error.isStalePlan = true
        throw error
    }

    private func needsDrain(_ name: String, wasDrained: Bool, state: ClusterState) async throws -> Bool {
        let access = try await api.access(state)
        guard let node = try await access.node(name), node.isServing else { return false }
        guard node.unschedulable else { return true }
        // Pods that tolerate the cordon come back after every drain.
        guard !wasDrained else { return false }
        let pods = try await access.pods(onNode: name)
        return pods.contains { pod in
            !pod.isEnding && !pod.isFinished && DrainVerdict(pod, options: DrainOptions()) != .leave
        }
    }

    /// Kubernetes shows a node as ready for most of a minute after its machine has stopped.
    private func isRunning(_ name: String, state: ClusterState) async throws -> Bool {
        let seen = try await cloud.observe(state.identity, only: [name])
        return seen.machines.contains { $0.name == name && $0.status == .running }
    }
}
