import ClusterModel
import Engine
import Foundation
import Planning
import StateStore
import Synchronization

/// A keeper's loop for one cluster. Each round observes and decides. If there is work, it locks, observes and decides again, and acts.
final class KeptCluster: Sendable {
    private struct Memory: Sendable {
        var status: KeeperStatus
        var watch = FaultTracker()
        /// Whether this keeper is the active one.
        var leads = false
        /// The status that was last written to the store.
        var stored: KeeperStatus?
        var lastMessage: Advice = ""
        /// Another keeper's last status, and when this keeper first read it.
        var heard: (status: KeeperStatus, since: Date)?
        /// The digest of the spec and secrets that the control plane last had, and when that was. Nil while anything is wrong.
        var verified: (digest: String, time: Date)?
        var gauges = KeeperBoard.Gauges()
        var isMissing = false
        /// Whether the last observation allows changes: the store is current, and the keeper isn't cut off.
        var mayAct = false
        /// The machines on which the autoscaler add-on runs, while this keeper is the active one.
        var autoscalerMachines: Set<String> = []
    }

    /// Returns the seconds after which the keeper logs in to a healthy cluster's control plane again, to check that it could make a
    /// repair. With several etcd members, only a login shows that one has failed, because the API and its node stay ready.
    private static func verificationInterval(of state: ClusterState) -> TimeInterval {
        state.desired.spec.controlPlane.count > 1 ? 60 : 600
    }

    let scaler: PoolScaler
    private let name: String
    /// Whether the user named this cluster, so that its absence is a problem.
    private let isNamed: Bool
    private let keeper: Keeper
    private let files: KeeperFiles
    private let recent: RecentObservation
    private let memory: Mutex<Memory>

    init(_ name: String, by keeper: Keeper, isNamed: Bool = false) {
        self.name = name
        self.isNamed = isNamed
        self.keeper = keeper
        scaler = PoolScaler(stop: keeper.stop, now: keeper.run.now)
        files = KeeperFiles(name, in: keeper.store)
        recent = RecentObservation(now: keeper.run.now)
        let status = KeeperStatus(uid: "", keeper: keeper.identity, time: keeper.run.now(), phase: .watching, detail: "")
        memory = Mutex(Memory(status: status))
    }

    var status: KeeperStatus { memory.withLock { $0.status } }
    var autoscalerMachines: Set<String> { memory.withLock { $0.autoscalerMachines } }
    private var now: Date { keeper.run.now() }

    /// Runs until the keeper stops or a cluster that wasn't named is deleted.
    func keep() async {
        var listener = AutoscalerListener(cluster: name, scaler: scaler, keeper: keeper)
        var relays = AutoscalerRelays(cluster: name, scaler: scaler, keeper: keeper, recent: recent)
        repeat {
            let wakeSignal = scaler.newWakeSignal()
            guard await round() else { break }
            let problem = await listener.update()
            memory.withLock { $0.status.listenerProblem = problem }
            if keeper.connect != nil { await relays.update(to: autoscalerMachines) }
            _ = try? await wakeSignal.cancelling { await self.keeper.rest(.seconds(KeeperRules.interval)) }
        } while !keeper.stop.isRequested && !Task.isCancelled
        await listener.close()
        await relays.update(to: [])
        try? await report(.ended)
        keeper.board.forget(name)
    }

    /// - Returns: false if the loop should end.
    @discardableResult
    func round() async -> Bool {
        scaler.beginRound()
        let interrupt = Interrupt()
        let roundContext = keeper.open(interrupt)
        let exists = await withTaskGroup(of: Void.self, returning: Bool.self) { group in
            group.addTask {
                await self.keeper.stop.wait()
                interrupt.request()
            }
            defer { group.cancelAll() }
            do {
                return try await Interrupt.$current.withValue(interrupt) { try await self.attend(roundContext.context) }
            } catch {
                if !interrupt.isRequested { try? await self.reportWithoutObserving(.held, Self.known(error).keeperText) }
                return true
            }
        }
        await roundContext.close()
        return exists
    }

    private func attend(_ context: OperationContext) async throws -> Bool {
        memory.withLock { $0.leads = false }
        guard let state = try await keeper.store.readState(name) else { return try await attendMissingCluster() }
        memory.withLock { memory in
            memory.status.uid = state.uid
            memory.isMissing = false
        }
        if state.desired.spec.keeper != nil, keeper.isInside {
            memory.withLock { $0.status.isOfSpec = true }
        }
        let other = keeper.acts ? try await claim(state, context) : nil
        let servesAddon: Bool = keeper.acts && other == nil && state.desired.spec.autoscaler != nil
        let machines = servesAddon ? state.machines.controlPlane.filter { !$0.hasNeverServed }.map(\.name) : []
        memory.withLock { $0.autoscalerMachines = Set(machines) }
        if let other {
            try await reportWithoutObserving(.standingBy, "\(other.who) keeps it")
        } else if let end = try await files.pause(uid: state.uid, at: now) {
            try await reportWithoutObserving(.paused, "until \(end.formatted(.iso8601))")
        } else {
            recent.follow(state)
            let (assessment, _, isSettled) = try await decide(state, context.reusing(recent))
            recent.track(isIdle: assessment.verdict == .calm || assessment.verdict == .stopped)
            if keeper.acts { await keepAddress(of: state, context) }
            if keeper.acts { await releaseNodes(assessment, of: state, context) }
            if keeper.acts, assessment.verdict.repair != nil || !isSettled {
                defer { recent.forget() }
                try await pass(context)
            } else {
                try await report(assessment.verdict)
            }
        }
        return true
    }

    /// - Returns: whether to wait for the cluster to return.
    private func attendMissingCluster() async throws -> Bool {
        scaler.forgetPools()
        memory.withLock { $0.autoscalerMachines = [] }
        // Only once, because a cluster that is being created or moved here writes such files, too.
        if keeper.acts, !memory.withLock({ $0.isMissing }) { try await files.removeAll() }
        memory.withLock { $0.isMissing = true }
        guard isNamed else { return false }
        try await reportWithoutObserving(.held, "\(keeper.store.location) no longer has it; if it was moved, change --state")
        return true
    }

    /// Removes taints and annotations that have outlived their purpose. A failure blocks no repair, and the next round tries again.
    private func releaseNodes(_ assessment: KeeperAssessment, of state: ClusterState, _ context: OperationContext) async {
        do {
            try await context.patchNodes(assessment.unprotected, of: state) { AutoscalerMarks.unprotecting($0) }
            try await context.patchNodes(assessment.released, of: state) { AutoscalerMarks.releasing($0, protectedUntil: nil) }
            scaler.keep(assessment.released)
            if !assessment.released.isEmpty {
                keeper.say("cancelled the removal of \(assessment.released.joined(separator: ", "))", of: name)
            }
        } catch {
            keeper.say(SlipwayError(wrapping: error, doing: "cancelling a removal").keeperText, of: name)
        }
    }

    /// Moves the floating address off a machine whose API server isn't ready. It doesn't wait as a repair does, because users have no API
    /// until then. A failure blocks no repair, and the next round tries again.
    ///
    /// A move needs no lock, because a command that rolls workers has no step for it. It changes no state, and only ever takes the address
    /// from a machine that isn't ready to one that is.
    private func keepAddress(of state: ClusterState, _ context: OperationContext) async {
        guard state.desired.spec.cloud.settings.usesFloatingAddressService, !state.deleting, state.movingTo == nil,
            memory.withLock({ $0.mayAct })
        else { return }
        do {
            guard try await context.reusing(recent).addressHeir(in: state) != nil else { return }
            defer { recent.forget() }
            guard let heir = try await context.addressHeir(in: state) else { return }
            try await context.infrastructure(state.place).cloud.floatingAddressService?.moveAddress(state.identity, to: heir)
            keeper.say("moved the API's address to \(heir)", of: name)
        } catch let error as SlipwayError where error.code == .tryAgain {
            // The keeper is stopping.
        } catch {
            keeper.say(SlipwayError(wrapping: error, doing: "moving the API's address").keeperText, of: name)
        }
    }

    /// Tries to become the active keeper. If two start at once, the last writer wins. Until then the cluster's lock separates them.
    /// - Returns: the status of another keeper that is active, or nil if this one is.
    private func claim(_ state: ClusterState, _ context: OperationContext) async throws -> KeeperStatus? {
        let last = try await files.lastStatus(uid: state.uid)
        let isOwn = last?.keeper.id == keeper.identity.id
        if let last, !isOwn, last.phase != .ended, !isSilent(last), !last.keeper.isHolderDead {
            // A keeper that can't reach the cluster yields to one that can.
            guard last.phase == .held, last.isBlind == true, let seen = try? await context.observation(at: state),
                seen.observation.observationProblem == nil
            else {
                return last
            }
        }
        memory.withLock { memory in
            memory.leads = true
            if !isOwn {
                memory.stored = nil
                memory.status.phase = .watching
                memory.status.detail = ""
            }
        }
        // Write the status before any pass, because commands request the lock only from a keeper that they know about.
        try await beat()
        return nil
    }

    /// Returns whether another keeper is silent. Its clock may have been ahead, so a status that stops changing counts as silence too.
    private func isSilent(_ other: KeeperStatus) -> Bool {
        let time = now
        let since = memory.withLock { memory -> Date in
            if let heard = memory.heard, heard.status == other { return heard.since }
            memory.heard = (status: other, since: time)
            return time
        }
        var known = other
        known.time = min(other.time, since)
        return known.isSilent(at: time)
    }

    private func decide(
        _ state: ClusterState, _ context: OperationContext
    ) async throws -> (assessment: KeeperAssessment, history: KeeperHistory, isSettled: Bool) {
        let stored = try await files.history(uid: state.uid)
        await scaler.loadInstanceTypes(of: state, by: context)
        scaler.track(state, history: stored)
        memory.withLock { $0.status.isBlind = true }
        let verified = memory.withLock { $0.verified }
        let isRecent: Bool = verified.map { abs(now.timeIntervalSince($0.time)) < Self.verificationInterval(of: state) } ?? false
        let (observation, compared) = try await context.observation(
            at: state, scaleRequests: scaler.scaleRequests, verified: isRecent ? verified?.digest : nil)
        let time = now
        let watch = memory.withLock { memory -> FaultTracker in
            memory.watch.track(observation, at: time)
            return memory.watch
        }
        let history = stored.settled(by: observation)
        let assessment = KeeperRules.assess(observation, watch: watch, history: history, now: time)
        // A change to the history is saved under the lock, which needs a full observation again.
        let isQuiet: Bool = assessment.verdict == .calm && (history == stored || !keeper.acts)
        memory.withLock { memory in
            memory.status.isBlind = observation.observationProblem != nil
            memory.mayAct = observation.observationProblem == nil && observation.refusal == nil
            memory.gauges.needsAttention = assessment.needsAttention
            memory.gauges.pools = observation.poolSizes
            if let compared { memory.verified = (digest: compared, time: time) }
            if !isQuiet { memory.verified = nil }
        }
        scaler.track(obstacles: { assessment.obstacles[$0] ?? PoolObstacles() })
        return (assessment, history, history == stored)
    }

    // MARK: Under the lock

    private func pass(_ context: OperationContext) async throws {
        let request = try await files.request()
        let owner = LockInfo.current(operation: files.operation, version: SlipwayVersion.text, context: keeper.run)
        let session: any StateSession
        do {
            session = try await keeper.store.lock(name, as: owner, timeout: .zero, waiting: { _ in })
        } catch let error as SlipwayError where error.code == .tryAgain {
            return try await report(.waiting, "another command has the lock")
        }
        try await session.releasing {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await self.yieldOnRequest(in: session, after: request, by: context.interrupt) }
                defer { group.cancelAll() }
                try await self.work(in: session, context)
            }
        }
    }

    /// Interrupts the pass when a command requests the lock or a user pauses the keeper. Also keeps the heartbeat and scaler current.
    private func yieldOnRequest(in session: any StateSession, after request: [UInt8], by interrupt: Interrupt) async {
        while (try? await Task.sleep(for: keeper.pollInterval)) != nil {
            let latest = try? await files.request()
            let pause = try? await files.pause(uid: status.uid, at: now)
            if (latest ?? request) != request || pause != nil { interrupt.request() }
            scaler.follow(await session.state)
            try? await beat()
        }
    }

    private func work(in session: any StateSession, _ context: OperationContext) async throws {
        guard let state = await session.state, try await files.pause(uid: state.uid, at: now) == nil else { return }
        let decided = try await decide(state, context)
        var history = decided.history
        guard case .repair(var repair) = decided.assessment.verdict else {
            if !decided.isSettled { try await files.save(history, uid: state.uid) }
            return try await report(decided.assessment.verdict)
        }
        history.recordFailedHosts(of: state)
        history.begin(repair, at: now)
        try await files.save(history, uid: state.uid)
        try await report(.repairing, "\(repair.title)")
        scaler.begin(repair)
        var losing: [String] = []
        var run = PlanRun(command: .keeper(repair.kind)) { stage in
            let planned = try await stage.plan(for: repair, failedHosts: history.failedHosts ?? [])
            losing = planned.machinesWithLosses
            return planned
        }
        // Unlike a machine that is gone, a running one is only replaced if a command names it.
        if repair.kind == .hung, let machine = repair.machines.first {
            run.manualCommand = "rolling-update cluster \(name) --machine \(machine) --yes"
        }
        // A refused repair leaves no event, and no machine names in the history.
        run.announce = { stage in
            let plan = stage.planned.plan
            let made = repair.made
            repair.made += plan.newMachines.map(\.name).filter { !made.contains($0) }
            history.apply(repair, at: self.now)
            try await self.files.save(history, uid: state.uid)
            if repair.kind.scales { return }
            await context.createEvents(
                repair.machines, of: state, reason: "Repairing", message: "about to \(repair.title)", isWarning: true)
        }
        var outcome = KeeperBoard.Outcome.done
        var detail: Advice = "done: \(repair.title)"
        do {
            _ = try await context.execute(run, in: session, yes: true, preview: { _ in })
            history.finish(repair)
            // Only later observations show whether a restart has helped.
            if !repair.kind.scales, repair.kind != .unready {
                let current = await session.state
                let serving = repair.kind.replaces ? repair.made.filter { current?.machines[$0] != nil } : repair.machines
                await context.createEvents(serving, of: state, reason: "Repaired", message: detail.text, isWarning: false)
            }
        } catch  where context.interrupt.isRequested {
            history.withdraw(repair)
            outcome = .interrupted
            detail = "interrupted: \(repair.title)"
        } catch {
            let failure = context.run.secretFilter.hiding(Self.known(error))
            history.fail(
                repair, because: failure.keeperText, isRefusal: failure.code == .refused, lacksCapacity: failure.lacksCapacity, at: now)
            scaler.follow(await session.state)
            scaler.fail(repair, because: failure)
            outcome = .failed
            detail = "could not \(repair.title): \(failure.keeperText)"
            if repair.kind == .shrink, failure.code == .refused {
                let blamed: [String] = losing + ((error as? RunFailure)?.report.errors ?? []).compactMap { $0.address?.name }
                if let kept = await giveUp(repair, blamed: blamed, because: failure.cause, of: state, context) {
                    history.finish(kept)
                    detail = "keeping \(kept.machines.joined(separator: ", ")) for an hour: \(failure.cause)"
                    if !scaler.scaleRequests.isEmpty { scaler.wakeKeeper() }
                }
            }
        }
        if outcome != .interrupted { memory.withLock { [repair] in $0.watch.recordAttempt(repair) } }
        scaler.follow(await session.state)
        if outcome == .done, !scaler.scaleRequests.isEmpty { scaler.wakeKeeper() }
        keeper.board.count(repair.kind, outcome, of: name)
        // A keeper that lost the lock must not overwrite the next holder's history.
        try await session.ensureHeld(for: .zero)
        try await files.save(history, uid: state.uid)
        let unfinished: KeeperStatus.Phase = outcome == .failed && history.needsPerson(for: repair) ? .needsPerson : .waiting
        try await report(outcome == .done ? .watching : unfinished, detail)
    }

    /// Returns the nodes of a refused removal to service, and keeps the autoscaler from selecting them again right away.
    /// - Parameter blamed: The machines that caused the refusal. If there is none among the removal's, it applies to all of them.
    /// - Returns: The part of the removal that was given up, or nil if all of it has to be retried.
    private func giveUp(
        _ removal: KeeperRepair, blamed: [String], because cause: String, of state: ClusterState, _ context: OperationContext
    ) async -> KeeperRepair? {
        let own: [String] = removal.machines.filter { blamed.contains($0) }
        let names: [String] = (own.isEmpty ? removal.machines : own).filter { state.machines[$0]?.isNew != true }
        let end = now.addingTimeInterval(AutoscalerMarks.protectionTime)
        let released = try? await context.patchNodes(names, of: state) { AutoscalerMarks.releasing($0, protectedUntil: end) }
        guard let released, !released.isEmpty else { return nil }
        scaler.keep(released)
        await context.createEvents(released, of: state, reason: "RemovalRefused", message: cause, isWarning: true)
        var kept = removal
        kept.machines = released
        return kept
    }

    private static func known(_ error: any Error) -> SlipwayError {
        (error as? RunFailure)?.report.errors.first ?? SlipwayError(wrapping: error, doing: "keeping the cluster")
    }

    // MARK: Reporting

    private func report(_ verdict: KeeperVerdict) async throws {
        let listenerProblem = status.listenerProblem
        switch verdict {
        case .calm where listenerProblem != nil, .waiting where listenerProblem != nil:
            try await report(.needsPerson, "\(listenerProblem ?? "")")
        case .calm: try await report(.watching)
        case .stopped: try await report(.stopped, "\(slipway: "start cluster \(name) --yes") starts it")
        case .waiting(let why): try await report(.waiting, why)
        case .held(let why): try await report(.held, why)
        case .needsPerson(let why): try await report(.needsPerson, why)
        case .repair(let repair): try await report(.wouldRepair, "\(repair.title)")
        }
    }

    /// Reports a round without an observation. The duration of problems is counted again from the next observation.
    private func reportWithoutObserving(_ phase: KeeperStatus.Phase, _ detail: Advice) async throws {
        memory.withLock { memory in
            memory.watch = FaultTracker()
            memory.verified = nil
            memory.gauges = KeeperBoard.Gauges(needsAttention: phase == .held)
        }
        let obstacle: String? = phase == .held ? detail.text : nil
        scaler.track(obstacles: { _ in PoolObstacles(growth: obstacle, removal: obstacle) })
        try await report(phase, detail)
    }

    private func report(_ phase: KeeperStatus.Phase, _ detail: Advice = "") async throws {
        let update = memory.withLock { memory -> Advice? in
            memory.status.phase = phase
            memory.status.detail = detail.text
            memory.status.commands = detail.commands.isEmpty ? nil : detail.commands
            guard memory.lastMessage != memory.status.text else { return nil }
            memory.lastMessage = memory.status.text
            return memory.lastMessage
        }
        scaler.track(status)
        if let update { keeper.say(update, of: name) }
        try await beat()
    }

    /// Writes the status to the store: immediately if it changed, and otherwise once per heartbeat.
    private func beat() async throws {
        let time = now
        let hasAutoscalerCalled: Bool = scaler.lastCall.map { time.timeIntervalSince($0) < KeeperStatus.autoscalerTimeout } ?? false
        let known = memory.withLock { memory -> Memory in
            memory.status.time = time
            memory.status.isAutoscalerSilent = hasAutoscalerCalled ? nil : true
            return memory
        }
        var gauges = known.gauges
        gauges.lastAutoscalerCall = scaler.lastCall
        if known.status.listenerProblem != nil { gauges.needsAttention = true }
        keeper.board.track(known.status, gauges: gauges, of: name)
        guard known.leads else { return }
        if let stored = known.stored, stored.text == known.status.text, stored.isAutoscalerSilent == known.status.isAutoscalerSilent,
            abs(time.timeIntervalSince(stored.time)) < KeeperStatus.heartbeat
        {
            return
        }
        try await files.save(known.status)
        memory.withLock { $0.stored = known.status }
    }
}
