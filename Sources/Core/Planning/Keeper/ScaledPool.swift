public import ClusterModel

/// A pool as cluster-autoscaler sees it: the machines of the state, with what it has asked for and not got yet.
public struct ScaledPool: Sendable {
    public struct Failure: Sendable, Equatable {
        public var cause: String
        public var lacksCapacity: Bool

        public init(_ cause: String, lacksCapacity: Bool = false) {
            self.cause = cause
            self.lacksCapacity = lacksCapacity
        }
    }

    public enum Status: Sendable, Equatable {
        case running, creating, deleting
        case failed(Failure)
    }

    public struct Instance: Sendable, Equatable {
        /// Its node's `spec.providerID`, or a made-up one until the cloud has given it one.
        public var id: String
        public var status: Status
    }

    public private(set) var spec: PoolSpec
    /// Why the keeper creates no machines now.
    public var obstacle: String?
    private var members: [MachineEntry] = []
    /// The size that was asked for; 0 once the state has so many.
    private var wished = 0
    private var leaving: Set<String> = []
    private var failure: Failure?
    /// Those that had not served when the pass failed. Later ones may be a rolling update's.
    private var failed: Set<String> = []
    /// Machines of replacements that have failed. They stay whatever the autoscaler says: the keeper tries again.
    private var successors: Set<String> = []
    /// Those of them that the autoscaler has given up. It hears of them again when they serve, and waits for none meanwhile.
    private var hidden: Set<String> = []

    public init(_ spec: PoolSpec) { self.spec = spec }

    /// With those that are coming, without those that are leaving.
    public var size: Int { stayers(among: shown).count + pending }

    /// The `min` that the autoscaler is told. While removals are stuck it must drain no more nodes: it never opens them again.
    public var smallestSize: Int { obstacle == nil || leaving.isEmpty ? spec.count : size }

    private var shown: [MachineEntry] { members.filter { !hidden.contains($0.design.name) } }
    private var staying: [MachineEntry] { stayers(among: members) }
    /// As `size`, with machines that are hidden.
    private var target: Int { max(wished, staying.count) }
    private var coming: Set<String> { Set(members.filter { isComing($0) }.map { $0.design.name }) }

    private func stayers(among machines: [MachineEntry]) -> [MachineEntry] {
        let replaced = Set(machines.compactMap { $0.design.replaces })
        return machines.filter { !leaving.contains($0.design.name) && !replaced.contains($0.design.name) }
    }

    /// Machines that were asked for and have no name yet.
    private var pending: Int { target - staying.count }
    private var idPrefix: String { "slipway:///\(spec.name)/" }

    private func id(of machine: MachineEntry) -> String { machine.providerID ?? idPrefix + machine.design.name }
    private func isComing(_ machine: MachineEntry) -> Bool { machine.isNew == true || machine.providerID == nil }

    private func member(_ id: String) -> MachineEntry? { members.first { $0.providerID == id || idPrefix + $0.design.name == id } }
    public func has(_ id: String) -> Bool { id.hasPrefix(idPrefix) || member(id) != nil }

    public var instances: [Instance] {
        let named = shown.map { machine -> Instance in
            var status: Status = isComing(machine) ? .creating : .running
            if let failure, failed.contains(machine.design.name) { status = .failed(failure) }
            return Instance(id: id(of: machine), status: leaving.contains(machine.design.name) ? .deleting : status)
        }
        // The protocol has no other way to say that a wish has failed.
        let isFull: Bool = staying.count + leaving.count >= spec.largestSize
        guard let reason = failure ?? obstacle.map({ Failure($0, lacksCapacity: isFull) }) else { return named }
        return named + (0..<pending).map { Instance(id: "\(idPrefix)\($0 + 1)", status: .failed(reason)) }
    }

    /// What the keeper has to do.
    public var wishes: [KeeperRepair] {
        var wishes: [KeeperRepair] = []
        if !leaving.isEmpty { wishes.append(KeeperRepair(kind: .shrink, pool: spec.name, machines: leaving.sorted())) }
        // Machines count against `max` until they are gone.
        let added = min(pending, spec.largestSize - staying.count - leaving.count)
        if added > 0 {
            wishes.append(KeeperRepair(kind: .grow, pool: spec.name, machines: [], size: staying.count + leaving.count + added))
        }
        return wishes
    }

    // MARK: What the keeper says

    /// - Parameter begun: machines whose removal a keeper has begun.
    public mutating func note(_ spec: PoolSpec, of state: ClusterState, leaving begun: Set<String> = []) {
        self.spec = spec
        members = state.machines.values.filter { $0.pool == spec.name }.sorted { $0.ordinal < $1.ordinal }
        leaving = leaving.union(begun).intersection(members.map { $0.design.name })
        // Somebody has raised `min`.
        if staying.count < spec.count { leaving = [] }
        wished = min(wished, spec.largestSize)
        let coming = self.coming
        failed.formIntersection(coming)
        successors.formIntersection(coming)
        hidden.formIntersection(coming)
        settle()
    }

    /// - Parameter failure: nil when the keeper tries again.
    public mutating func note(_ repair: KeeperRepair, failure: Failure?) {
        guard repair.kind != .stopped, repair.kind != .shrink else { return }
        self.failure = failure
        failed = failure == nil ? [] : coming
        if repair.kind != .grow { successors.formUnion(failed.intersection(repair.made)) }
    }

    /// What has failed under an earlier keeper, whose next try may be an hour away. A growth that was only killed has not failed.
    public mutating func recall(_ history: KeeperHistory) {
        for tries in history.tries where tries.pool == spec.name {
            let names: Set<String>
            if tries.kind == .grow, tries.failure != nil {
                names = coming.intersection(members.filter { $0.design.replaces == nil }.map { $0.design.name })
            } else if !tries.kind.scales, let repair = history.unfinished.first(where: { $0.pool == tries.pool && $0.kind == tries.kind }) {
                names = coming.intersection(repair.made)
                successors.formUnion(names)
            } else {
                continue
            }
            failed.formUnion(names)
            failure = Failure(tries.cause, lacksCapacity: tries.lacksCapacity == true)
        }
        settle()
    }

    private mutating func settle() {
        if pending == 0 { wished = 0 }
        if pending == 0, failed.isSubset(of: leaving) { failure = nil }
    }

    // MARK: What the autoscaler asks for

    public mutating func grow(by delta: Int) throws {
        guard delta > 0, delta <= spec.largestSize - target else {
            throw refusal("it has \(target) machines and at most \(spec.largestSize), so it cannot grow by \(delta)")
        }
        wished = target + delta
    }

    /// Takes back wishes as far as there are any: an error would end every loop of the autoscaler.
    public mutating func cancel(_ count: Int) {
        wished = target - min(max(count, 0), pending)
        settle()
    }

    /// All of them or none. One that is leaving already is no error.
    public mutating func remove(_ ids: [String]) throws {
        var names: Set<String> = []
        var givenUp: Set<String> = []
        var unnamed = 0
        for id in Set(ids) {
            guard has(id) else { throw refusal("it has no machine \(TerminalText.quoted(id))") }
            guard let machine = member(id) else {
                if Int(id.dropFirst(idPrefix.count)) != nil { unnamed += 1 }
                continue
            }
            let name = machine.design.name
            if successors.contains(name) {
                givenUp.insert(name)
                continue
            }
            guard !members.contains(where: { $0.design.replaces == name || $0.design.name == machine.design.replaces }) else {
                throw refusal("\(name) is part of a replacement")
            }
            if !leaving.contains(name) { names.insert(name) }
        }
        guard names.isEmpty || staying.count - names.count >= spec.count else {
            throw refusal("it would have fewer machines than its min of \(spec.count)")
        }
        wished = target - names.count
        hidden.formUnion(givenUp)
        leaving.formUnion(names)
        cancel(unnamed)
    }

    private func refusal(_ cause: String) -> SlipwayError { SlipwayError(.refused, doing: "scaling pool \(spec.name)", cause: cause) }
}
