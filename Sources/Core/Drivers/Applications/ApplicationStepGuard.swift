import ClusterModel
import Planning

/// Passes each step through the guard for applications. Evictions pass through it one by one, in `ClusterDriver`.
private struct ApplicationStepGuard: StepGuard {
    /// The seconds for which a restart waits for the API, before it goes ahead unchecked.
    private static let restartOutageTimeout = 30.0

    let cluster: ClusterDriver
    let applications: ApplicationGuard

    func perform(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome {
        let node = step.machineName
        let points = applications.returnPoints
        switch step.podEffect {
        case .announcesDrain:
            let wait = try await cluster.wait(on: node, context)
            let pods = try await wait.workingNode()?.pods ?? []
            try await applications.reserve(pods, for: .drain, wait)
        case .terminates where points.drained.contains(node) && applications.isUp(node):
            try await applications.checkStop(cluster.wait(on: node, context))
        case .restarts where applications.servingNodes.contains(node) && !points.drained.contains(node):
            return try await restart(step, in: context, by: next)
        case .terminates, .restarts, .evicts, .none: break
        }

        if deletesWhileHarmed(step) {
            try await applications.harmed.awaitRecovery(cluster.wait(on: node, context))
        }

        let isPartOfDrain = [.cordonNode, .drainNode].contains(step.action.name)
        let outcome: StepOutcome
        do {
            outcome = try await next()
        } catch  where isPartOfDrain && (error as? SlipwayError)?.retry != .transient {
            applications.change { _ = $0.abandoned.insert(node) }
            throw error
        }
        recordEffects(of: step)

        if step.action.name == .deleteNode, points.removed.contains(node) {
            try await applications.finishRemoval(cluster.wait(on: node, context))
        }
        for returning in points.nodes(returningAfter: step) where !applications.applications(on: returning).isEmpty {
            // A DaemonSet's status counts a new node only a moment after it is admitted.
            if returning != node {
                try await context.run.pause(.seconds(1))
            }
            try await applications.settle(applications.applications(on: returning), cluster.wait(on: returning, context))
        }
        return outcome
    }

    /// Returns whether the step deletes a machine that harmed applications may still need.
    private func deletesWhileHarmed(_ step: Step) -> Bool {
        guard step.action.name == .deleteMachine, applications.harmed.hasSuspects else { return false }
        // Without a surge, the deletion makes way for the machine that the pods need.
        let makesWay = applications.returnPoints.replacedLater.contains(step.machineName)
        return applications.reachedMachines.contains(step.machineName) && !makesWay
    }

    private func recordEffects(of step: Step) {
        let node = step.machineName
        if step.terminatesPods {
            applications.recordDown(node)
        }
        if step.action.name == .admitNode {
            applications.recordUp(node)
            applications.recordKubeletStarted(on: node)
        }
        if case .machine(.startServices(let services)) = step.action, services.contains(.kubelet) {
            applications.recordKubeletStarted(on: node)
        }
    }

    private func restart(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome {
        let node = step.machineName
        var wait = try await cluster.wait(on: node, context)
        wait.outageTimeout = Self.restartOutageTimeout
        do {
            if let (observed, pods) = try await wait.workingNode() {
                try refuseRejection(of: pods, on: observed, state: wait.state)
                try await applications.reserve(pods, for: .restart, wait)
            }
        } catch let error as SlipwayError where ![.refused, .tryAgain].contains(error.code) {
            // The new files may be what brings the API back.
            context.progress("continuing without checking the node's pods: \(error.cause)")
        }

        let reserved = applications.applications(on: node)
        let outcome: StepOutcome
        do {
            defer { applications.recordRestarted(node) }
            outcome = try await next()
        } catch {
            applications.forget(reserved, on: node, areLost: false)
            throw error
        }

        guard !reserved.isEmpty else { return outcome }
        if outcome == .changed {
            // Until a restarted kubelet has reported on its pods, they show their old status.
            try? await cluster.waitForHeartbeat(of: node, state: wait.state, cluster: wait.cluster, context: context)
            try await context.run.pause(.seconds(2))
        }
        try await applications.settle(reserved, keepsExpectation: true, cluster.wait(on: node, context))
        return outcome
    }

    private func refuseRejection(of pods: [PodObservation], on node: NodeObservation, state: ClusterState) throws {
        guard let machine = state.machines[node.name] else { return }
        let admission = KubeletAdmission(of: machine.definition, in: state.desired.spec)
        guard let rejection = admission.rejection(among: pods, on: node) else { return }

        let rejected = rejection.pods.map(\.title).joined(separator: ", ")
        throw SlipwayError(
            .refused, doing: "checking that kubelet can restart",
            cause: "kubelet would reject \(rejected), because \(rejection.reason)",
            hint: "move the pods, or \(state.adviceToCorrectSpec); to allow the downtime: \(consent: .skipPodWait)")
    }
}

extension ApplicationWait {
    /// Returns the node and its pods, or nil if none of them serves. The pods of a node that isn't ready don't, whatever their status.
    fileprivate func workingNode() async throws -> (node: NodeObservation, pods: [PodObservation])? {
        let found = try await context.run.poll(every: .seconds(1), for: .seconds(outageTimeout), onTransientError: { _ in }) {
            try await cluster.pods(onNode: node)
        }
        let pods =
            if let found {
                found
            } else {
                try await cluster.pods(onNode: node)
            }
        guard pods.contains(where: \.isServing) else { return nil }
        guard let observed = try await cluster.node(node), observed.isReady else { return nil }
        return (observed, pods)
    }
}

extension ClusterDriver {
    /// The guard for applications as a check of each step, or nil if the run has none.
    package var stepGuard: (any StepGuard)? { applications.map { ApplicationStepGuard(cluster: self, applications: $0) } }

    func wait(on node: String, _ context: StepContext) async throws -> ApplicationWait {
        let state = await context.state()
        let cluster = try await api.access(state)
        let options = drainOptions(for: node, state: state)
        return ApplicationWait(node: node, state: state, cluster: cluster, context: context, kubelets: kubelets, drain: options)
    }
}
