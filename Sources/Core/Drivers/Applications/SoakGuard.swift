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

    private static let interval = 5.0

    private let cluster: ClusterDriver
    private let applications: ApplicationGuard
    private let times: [String: Seconds]
    private let state: Mutex<State>

    /// Returns nil if no drain has a soak time.
    package init?(_ times: SoakTimes?, cluster: ClusterDriver) {
        guard let times, !times.byMachine.isEmpty, let applications = cluster.applications else { return nil }
        (self.cluster, self.applications, self.times) = (cluster, applications, times.byMachine)
        state = Mutex(State(unproven: applications.harmed.movedEarlier))
    }

    package func perform(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome {
        let (node, points) = (step.machineName, applications.returnPoints)
        if step.podEffect == .announcesDrain, applications.workingNodes.contains(node) {
            if let failure = state.withLock({ $0.failure }) { throw failure }
            if try await awaitsEarlierMoves(node, context) { try await soak(node, context) }
        }
        let outcome = try await next()
        if step.podEffect == .announcesDrain {
            // A pod that isn't ready here, as when a resize is taken back, is watched once it is ready elsewhere.
            let pods = times[node] == nil ? [] : try await cluster.wait(on: node, context).cluster.pods(onNode: node)
            let moving = Set(pods.byApplication.keys.filter { !$0.isDaemonSet })
            state.withLock { $0.moved[node] = moving }
        }
        if step.action.name == .drainNode, points.removed.contains(node) { try await soak(node, context) }
        for node in points.nodes(returningAfter: step) { try await soak(node, context) }
        return outcome
    }

    /// Returns whether an earlier run's soak has to be repeated before this drain. That run may have been killed during it.
    private func awaitsEarlierMoves(_ node: String, _ context: StepContext) async throws -> Bool {
        // A node that is half drained has its own soak to come.
        guard times[node] != nil, state.withLock({ !$0.unproven.isEmpty }), !applications.begunNodes.contains(node) else { return false }
        let wait = try await cluster.wait(on: node, context)
        try await applications.harmed.awaitRecovery(wait)
        return try await wait.cluster.pods(onNode: node).guarded.keys.contains { !$0.isDaemonSet }
    }

    private func soak(_ node: String, _ context: StepContext) async throws {
        guard let time = times[node] else { return }
        let watched = state.withLock { $0.unproven.union($0.moved[node] ?? []) }
        let end = context.run.now().addingTimeInterval(Double(time.value))
        try await cluster.keepFromAutoscaler(node, until: end, context)
        context.progress("soaking for \(time): watching \(TerminalText.counted(watched.count, "application"))")
        var ready: [String: PodObservation] = [:]
        var lastAnswer = context.run.now()
        while true {
            // A soak can outlast a client certificate.
            let wait = try await cluster.wait(on: node, context)
            do {
                ready = try await RunContext.waiting { [ready] in try await check(watched, wereReady: ready, wait) }
                lastAnswer = context.run.now()
                if lastAnswer >= end { break }
            } catch let error as SlipwayError where error.retry == .transient {
                guard context.run.now().timeIntervalSince(lastAnswer) < wait.outageTimeout else { throw error }
            }
            try await context.run.pause(.seconds(min(Self.interval, max(1, end.timeIntervalSince(context.run.now())))))
        }
        state.withLock { $0.unproven = [] }
    }

    /// Returns the ready pods of the applications, by UID.
    /// - Throws: `.refused` if an application has lost a pod that no step of the run accounts for.
    private func check(
        _ watched: Set<Application>, wereReady: [String: PodObservation], _ wait: ApplicationWait
    ) async throws -> [String: PodObservation] {
        // Another node's reservation may begin or end while the pods are read.
        let before = applications.state.withLock { $0.ledger }
        let statuses = try await applications.read(Dictionary(uniqueKeysWithValues: watched.map { ($0, Int(Int32.max)) }), wait)
        let after = applications.state.withLock { $0.ledger }
        var ready: [String: PodObservation] = [:]
        for status in statuses {
            let (application, pods) = (status.application, status.pods ?? [])
            let busy = before.holders(of: application, besides: "").union(after.holders(of: application, besides: ""))
            let staying = pods.filter { !$0.isEnding && !busy.contains($0.node ?? "") && $0.traits?.allowsDowntime != true }
            // A pod may have failed and recovered between two checks.
            let failed = staying.first { pod in
                wereReady[pod.uid].map { !pod.isReady || $0.traits?.readySince != pod.traits?.readySince } == true
            }
            if let failed { throw await refusal(status, "\(application) has lost a ready pod: \(failed.name) didn't stay ready", wait) }
            let reserved = max(before.reservedCount(of: application), after.reservedCount(of: application))
            if let entry = applications.harmed.entries[application],
                entry.isHarmed(pods: pods, wanted: min(entry.ready, status.wanted) - reserved)
            {
                throw await refusal(status, Harm(status: status, entry: entry).problem, wait)
            }
            for pod in staying where pod.isReady { ready[pod.uid] = pod }
        }
        return ready
    }

    private func refusal(_ status: ApplicationStatus, _ problem: String, _ wait: ApplicationWait) async -> SlipwayError {
        let error = await status.refusal(
            doing: "soaking the moved applications", problem: problem, controller: nil, state: wait.state, cluster: wait.cluster
        ).addingWayBack(to: applications.harmed.baseline, from: wait.state)
        state.withLock { $0.failure = $0.failure ?? error }
        return error
    }
}

extension ClusterDriver {
    /// Keeps cluster-autoscaler from removing a drained node while a roll may still want it back.
    func keepFromAutoscaler(_ node: String, until end: Date, _ context: StepContext) async throws {
        let state = await context.state()
        guard state.desired.spec.pools.contains(where: { $0.name == state.machines[node]?.pool && $0.scales }) else { return }
        try await update(node, cluster: api.access(state), context: context) {
            AutoscalerMarks.protecting($0, until: end.addingTimeInterval(AutoscalerMarks.protectionTime))
        }
    }
}
