import ClusterModel
import Foundation
import Synchronization

/// Waits for the replacements of the pods that a step has ended.
extension ApplicationGuard {
    /// The terms and the progress of one call to `settle`.
    private final class Settlement: Sendable {
        let keepsExpectation: Bool
        let isNodeLeaving: Bool
        let start: Date
        /// The applications that the node still waits for.
        let pending: Mutex<Set<Application>>
        /// The UIDs of the pods that the first check found.
        let firstSeen = Mutex<Set<String>?>(nil)

        init(of applications: Set<Application>, keepsExpectation: Bool, isNodeLeaving: Bool, start: Date) {
            self.keepsExpectation = keepsExpectation
            self.isNodeLeaving = isNodeLeaving
            self.start = start
            pending = Mutex(applications)
        }
    }

    /// The seconds between two reads of all the applications that a node waits for.
    private static let sweepInterval = 10.0

    func recordEnded(_ pod: PodObservation, on node: String) {
        harmed.recordEvicted(pod)
        change { state in
            state.ledger.recordEnded(pod)
            guard let application = pod.application, let outage = announced[application] else { return }
            guard outage.cause == .nowhereToGo, outage.pods.contains(pod.name) else { return }
            state.ledger.writeOff(application, on: node, only: [pod.uid])
        }
    }

    /// Ends a drain. If the node is being removed, waits until its evicted pods are ready elsewhere.
    func finishDrain(_ wait: ApplicationWait) async throws {
        change { state in
            if state.needsRoom == wait.node {
                state.needsRoom = nil
            }
        }
        try await awaitStartingReplacements(wait)

        guard returnPoints.removed.contains(wait.node) else { return }
        try await settle(movingApplications(on: wait.node), isNodeLeaving: true, wait)
        if workingNodes.contains(wait.node) {
            try await harmed.awaitRecovery(isNodeLeaving: true, wait)
        }
    }

    /// Waits for the pods that could move only once their Node was deleted. The machine still exists, so the change can be taken back.
    func finishRemoval(_ wait: ApplicationWait) async throws {
        let left = movingApplications(on: wait.node)
        if !left.isEmpty {
            try await settle(left, wait)
        }
        forget(applications(on: wait.node), on: wait.node, areLost: true)
    }

    /// Returns the applications whose pods can start on another node while this one is out of service.
    private func movingApplications(on node: String) -> Set<Application> {
        applications(on: node).filter { application in
            let waitsForThisNode = announced[application]?.cause == .noOtherNode && isAnnounced(application, on: node)
            return !application.isDaemonSet && !waitsForThisNode
        }
    }

    /// Gives the replacements for the pods of a node without kubelet time to start. The wait never fails, and it leaves out pods that have
    /// no node or need a volume, because those may start only once the machine has stopped.
    private func awaitStartingReplacements(_ wait: ApplicationWait) async throws {
        guard let earlier = state.withLock({ $0.earlierPods.removeValue(forKey: wait.node) }) else { return }
        let start = wait.context.run.now()
        try await wait.until("waiting for the node's pods to be ready again") {
            guard wait.context.run.now().timeIntervalSince(start) < NewestPod.startTimeout else { return nil }
            for status in try await read(earlier.mapValues { _ in 0 }, wait) {
                let new = (status.pods ?? []).filter { earlier[status.application]?.contains($0.uid) == false && !$0.isEnding }
                let starting = new.first { pod in
                    let mayStartNow = pod.node != nil && pod.claims == nil
                    return mayStartNow && !pod.isReady
                }
                if let pod = starting {
                    return .delay("\(pod.title) is starting")
                }
            }
            return nil
        }
    }

    /// Waits until the applications have as many ready pods as before, or as many as they now want if that is fewer.
    /// - Parameter keepsExpectation: whether they are checked again when the node is back in service.
    /// - Parameter isNodeLeaving: whether the Node is deleted next. Applications that only wait for that keep their reservations.
    /// - Throws: `.refused` on timeout, with the reason why the pods aren't ready.
    func settle(
        _ applications: Set<Application>, keepsExpectation: Bool = false, isNodeLeaving: Bool = false, _ wait: ApplicationWait
    ) async throws {
        let settlement = Settlement(
            of: applications, keepsExpectation: keepsExpectation, isNodeLeaving: isNodeLeaving, start: wait.context.run.now())
        let lastSweep = Mutex(Date.distantPast)
        try await wait.until("waiting for the node's pods to be ready again") {
            // While one application holds the node, the others are read only now and then, to release them for other nodes.
            let now = wait.context.run.now()
            let hasJustSwept = now.timeIntervalSince(lastSweep.withLock { $0 }) < Self.sweepInterval
            let pending = settlement.pending.withLock { $0 }
            if hasJustSwept, pending.count > 1, let first = pending.min() {
                if let obstacle = try await check([first], in: settlement, wait) {
                    return obstacle
                }
            }

            lastSweep.withLock { $0 = now }
            let stillPending = settlement.pending.withLock { $0 }
            return try await check(stillPending, in: settlement, wait)
        }

        change { _ = $0.inStep.remove(wait.node) }
        try await harmed.findPreempted(wait) { application in
            state.withLock { $0.ledger.reservedCount(of: application) > 0 }
        }
    }

    /// Releases those of the applications that have made up for the node's pods, and returns the first obstacle among the others.
    private func check(
        _ applications: Set<Application>, in settlement: Settlement, _ wait: ApplicationWait
    ) async throws -> ApplicationWait.Obstacle? {
        let node = wait.node
        let statuses = try await read(Dictionary(uniqueKeysWithValues: applications.map { ($0, 0) }), wait)
        let existing = settlement.firstSeen.withLock { firstSeen in
            let uids = firstSeen ?? Set(statuses.flatMap { $0.pods ?? [] }.map(\.uid))
            firstSeen = uids
            return uids
        }
        // In an application where only some pods are ever ready, a replacement may never be.
        let awaitsReplacements = wait.context.run.now().timeIntervalSince(settlement.start) < NewestPod.startTimeout

        let found: ApplicationWait.Obstacle? = change { state in
            var obstacles: [ApplicationWait.Obstacle] = []
            var unsettled: Set<Application> = []
            for status in statuses {
                let application = status.application
                if let count = state.ledger.shortfall(status, on: node) {
                    unsettled.insert(application)
                    if settlement.isNodeLeaving, status.awaitsEmptyDomain {
                        continue
                    }
                    let problem = "\(count.ready) of \(max(count.least, status.wanted)) pods of \(application) are ready"
                    obstacles.append(.pods(status, problem, isProgressing: false, controller: state.ledger.controller(of: application)))
                } else if awaitsReplacements, let pod = state.ledger.startingReplacement(status, on: node, existing: existing) {
                    unsettled.insert(application)
                    obstacles.append(.delay("\(pod.title) is starting"))
                }
            }

            let settled = applications.subtracting(unsettled)
            for application in settled {
                state.ledger.release(application, on: node, keepsExpectation: settlement.keepsExpectation)
            }
            settlement.pending.withLock { $0.subtract(settled) }
            return obstacles.first
        }

        // Most replacements are ready in time, and then their nodes needn't be read.
        if awaitsReplacements {
            return found
        }
        return try await addressing(found, isAboutNewest: true, wait)
    }

    /// Ends the node's reservations without waiting.
    /// - Parameter areLost: whether the pods are gone for good, as opposed to untouched.
    func forget(_ applications: Set<Application>, on node: String, areLost: Bool) {
        change { state in
            for application in applications {
                if areLost {
                    state.ledger.writeOff(application, on: node)
                } else {
                    state.ledger.release(application, on: node)
                }
            }
        }
    }
}
