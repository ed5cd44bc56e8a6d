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
        var lastMessage = ""
        /// Another keeper's last status, and when this keeper first read it.
        var heard: (status: KeeperStatus, since: Date)?
    }

    let scaler: PoolScaler
    private let name: String
    private let keeper: Keeper
    private let files: KeeperFiles
    private let memory: Mutex<Memory>

    init(_ name: String, by keeper: Keeper) {
        self.name = name
        self.keeper = keeper
        scaler = PoolScaler(stop: keeper.stop)
        files = KeeperFiles(name, in: keeper.store)
        let status = KeeperStatus(uid: "", keeper: keeper.identity, time: keeper.run.now(), phase: .watching, detail: "")
        memory = Mutex(Memory(status: status))
    }

    var status: KeeperStatus { memory.withLock { $0.status } }
    private var now: Date { keeper.run.now() }

    /// Runs until the keeper stops or the cluster is deleted.
    func keep() async {
        var door = AutoscalerListener(cluster: name, scaler: scaler, keeper: keeper)
        repeat {
            let wakeSignal = scaler.newWakeSignal()
            guard await round() else { break }
            await door.open()
            _ = try? await wakeSignal.cancelling { await self.keeper.rest(.seconds(KeeperRules.interval)) }
        } while !keeper.stop.isRequested && !Task.isCancelled
        await door.close?()
        try? await report(.ended)
        keeper.board.forget(name)
    }

    /// - Returns: false if the cluster no longer exists.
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
                if !interrupt.isRequested { try? await self.reportWithoutObserving(.held, Self.text(Self.known(error))) }
                return true
            }
        }
        await roundContext.close()
        return exists
    }

    private func attend(_ context: OperationContext) async throws -> Bool {
        memory.withLock { $0.leads = false }
        guard let state = try await keeper.store.readState(name) else {
            if keeper.acts { try await files.removeAll() }
            return false
        }
        memory.withLock { $0.status.uid = state.uid }
        if state.desired.spec.keeper != nil, keeper.isInside {
            memory.withLock { $0.status.isOfSpec = true }
        }
        if keeper.acts, let other = try await claim(state, context) {
            try await reportWithoutObserving(.standingBy, "\(other.who) keeps it")
        } else if let end = try await files.pause(uid: state.uid, at: now) {
            try await reportWithoutObserving(.paused, "until \(end.formatted(.iso8601))")
        } else {
            let (verdict, _, isSettled) = try await decide(state, context)
            let wantsRepair = if case .repair = verdict { true } else { false }
            if keeper.acts, wantsRepair || !isSettled { try await pass(context) } else { try await report(verdict) }
        }
        return true
    }

    /// Tries to become the active keeper. If two start at once, the last writer wins. Until then the cluster's lock separates them.
    /// - Returns: the status of another keeper that is active, or nil if this one is.
    private func claim(_ state: ClusterState, _ context: OperationContext) async throws -> KeeperStatus? {
        let last = try await files.lastStatus(uid: state.uid)
        let isOwn = last?.keeper.id == keeper.identity.id
        if let last, !isOwn, last.phase != .ended, !isSilent(last), !last.keeper.isHolderDead {
            // A keeper that can't reach the cluster yields to one that can.
            guard last.phase == .held, last.isBlind == true, let observation = try? await context.observation(at: state),
                observation.observationProblem == nil
            else {
                return last
            }
        }
        memory.withLock { memory in
            memory.leads = true
            if !isOwn { (memory.stored, memory.status.phase, memory.status.detail) = (nil, .watching, "") }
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
    ) async throws -> (verdict: KeeperVerdict, history: KeeperHistory, isSettled: Bool) {
        let stored = try await files.history(uid: state.uid)
        await scaler.loadInstanceTypes(of: state, by: context)
        scaler.track(state, history: stored)
        memory.withLock { $0.status.isBlind = true }
        let observation = try await context.observation(at: state, scaleRequests: scaler.scaleRequests)
        memory.withLock { $0.status.isBlind = observation.observationProblem != nil }
        let time = now
        let watch = memory.withLock { memory -> FaultTracker in
            memory.watch.track(observation, at: time)
            return memory.watch
        }
        let history = stored.settled(by: observation)
        return (KeeperRules.verdict(on: observation, watch: watch, history: history, now: time), history, history == stored)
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
        guard case .repair(var repair) = decided.verdict else {
            if !decided.isSettled { try await files.save(history, uid: state.uid) }
            return try await report(decided.verdict)
        }
        history.recordFailedHosts(of: state)
        history.begin(repair, at: now)
        try await files.save(history, uid: state.uid)
        try await report(.repairing, repair.title)
        scaler.begin(repair)
        let planner: PlanRun.PlanMaker = { open, desired, _ in
            let plan = try await open.plan(desired, for: repair, failedHosts: history.failedHosts ?? [])
            // Checked here as well, so that a refused repair leaves no event and no machine names in the history.
            try await open.refuseLosses(plan, accepting: CommandKind.keeper(repair.kind).commandAcceptingLosses(on: self.name))
            let made = repair.made
            repair.made += plan.newMachines.map(\.name).filter { !made.contains($0) }
            history.apply(repair, at: self.now)
            try await self.files.save(history, uid: state.uid)
            if repair.kind.scales { return plan }
            await context.createEvents(
                repair.machines, of: state, reason: "Repairing", message: "about to \(repair.title)", isWarning: true)
            return plan
        }
        var outcome = KeeperBoard.Outcome.done
        var detail = "done: \(repair.title)"
        do {
            let run = PlanRun(command: .keeper(repair.kind), planners: [planner])
            _ = try await context.execute(run, in: session, yes: true, preview: { _ in })
            history.finish(repair)
            let serving = repair.kind == .stopped ? repair.machines : repair.made
            if !repair.kind.scales { await context.createEvents(serving, of: state, reason: "Repaired", message: detail, isWarning: false) }
        } catch  where context.interrupt.isRequested {
            history.withdraw(repair)
            outcome = .interrupted
            detail = "interrupted: \(repair.title)"
        } catch {
            let failure = Self.known(error)
            history.fail(
                repair, because: Self.text(failure), isRefusal: failure.code == .refused, lacksCapacity: failure.lacksCapacity, at: now)
            scaler.follow(await session.state)
            scaler.fail(repair, because: failure)
            outcome = .failed
            detail = "could not \(repair.title): \(Self.text(failure))"
        }
        scaler.follow(await session.state)
        if outcome == .done, !scaler.scaleRequests.isEmpty { scaler.wakeKeeper() }
        keeper.board.count(repair.kind, outcome, of: name)
        // A keeper that lost the lock must not overwrite the next holder's history.
        try await session.ensureHeld(for: .zero)
        try await files.save(history, uid: state.uid)
        try await report(outcome == .done ? .watching : .waiting, detail)
    }

    private static func known(_ error: any Error) -> SlipwayError {
        (error as? RunFailure)?.report.errors.first ?? SlipwayError(wrapping: error, doing: "keeping the cluster")
    }

    private static func text(_ error: SlipwayError) -> String { "\(error)" + (error.hint.map { "; \($0)" } ?? "") }

    // MARK: Reporting

    private func report(_ verdict: KeeperVerdict) async throws {
        switch verdict {
        case .calm: try await report(.watching)
        case .stopped: try await report(.stopped, "slipway start cluster \(name) --yes starts it")
        case .waiting(let why): try await report(.waiting, why)
        case .held(let why): try await report(.held, why)
        case .needsPerson(let why): try await report(.needsPerson, why)
        case .repair(let repair): try await report(.wouldRepair, repair.title)
        }
    }

    /// Reports a round without an observation. The duration of problems is counted again from the next observation.
    private func reportWithoutObserving(_ phase: KeeperStatus.Phase, _ detail: String) async throws {
        memory.withLock { $0.watch = FaultTracker() }
        try await report(phase, detail)
    }

    private func report(_ phase: KeeperStatus.Phase, _ detail: String = "") async throws {
        let update = memory.withLock { memory -> String? in
            memory.status.phase = phase
            memory.status.detail = detail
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
        let known = memory.withLock { memory -> Memory in
            memory.status.time = time
            return memory
        }
        keeper.board.track(known.status, of: name)
        guard known.leads else { return }
        if let stored = known.stored, stored.text == known.status.text, abs(time.timeIntervalSince(stored.time)) < KeeperStatus.heartbeat {
            return
        }
        try await files.save(known.status)
        memory.withLock { $0.stored = known.status }
    }
}
