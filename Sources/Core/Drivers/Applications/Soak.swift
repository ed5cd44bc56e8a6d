import ClusterModel
import Foundation
import Planning
import Synchronization

/// One soak of moved applications. It starts again after a disturbance that isn't the move's doing, such as an owner's deploy.
struct Soak: Sendable {
    private struct Damage {
        var status: ApplicationStatus
        var problem: String
    }

    private static let interval = 5.0
    /// The seconds for which a rollout may make no progress, or other applications' restarts may excuse damage.
    private static let longestDisturbance = ClusterDriver.pullTimeout / .seconds(1)
    /// The seconds that an application gets to notice that one it depends on is back.
    private static let recoveryTime = 30
    /// A discount so large that an application's pods are listed, however many are ready.
    private static let listsAllPods = Int(Int32.max)

    private(set) var end: Date
    private let time: Seconds
    private let watched: Set<Application>
    private let applications: ApplicationGuard
    /// The pods that were ready at the last check, by UID.
    private var ready: [String: PodObservation] = [:]
    private var rollouts = RolloutProgress()
    /// The UIDs of the pods that have prolonged the soak.
    private var doubted: Set<String> = []
    private var firstDamage: Date?
    private var lastDisturbance: String?

    init(of watched: Set<Application>, for time: Seconds, _ applications: ApplicationGuard, start: Date) {
        self.watched = watched
        self.applications = applications
        self.time = time
        end = start.addingTimeInterval(Double(time.value))
    }

    /// - Parameter prepare: returns the wait for the next check, given the soak's current end. A soak can outlast a client certificate.
    /// - Throws: `.refused` if an application loses a pod that nothing else accounts for.
    mutating func run(in context: StepContext, prepare: (_ end: Date) async throws -> ApplicationWait) async throws {
        context.progress("soaking for \(time): watching \(TerminalText.counted(watched.count, "application"))")
        var lastAnswer = context.run.now()
        while true {
            let wait = try await prepare(end)
            do {
                self = try await RunContext.waiting { [self] in try await checked(wait) }
                lastAnswer = context.run.now()
                if lastAnswer >= end {
                    return
                }
            } catch let error as SlipwayError where error.retry == .transient {
                guard context.run.now().timeIntervalSince(lastAnswer) < wait.outageTimeout else { throw error }
            }

            let secondsLeft = max(1, end.timeIntervalSince(context.run.now()))
            try await context.run.pause(.seconds(min(Self.interval, secondsLeft)))
        }
    }

    /// Returns the soak after another check.
    private func checked(_ wait: ApplicationWait) async throws -> Soak {
        var soak = self
        guard try await soak.findDamage(wait) != nil else { return soak }

        // A controller is read before its pods, so a deploy in between looks like damage once.
        soak = self
        guard let damage = try await soak.findDamage(wait) else { return soak }

        let now = wait.context.run.now()
        let damagedSince = firstDamage ?? now
        soak.firstDamage = damagedSince
        let mayExcuse = now.timeIntervalSince(damagedSince) < Self.longestDisturbance
        guard mayExcuse, let other = try await restartingApplication(besides: damage.status.application, wait) else {
            let error = await damage.status.refusal(
                doing: "soaking the moved applications", problem: damage.problem, controller: nil, state: wait.state, cluster: wait.cluster)
            throw error.addingWayBack(to: applications.harmed.baseline, from: wait.state)
        }

        soak.ready = [:]
        soak.restart(because: "\(other) is restarting, and \(damage.status.application) may depend on it", wait)
        return soak
    }

    private mutating func findDamage(_ wait: ApplicationWait) async throws -> Damage? {
        // Another node's reservation may begin or end while the pods are read.
        let before = applications.state.withLock { $0.ledger }
        let discounts = Dictionary(uniqueKeysWithValues: watched.map { ($0, Self.listsAllPods) })
        let statuses = try await applications.read(discounts, wait)
        let after = applications.state.withLock { $0.ledger }

        let wereReady = ready
        ready = [:]
        for var status in statuses {
            awaitProof(of: &status, wait)
            let application = status.application
            let busy = before.holders(of: application, besides: "").union(after.holders(of: application, besides: ""))
            let staying = status.activePods.filter { !busy.contains($0.node ?? "") && $0.traits?.allowsDowntime != true }
            let failed = staying.first { pod in
                guard let earlier = wereReady[pod.uid] else { return false }
                return pod.hasFailed(since: earlier)
            }
            if let failed {
                return Damage(status: status, problem: "\(application) has lost a ready pod: \(failed.name) didn't stay ready")
            }
            for pod in staying where pod.isReady {
                ready[pod.uid] = pod
            }

            if isDeploying(status, now: wait.context.run.now()) {
                restart(because: "\(application) is rolling out", wait)
                continue
            }

            guard let entry = applications.harmed.entries[application] else { continue }
            let reserved = max(before.reservedCount(of: application), after.reservedCount(of: application))
            let expected = min(entry.ready, status.wanted) - reserved
            if entry.isHarmed(pods: status.pods ?? [], wanted: expected) {
                return Damage(status: status, problem: Harm(status: status, entry: entry).problem)
            }
        }
        return nil
    }

    /// Counts the pods that have yet to stay ready for long enough as ready, and prolongs the soak until they have.
    private mutating func awaitProof(of status: inout ApplicationStatus, _ wait: ApplicationWait) {
        for (index, pod) in (status.pods ?? []).enumerated() {
            guard let doubt = status.doubts.removeValue(forKey: pod.uid) else { continue }
            status.pods?[index].isReady = true
            end = max(end, wait.context.run.now().addingTimeInterval(Self.interval))
            if doubted.insert(pod.uid).inserted {
                wait.context.progress("the soak waits for \(pod.title): \(doubt)")
            }
        }
    }

    private mutating func isDeploying(_ status: ApplicationStatus, now: Date) -> Bool {
        guard let advance = rollouts.lastAdvance(of: status, now: now) else { return false }
        return now.timeIntervalSince(advance) < Self.longestDisturbance
    }

    /// Returns another application that is down for a restart, or has only just returned from one.
    private func restartingApplication(besides damaged: Application, _ wait: ApplicationWait) async throws -> Application? {
        let now = Int(wait.context.run.now().timeIntervalSince1970)
        func isRestarting(_ pod: PodObservation) -> Bool {
            if pod.isEnding {
                return true
            }
            let isRecent = Double(now - pod.created) < Self.longestDisturbance
            guard isRecent, pod.traits?.hasRestarted != true else { return false }
            guard pod.isReady else {
                let awaitsScheduler = pod.node == nil && !pod.isUnschedulable
                return pod.isStarting || awaitsScheduler
            }
            guard let readySince = pod.traits?.readySince else { return false }
            return now - readySince < Self.recoveryTime
        }

        let all = try await wait.cluster.pods(namespace: nil).filter { !$0.isFinished }.byApplication
        let restarting = all.filter { application, pods in
            guard application != damaged, !application.isDaemonSet else { return false }
            return pods.allSatisfy(isRestarting)
        }

        // Its own dependents are unready too, but their pods are older.
        let lastCreations = restarting.mapValues { $0.map(\.created).max() ?? 0 }
        let latest = lastCreations.values.max()
        return lastCreations.filter { $0.value == latest }.keys.min()
    }

    private mutating func restart(because disturbance: String, _ wait: ApplicationWait) {
        end = wait.context.run.now().addingTimeInterval(Double(time.value))
        if disturbance != lastDisturbance {
            wait.context.progress("\(disturbance): the soak starts again afterwards")
        }
        lastDisturbance = disturbance
    }
}

extension PodObservation {
    /// A pod may have failed and recovered between two checks.
    fileprivate func hasFailed(since earlier: PodObservation) -> Bool { !isReady || traits?.readySince != earlier.traits?.readySince }
}
