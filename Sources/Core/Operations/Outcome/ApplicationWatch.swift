import ClusterModel
import Drivers
import Foundation
import Planning
import StateStore
import Synchronization

/// Remembers which applications ran when a command began, and checks that they run after its last step.
struct ApplicationWatch: Sendable {
    /// The seconds that applications get to run again after the last step.
    private static let recoveryTimeout = 300.0
    /// The seconds that unwatched pods get to start.
    private static let startTimeout = 120

    let open: OpenCluster
    let command: CommandKind
    let desired: Cluster
    let consents: Consents
    /// The applications that were running when the command first read the pods.
    private var runningApplications: Set<Application>?
    /// The nodes that each application had pods on then.
    private var formerNodes: [Application: Set<String>]?
    /// Whether the API was ready when the last stage was planned.
    private var hadAPI = false
    /// Whether a stage has set out to start machines, even if it then failed.
    var startsMachines = false
    /// The baseline that the command is held to.
    var baseline: Baseline?
    /// Whether this command has stored the baseline, and no earlier run.
    var isBaselineNew = false
    /// The baseline of a change that the command takes back.
    var droppedBaseline: Baseline?

    init(open: OpenCluster, command: CommandKind, desired: Cluster, consents: Consents) {
        self.open = open
        self.command = command
        self.desired = desired
        self.consents = consents
    }

    /// Call this with the observation of each stage.
    mutating func track(_ seen: Observation) {
        runningApplications = runningApplications ?? seen.runningApplications
        formerNodes = formerNodes ?? seen.cluster.workload?.pods.byApplication.mapValues { Set($0.compactMap(\.node)) }
        hadAPI = seen.cluster.api.status == .ready
    }

    /// Checks that the applications which ran before the command run again, and reports their number after a rolling update.
    /// - Parameters:
    ///   - plans: the plans that the command has applied.
    ///   - stopped: the applications that ran before the cluster was stopped. They count even if the plans are empty, as in a rerun.
    /// - Throws: `.failed` if one is still down, unless the user knew that it would be, or the plans can't have caused it.
    func verifyRunning(after plans: [Plan], stopped: Set<Application>) async throws {
        let before = stopped.union(plans.contains(where: \.mayEndPods) ? runningApplications ?? [] : [])
        guard !before.isEmpty, !plans.contains(where: \.takesClusterDown) else { return }
        let isWaived = consents.skipsPodWait == true
        let given = plans.flatMap { $0.outages ?? [] }.filter { $0.cause == .nowhereToGo }.map(\.application)
        let state = try await open.session.known()
        let cluster = try await open.clusterAccess(state)
        let formerNodes = formerNodes ?? [:]
        let reach: [Set<String>?] = plans.map { $0.reach(in: state) }
        let bystanders = before.subtracting(stopped).filter { application in
            reach.allSatisfy { $0?.isDisjoint(with: formerNodes[application] ?? []) == true }
        }
        let excused = isWaived ? before : bystanders.union(given)
        // These were down when a rerun began. The baseline's own check decides whether they fail the command.
        let harmed = Set((baseline?.entries ?? []).map(\.application)).subtracting(before)
        let latest = Mutex<(count: Int, down: [ApplicationStatus])>((0, []))
        let failed = try await awaitingApplications(in: cluster) {
            let running = try await cluster.pods(namespace: nil).filter(\.isServing).byApplication
            let missing = before.filter { running[$0] == nil }.sorted()
            // Applications that were deleted or scaled to zero meanwhile don't count.
            let wanted = try await missing.concurrentMap { try await ApplicationStatus.read($0, from: cluster) }
                .compactMap(\.self).filter { $0.wanted > 0 }
            let down = wanted.filter { !$0.isRunning }
            let recovered = harmed.count { running[$0] != nil }
            latest.withLock { $0 = (before.count - missing.count + wanted.count + recovered, down) }
            return down.filter { !excused.contains($0.application) }.map { ($0, "\($0.application) has no ready pod") }
        }
        let (count, down) = latest.withLock { $0 }
        let summary = "\(TerminalText.counted(count, "application")) \(count == 1 ? "was" : "were") running before"
        guard !down.isEmpty else {
            guard count > 0, plans.contains(where: { !$0.targets(of: .drainNode).isEmpty }) else { return }
            return open.context.say("\(summary), and \(count == 1 ? "it is" : "all are") running now")
        }
        let problem = "\(summary), and \(down.count) \(down.count == 1 ? "is" : "are") not running now: "
        let names = Self.list(down.map(\.application))
        guard let first = failed.first?.status else {
            let isUnrelated = down.allSatisfy { bystanders.contains($0.application) }
            return open.context.say(
                isUnrelated ? "warning: \(problem)\(names); the command didn't touch those pods' nodes" : "\(problem)\(names)")
        }
        var error = await first.refusal(
            doing: "checking that applications run again", problem: problem + names, controller: nil, state: state, cluster: cluster)
        error.code = .failed
        error.hint = "all steps are done; see why: \(state.kubectl) get pods --namespace \(first.application.namespace)"
        throw error
    }

    /// Waits for pods that no guard was watching: those of a run that stopped early, and those on machines that had been stopped. Warns
    /// about applications that still have no ready pod. Nothing shows whether they ran before, so they don't fail the command.
    /// - Parameter stopped: the applications that are known to have run, which are left to `verifyRunning`.
    func awaitUnwatchedApplications(after plans: [Plan], stopped: Set<Application>, isResumed: Bool) async {
        let started = Set(plans.flatMap(\.machinesStartedFromOff))
        guard isResumed && hadAPI || !started.isEmpty, !plans.contains(where: \.takesClusterDown),
            let pods = await awaitStartingPods(on: started, orAnywhere: isResumed)
        else { return }
        let watched = runningApplications ?? []
        let down = pods.byApplication.filter { application, pods in
            let isOnStartedMachine = pods.contains { started.contains($0.node ?? "") }
            let isUnwatched = isOnStartedMachine || isResumed && !watched.contains(application)
            return isUnwatched && !stopped.contains(application) && !pods.contains(where: \.isReady)
        }.keys.sorted()
        guard !down.isEmpty else { return }
        let lead = started.isEmpty ? "the last run stopped early, and" : "the machines have started, but"
        open.context.say("warning: \(lead) these applications have no ready pod: \(Self.list(down))")
    }

    /// Gives the pods on machines that have just started time to become ready.
    /// - Parameter orAnywhere: whether to wait for recent pods on other machines too.
    /// - Returns: the pods of all applications, or nil if the wait was interrupted or the API failed.
    @discardableResult
    func awaitStartingPods(on started: Set<String>, orAnywhere: Bool = false) async -> [PodObservation]? {
        guard let state = await open.session.state, let cluster = try? await open.clusterAccess(state) else { return nil }
        let latest = Mutex<[PodObservation]>([])
        do {
            _ = try await Interrupt.$current.withValue(open.context.interrupt) {
                // Kubelet reports on its pods after its first heartbeat. Until then, they show the status that they had before the stop.
                if !started.isEmpty { try await open.context.run.pause(.seconds(3)) }
                return try await open.context.run.poll(every: .seconds(2), for: .seconds(Self.startTimeout)) { () -> Bool? in
                    let since = Int(open.context.run.now().timeIntervalSince1970) - Self.startTimeout
                    let pods = try await cluster.pods(namespace: nil).filter { $0.application != nil && !$0.isFinished && !$0.isEnding }
                    latest.withLock { $0 = pods }
                    let isPending = pods.filter { !$0.isReady }.contains { pod in
                        started.contains(pod.node ?? "")
                            ? pod.waiting?.contains("BackOff") != true
                            : orAnywhere && pod.isStarting && pod.created > since
                    }
                    return isPending ? nil : true
                }
            }
        } catch {
            // The callers either only warn, or read the pods again and fail then.
            return nil
        }
        return latest.withLock { $0 }
    }

    private static func list(_ applications: [Application]) -> String {
        applications.prefix(5).map(\.description).joined(separator: ", ") + (applications.count > 5 ? " and others" : "")
    }

    /// Repeats `check` after a command's last step, until it finds no problem or the time is up.
    /// - Returns: the problems that remain.
    func awaitingApplications(
        in cluster: any ClusterAccess, _ check: @Sendable () async throws -> [(status: ApplicationStatus, problem: String)]
    ) async throws -> [(status: ApplicationStatus, problem: String)] {
        let state = try await open.session.known()
        let clock = open.context.run
        var start = clock.now()
        var explained: Set<Application> = []
        var rollouts = RolloutProgress()
        do {
            return try await Interrupt.$current.withValue(open.context.interrupt) {
                while true {
                    let isOverdue = clock.now().timeIntervalSince(start) >= Self.recoveryTimeout
                    do {
                        let problems = try await RunContext.waiting(check)
                        guard let (status, problem) = problems.first, !isOverdue else { return problems }
                        start = max(start, rollouts.lastAdvance(of: status, now: clock.now()) ?? start)
                        let waited = clock.now().timeIntervalSince(start)
                        if waited >= WaitNotice.delay, explained.insert(status.application).inserted {
                            let notice = WaitNotice.text(
                                "waiting: \(await status.explaining(problem, cluster: cluster))", left: Self.recoveryTimeout - waited,
                                wayOut: "to go on without it: \(status.application.exemption(using: state.kubectl))")
                            open.context.say("\(notice)")
                        }
                    } catch let error as SlipwayError where error.retry == .transient && !isOverdue {
                        // The next check may succeed.
                    }
                    try await clock.pause(.seconds(5))
                }
            }
        } catch is CancellationError {
            throw SlipwayError(
                .tryAgain, doing: "checking that applications run again", cause: "interrupted after the last step",
                hint: "check the cluster: \(slipway: "validate cluster \(state.name)")")
        }
    }
}

extension Plan {
    /// The machines that were off before the plan starts them, unlike those that it stops for a resize.
    var machinesStartedFromOff: Set<String> { targets(of: .startMachine).subtracting(targets(of: .stopMachine)) }

    /// Returns the workers whose pods the plan can affect, or nil if it changes something that all pods depend on.
    fileprivate func reach(in state: ClusterState) -> Set<String>? {
        let acting = steps.filter { ![.storeRecoveryBundle, .connect, .waitForAPI, .spreadDNS].contains($0.action.name) }
        let names = Set(acting.map(\.machineName))
        let deleted = targets(of: .deleteMachine)
        return names.allSatisfy { state.machines[$0]?.role == .worker || deleted.contains($0) } ? names : nil
    }
}

extension Observation {
    /// The applications that have a ready pod on a running machine, or nil if the pods weren't read.
    var runningApplications: Set<Application>? {
        let running = machines { $0.power == .running }
        return cluster.workload.map { Set($0.pods.filter { running.contains($0.node ?? "") }.guarded.keys) }
    }
}
