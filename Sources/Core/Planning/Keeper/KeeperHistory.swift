public import ClusterModel
public import Foundation

/// One piece of a keeper's work: machines of one pool that have the same fault, or a change of its size.
public struct KeeperRepair: Codable, Sendable, Equatable {
    public enum Kind: String, Codable, Sendable, CaseIterable {
        case gone, stopped, hung, grow, shrink

        public var scales: Bool { self == .grow || self == .shrink }
    }

    public var kind: Kind
    public var pool: String
    public var machines: [String]
    /// The machines that were planned in their place.
    public var made: [String] = []
    /// What a pool grows to.
    public var size: Int?

    /// Whether only one of the two can be under way. A removal that is stuck must not hold up other work on its pool.
    func excludes(_ other: KeeperRepair) -> Bool { pool == other.pool && (kind == .shrink) == (other.kind == .shrink) }

    /// As `replace demo-nodes-a-1 (gone)`.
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

/// What keepers have done to a cluster lately. It is stored before they act, so limits and unfinished work outlast a restart.
public struct KeeperHistory: Codable, Sendable, Equatable {
    struct Act: Codable, Sendable, Equatable {
        var time: Date
        var kind: KeeperRepair.Kind
        var pool: String
        var machine: String
    }

    /// Passes in a row that did not end well. One that is killed counts.
    struct Tries: Codable, Sendable, Equatable {
        var kind: KeeperRepair.Kind
        var pool: String
        var count: Int
        var time: Date
        var failure: String?
        var wasRefused = false
        var lacksCapacity: Bool?

        var cause: String { failure ?? "the keeper ended in the middle of it" }
    }

    var acts: [Act] = []
    var tries: [Tries] = []
    /// At most one replacement and one removal for each pool.
    var unfinished: [KeeperRepair] = []
    /// Hosts whose last machine never served, the latest last. Nil when there are none.
    public private(set) var failedHosts: [IPv4Address]?

    /// Machines whose removal was begun.
    public var leaving: Set<String> { Set(unfinished.filter { $0.kind == .shrink }.flatMap(\.machines)) }

    /// The time that limits count over, in seconds.
    static let window: TimeInterval = 3600

    public init() {}

    /// Without what has resolved itself, or what a person has resolved: a later fault must not pass for its rest.
    public func settled(by look: KeeperLook) -> KeeperHistory {
        guard look.blindness == nil else { return self }
        var history = self
        history.unfinished.removeAll { !look.isOpen($0) }
        history.tries.removeAll { look.isWhole($0.pool) }
        return history
    }

    /// A pass begins.
    public mutating func begin(_ repair: KeeperRepair, at now: Date) {
        let count = index(of: repair).map { tries.remove(at: $0).count } ?? 0
        tries.append(Tries(kind: repair.kind, pool: repair.pool, count: count + 1, time: now))
    }

    /// Before each pass, as it may give back a host that has not joined, and the state then forgets that.
    public mutating func noteHosts(of state: ClusterState) {
        let machines: [MachineEntry] = state.machines.values.sorted { $0.design.name < $1.design.name }
        let claimed: [IPv4Address] = machines.compactMap { $0.design.host?.address }
        let unproven: [IPv4Address] = machines.filter { $0.isNew == true }.compactMap { $0.design.host?.address }
        let hosts: [IPv4Address] = (failedHosts ?? []).filter { !claimed.contains($0) } + unproven
        failedHosts = hosts.isEmpty ? nil : hosts
    }

    /// Its plan is about to be applied.
    public mutating func apply(_ repair: KeeperRepair, at now: Date) {
        acts.removeAll { abs(now.timeIntervalSince($0.time)) >= Self.window }
        acts += repair.machines.map { Act(time: now, kind: repair.kind, pool: repair.pool, machine: $0) }
        // A machine that was started brings up its node by itself. What a growing pool has left to do, its new machines say.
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

    /// The pass gave way to somebody, which says nothing against the next one.
    public mutating func withdraw(_ repair: KeeperRepair) {
        guard let index = index(of: repair) else { return }
        tries[index].count -= 1
        // It had waited its time already.
        tries[index].time = Date(timeIntervalSince1970: 0)
        tries.removeAll { $0.count == 0 }
    }

    func index(of repair: KeeperRepair) -> Int? { tries.firstIndex { $0.kind == repair.kind && $0.pool == repair.pool } }

    func recent(_ kind: KeeperRepair.Kind, at now: Date) -> [Act] {
        acts.filter { $0.kind == kind && abs(now.timeIntervalSince($0.time)) < Self.window }
    }
}

/// Since when one keeper has seen each fault without a gap. It is not stored: nobody knows what happened while nobody looked.
public struct KeeperWatch: Sendable, Equatable {
    private struct Fault: Sendable, Equatable {
        var condition: KeeperLook.Condition
        var since: Date
    }

    private var faults: [String: Fault] = [:]

    public init() {}

    public mutating func note(_ look: KeeperLook, at now: Date) {
        let before = faults
        faults = [:]
        guard look.blindness == nil else { return }
        for machine in look.machines where machine.condition != .healthy {
            let known = before[machine.name].flatMap { $0.condition == machine.condition ? $0 : nil }
            faults[machine.name] = known ?? Fault(condition: machine.condition, since: now)
        }
    }

    /// In seconds.
    func age(of machine: KeeperLook.Machine, at now: Date) -> TimeInterval {
        guard let fault = faults[machine.name], fault.condition == machine.condition else { return 0 }
        return now.timeIntervalSince(fault.since)
    }
}
