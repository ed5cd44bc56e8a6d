public import ClusterModel
public import Foundation

/// One unit of keeper work: repairing machines of one pool that have the same problem, or resizing a pool.
public struct KeeperRepair: Codable, Sendable, Equatable {
    public enum Kind: String, Codable, Sendable, CaseIterable {
        case gone, stopped, hung, grow, shrink

        public var scales: Bool { self == .grow || self == .shrink }
    }

    public var kind: Kind
    public var pool: String
    public var machines: [String]
    /// The machines that were planned as replacements.
    public var made: [String] = []
    /// The target size of a growing pool.
    public var size: Int?

    /// Returns whether the two can't be in progress together. A stuck removal must not block other work on its pool.
    func excludes(_ other: KeeperRepair) -> Bool { pool == other.pool && (kind == .shrink) == (other.kind == .shrink) }

    /// A short description, such as `replace demo-nodes-a-1 (gone)`.
    public var title: String {
        let names = machines.joined(separator: ", ")
        return switch kind {
        case .gone, .hung: "replace \(names) (\(kind.rawValue))"
        case .stopped: "start \(names) (stopped)"
        case .grow: "grow pool \(pool) to \(size ?? 0)"
        case .shrink: "remove \(names) (not needed)"
        }
    }
}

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
        var wasRefused = false
        var lacksCapacity: Bool?

        var cause: String { failure ?? "the keeper exited before it finished" }
    }

    var acts: [ActionRecord] = []
    var tries: [Attempts] = []
    /// At most one replacement and one removal for each pool.
    var unfinished: [KeeperRepair] = []
    /// The hosts whose last machine never became ready, most recent last. Nil instead of empty.
    public private(set) var failedHosts: [IPv4Address]?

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
        return history
    }

    /// Records the start of a pass.
    public mutating func begin(_ repair: KeeperRepair, at now: Date) {
        let count = index(of: repair).map { tries.remove(at: $0).count } ?? 0
        tries.append(Attempts(kind: repair.kind, pool: repair.pool, count: count + 1, time: now))
    }

    /// Records the hosts that haven't joined. Call before each pass, because the pass may release such a host and the state then forgets
    /// it.
    public mutating func recordFailedHosts(of state: ClusterState) {
        let machines: [MachineEntry] = state.machines.values.sorted { $0.design.name < $1.design.name }
        let claimed: [IPv4Address] = machines.compactMap { $0.design.host?.address }
        let unproven: [IPv4Address] = machines.filter { $0.isNew == true }.compactMap { $0.design.host?.address }
        let hosts: [IPv4Address] = (failedHosts ?? []).filter { !claimed.contains($0) } + unproven
        failedHosts = hosts.isEmpty ? nil : hosts
    }

    /// Records that the repair's plan is about to be applied.
    public mutating func apply(_ repair: KeeperRepair, at now: Date) {
        acts.removeAll { abs(now.timeIntervalSince($0.time)) >= Self.window }
        acts += repair.machines.map { ActionRecord(time: now, kind: repair.kind, pool: repair.pool, machine: $0) }
        // These need no tracking: a started machine brings up its own node, and a growing pool's new machines show the remaining work.
        guard repair.kind != .stopped, repair.kind != .grow else { return }
        unfinished.removeAll { $0.excludes(repair) }
        unfinished.append(repair)
    }

    public mutating func finish(_ repair: KeeperRepair) {
        if let index = index(of: repair) { tries.remove(at: index) }
        unfinished.removeAll { $0.excludes(repair) }
    }

    public mutating func fail(_ repair: KeeperRepair, because cause: String, isRefusal: Bool, lacksCapacity: Bool = false, at now: Date) {
        guard let index = index(of: repair) else { return }
        tries[index].failure = cause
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

    func index(of repair: KeeperRepair) -> Int? { tries.firstIndex { $0.kind == repair.kind && $0.pool == repair.pool } }

    func recent(_ kind: KeeperRepair.Kind, at now: Date) -> [ActionRecord] {
        acts.filter { $0.kind == kind && abs(now.timeIntervalSince($0.time)) < Self.window }
    }
}

/// Tracks how long one keeper has continuously seen each machine unhealthy. Not stored, because anything may have happened while no keeper
/// was watching.
public struct FaultTracker: Sendable, Equatable {
    private struct Fault: Sendable, Equatable {
        var condition: KeeperObservation.Condition
        var since: Date
    }

    private var faults: [String: Fault] = [:]

    public init() {}

    public mutating func track(_ observation: KeeperObservation, at now: Date) {
        let before = faults
        faults = [:]
        guard observation.observationProblem == nil else { return }
        for machine in observation.machines where machine.condition != .healthy {
            let known = before[machine.name].flatMap { $0.condition == machine.condition ? $0 : nil }
            faults[machine.name] = known ?? Fault(condition: machine.condition, since: now)
        }
    }

    /// Returns how many seconds the machine has been in its current condition.
    func age(of machine: KeeperObservation.Machine, at now: Date) -> TimeInterval {
        guard let fault = faults[machine.name], fault.condition == machine.condition else { return 0 }
        return now.timeIntervalSince(fault.since)
    }
}
