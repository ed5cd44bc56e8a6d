package import ClusterModel
import Foundation
package import Planning
import Synchronization

/// Holds a roll after each drain, and stops it if a moved application loses ready pods meanwhile. A machine that is removed soaks while
/// it can still take its pods back. Any other soaks once it, or its replacement, is in service.
package final class SoakGuard: StepGuard {
    private struct State {
        /// The applications that each node had when its drain began.
        var moved: [String: Set<Application>] = [:]
        /// The applications that an earlier run has moved, until they have passed a soak in this one.
        var unproven: Set<Application>
        /// The first failure. No further drain begins after it, in any pool.
        var failure: SlipwayError?
    }

    private let cluster: ClusterDriver
    private let applications: ApplicationGuard
    private let times: [String: Seconds]
    private let state: Mutex<State>

    /// Returns nil if no drain has a soak time.
    package init?(_ times: SoakTimes?, cluster: ClusterDriver) {
        guard let times, !times.byMachine.isEmpty, let applications = cluster.applications else { return nil }
        self.cluster = cluster
        self.applications = applications
        self.times = times.byMachine
        state = Mutex(State(unproven: applications.harmed.movedEarlier))
    }

    package func perform(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome {
        let node = step.machineName
        let points = applications.returnPoints
        if step.podEffect == .announcesDrain, applications.workingNodes.contains(node) {
            if let failure = state.withLock({ $0.failure }) {
                throw failure
            }
            if try await awaitsEarlierMoves(node, context) {
                try await soak(node, context)
            }
        }

        let outcome = try await next()
        if step.podEffect == .announcesDrain {
            // A pod that isn't ready here, as when a resize is taken back, is watched once it is ready elsewhere.
            var pods: [PodObservation] = []
            if times[node] != nil {
                let wait = try await cluster.wait(on: node, context)
                pods = try await wait.cluster.pods(onNode: node)
            }
            let moving = Set(pods.byApplication.keys.filter { !$0.isDaemonSet })
            state.withLock { $0.moved[node] = moving }
        }

        if step.action.name == .drainNode, points.removed.contains(node) {
            try await soak(node, context)
        }
        for returning in points.nodes(returningAfter: step) {
            try await soak(returning, context)
        }
        return outcome
    }

    /// Returns whether an earlier run's soak has to be repeated before this drain. That run may have been killed during it.
    private func awaitsEarlierMoves(_ node: String, _ context: StepContext) async throws -> Bool {
        guard times[node] != nil, state.withLock({ !$0.unproven.isEmpty }) else { return false }
        // A node that is half drained has its own soak to come.
        guard !applications.begunNodes.contains(node) else { return false }

        let wait = try await cluster.wait(on: node, context)
        try await applications.harmed.awaitRecovery(wait)
        let pods = try await wait.cluster.pods(onNode: node)
        return pods.guarded.keys.contains { !$0.isDaemonSet }
    }

    private func soak(_ node: String, _ context: StepContext) async throws {
        guard let time = times[node] else { return }
        let watched = state.withLock { $0.unproven.union($0.moved[node] ?? []) }
        var soak = Soak(of: watched, for: time, applications, start: context.run.now())
        try await cluster.keepFromAutoscaler(node, until: soak.end, context)

        var protectedUntil = soak.end
        do {
            try await soak.run(in: context) { end in
                // A deploy can prolong the soak beyond the protection.
                if end.timeIntervalSince(protectedUntil) > AutoscalerMarks.protectionTime / 2 {
                    try await cluster.keepFromAutoscaler(node, until: end, context)
                    protectedUntil = end
                }
                return try await cluster.wait(on: node, context)
            }
        } catch let error as SlipwayError where error.code == .refused {
            state.withLock { $0.failure = $0.failure ?? error }
            throw error
        }
        state.withLock { $0.unproven = [] }
    }
}

extension SoakGuard {
    /// Soaks the applications that an earlier run has moved, for a rerun that has nothing left to drain.
    /// - Parameter access: returns a client for the API.
    package static func soakEarlierMoves(
        since baseline: Baseline, for time: Seconds, in context: StepContext, access: () async throws -> any ClusterAccess
    ) async throws {
        let state = await context.state()
        let pods = try await access().pods(namespace: nil)
        let moved = HarmedApplications(baseline, pods: pods).movedEarlier
        guard !moved.isEmpty else { return }

        let noSteps = Plan(intent: .roll, cluster: state.identity, steps: [])
        guard let applications = ApplicationGuard(for: noSteps, seen: nil, baseline: baseline, consents: Consents()) else { return }
        var soak = Soak(of: moved, for: time, applications, start: context.run.now())
        try await soak.run(in: context) { _ in
            ApplicationWait(node: "", state: state, cluster: try await access(), context: context, kubelets: nil)
        }
    }
}

extension ClusterDriver {
    /// Keeps cluster-autoscaler from removing a drained node while a roll may still want it back.
    func keepFromAutoscaler(_ node: String, until end: Date, _ context: StepContext) async throws {
        let state = await context.state()
        let pool = state.machines[node]?.pool
        let isAutoscaled = state.desired.spec.pools.contains { $0.name == pool && $0.scales }
        guard isAutoscaled else { return }

        try await update(node, cluster: api.access(state), context: context) {
            AutoscalerMarks.protecting($0, until: end.addingTimeInterval(AutoscalerMarks.protectionTime))
        }
    }
}
