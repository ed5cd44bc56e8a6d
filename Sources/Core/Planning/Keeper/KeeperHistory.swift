public import ClusterModel
public import Foundation

/// The recent actions of a cluster's keepers. Stored before each action, so that rate limits and unfinished work survive a restart.
public struct KeeperHistory: Codable, Sendable, Equatable {
    struct ActionRecord: Codable, Sendable, Equatable {
        var time: Date
        var kind: KeeperRepair.Kind
        var pool: String
        var machine: String
    }

    /// Consecutive failed passes, including ones that were killed.
    struct Attempts: Codable, Sendable, Equatable {
        var kind: KeeperRepair.Kind
        var pool: String
        var count: Int
        var time: Date
        var failure: String?
        /// The commands that `failure` suggests.
        var commands: [Advice.Command]?
        var wasRefused = false
        var lacksCapacity: Bool?
        /// The `count` at which new machines were last discarded.
        var countAtDiscard: Int?

        var cause: Advice { Advice(text: failure ?? "the keeper exited before it finished", commands: commands ?? []) }
    }

    var acts: [ActionRecord] = []
    var tries: [Attempts] = []
    /// Replacements and removals, at most one of each kind for each pool.
    var unfinished: [KeeperRepair] = []
    /// The hosts whose last machine never became ready, most recent last. Nil instead of empty.
    public private(set) var failedHosts: [IPv4Address]?
    /// The run of a `stop` after which the whole cluster was seen running, so that it explains no later stopped machine.
    private(set) var endedStop: String?

    /// The machines whose removal has started.
    public var leaving: Set<String> { Set(unfinished.filter { $0.kind == .shrink }.flatMap(\.machines)) }

    /// The rate limit window, in seconds.
    static let window: TimeInterval = 3600

    public init() {}

    /// Returns a copy without repairs that resolved themselves or that an operator finished, so that a later failure isn't mistaken for one
    /// of them.
    public func settled(by observation: KeeperObservation) -> KeeperHistory {
        guard observation.observationProblem == nil else { return self }
        var history = self
        history.unfinished.removeAll { !observation.isOpen($0) }
        history.tries.removeAll { observation.isSettled($0.pool) }
        if let stop = observation.lastStop, observation.isRunning { history.endedStop = stop }
        return history
    }

    /// Records the start of a pass.
    public mutating func begin(_ repair: KeeperRepair, at now: Date) {
        let before: Attempts? = index(of: repair).map { tries.remove(at: $0) }
        var attempts = Attempts(kind: repair.kind, pool: repair.pool, count: (before?.count ?? 0) + 1, time: now)
        let discards: Bool = repair.discarded != unfinished.first(where: { $0.continues(repair) })?.discarded
        attempts.countAtDiscard = discards ? before?.count : before?.countAtDiscard
        tries.append(attempts)
    }

    /// Records the hosts that haven't joined. Call before each pass, because the pass may release such a host and the state then forgets
    /// it.
    public mutating func recordFailedHosts(of state: ClusterState) {
        let machines: [MachineEntry] = state.machines.values.sorted { $0.definition.name < $1.definition.name }
        let claimed: [IPv4Address] = machines.compactMap { $0.definition.host?.address }
        let unproven: [IPv4Address] = machines.filter { $0.isNew == true }.compactMap { $0.definition.host?.address }
        let hosts: [IPv4Address] = (failedHosts ?? []).filter { !claimed.contains($0) } + unproven
        failedHosts = hosts.isEmpty ? nil : hosts
    }

    /// Records that the repair's plan is about to be applied.
    public mutating func apply(_ repair: KeeperRepair, at now: Date) {
        acts.removeAll { abs(now.timeIntervalSince($0.time)) >= Self.window }
        acts += repair.machines.map { ActionRecord(time: now, kind: repair.kind, pool: repair.pool, machine: $0) }
        // The others need no tracking: they keep their machine, and a growing pool's new machines show the remaining work.
        guard repair.kind.replaces || repair.kind == .shrink else { return }
        var tracked = repair
        if let index = unfinished.firstIndex(where: { $0.continues(repair) }) {
            // A pass may remove only some of the machines whose removal has begun.
            tracked.machines += unfinished.remove(at: index).machines.filter { !repair.machines.contains($0) }
        }
        unfinished.append(tracked)
    }

    /// Records that the repair's machines need no more work.
    public mutating func finish(_ repair: KeeperRepair) {
        if let index = index(of: repair) { tries.remove(at: index) }
        guard let index = unfinished.firstIndex(where: { $0.continues(repair) }) else { return }
        unfinished[index].machines.removeAll { repair.machines.contains($0) }
        if unfinished[index].machines.isEmpty { unfinished.remove(at: index) }
    }

    public mutating func fail(_ repair: KeeperRepair, because cause: Advice, isRefusal: Bool, lacksCapacity: Bool = false, at now: Date) {
        guard let index = index(of: repair) else { return }
        tries[index].failure = cause.text
        tries[index].commands = cause.commands.isEmpty ? nil : cause.commands
        tries[index].wasRefused = isRefusal
        tries[index].lacksCapacity = lacksCapacity ? true : nil
        tries[index].time = now
    }

    /// Undoes `begin` for a pass that yielded to another process, so that it doesn't count as a failure.
    public mutating func withdraw(_ repair: KeeperRepair) {
        guard let index = index(of: repair) else { return }
        tries[index].count -= 1
        // The backoff for earlier failures has already elapsed.
        tries[index].time = Date(timeIntervalSince1970: 0)
        tries.removeAll { $0.count == 0 }
    }

    /// Returns whether the repair was refused or has failed too often. On the control plane once is enough, because etcd lacks a member.
    public func needsPerson(for repair: KeeperRepair) -> Bool {
        guard let attempts = index(of: repair).map({ tries[$0] }) else { return false }
        if repair.pool == MachineRole.controlPlanePool, attempts.failure != nil { return true }
        return attempts.wasRefused || attempts.count >= KeeperRules.maxAttempts
    }

    /// Returns whether the repair has failed often enough with the same new machines to try others. A refusal isn't their fault.
    func hasExhaustedNewMachines(of repair: KeeperRepair) -> Bool {
        guard let attempts = index(of: repair).map({ tries[$0] }), !attempts.wasRefused else { return false }
        return attempts.count - (attempts.countAtDiscard ?? 0) >= KeeperRules.attemptsPerMachine
    }

    func index(of repair: KeeperRepair) -> Int? { tries.firstIndex { $0.kind == repair.kind && $0.pool == repair.pool } }

    func recent(_ kind: KeeperRepair.Kind, at now: Date) -> [ActionRecord] {
        acts.filter { $0.kind == kind && abs(now.timeIntervalSince($0.time)) < Self.window }
    }
}
