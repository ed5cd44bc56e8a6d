public import ClusterModel

/// A pool as cluster-autoscaler sees it: the machines in the state plus its pending scale requests.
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
        /// The node's `spec.providerID`, or a placeholder until the cloud assigns one.
        public var id: String
        public var status: Status
    }

    public private(set) var spec: PoolSpec
    public var obstacles = PoolObstacles()
    private var members: [MachineEntry] = []
    /// The requested size, or 0 once the state has that many machines.
    private var requestedSize = 0
    private var leaving: Set<String> = []
    private var failure: Failure?
    /// The machines that weren't in service when the pass failed. Later ones may belong to a rolling update.
    private var failed: Set<String> = []
    /// The new machines of failed replacements. The autoscaler can't remove them, because the keeper will retry.
    private var successors: Set<String> = []
    /// The `successors` that the autoscaler gave up on. They are hidden until they are in service, so that it doesn't wait for them.
    private var hidden: Set<String> = []

    public init(_ spec: PoolSpec) { self.spec = spec }

    /// The size including pending machines and excluding those being removed.
    public var size: Int { remaining(among: shown).count + pending }

    /// The `min` reported to the autoscaler, which must not drain nodes that the keeper can't remove.
    public var smallestSize: Int { obstacles.removal == nil ? spec.count : max(spec.count, size) }

    private var shown: [MachineEntry] { members.filter { !hidden.contains($0.definition.name) } }
    private var staying: [MachineEntry] { remaining(among: members) }
    /// The `size` including hidden machines.
    private var target: Int { max(requestedSize, staying.count) }
    private var coming: Set<String> { Set(members.filter { isComing($0) }.map { $0.definition.name }) }

    private func remaining(among machines: [MachineEntry]) -> [MachineEntry] {
        let replaced = Set(machines.compactMap { $0.definition.replaces })
        return machines.filter { !leaving.contains($0.definition.name) && !replaced.contains($0.definition.name) }
    }

    /// The number of requested machines that have no name yet.
    private var pending: Int { target - staying.count }
    private var idPrefix: String { "slipway:///\(spec.name)/" }

    private func id(of machine: MachineEntry) -> String { machine.providerID ?? idPrefix + machine.definition.name }
    private func isComing(_ machine: MachineEntry) -> Bool { machine.hasNeverServed }

    private func member(_ id: String) -> MachineEntry? { members.first { $0.providerID == id || idPrefix + $0.definition.name == id } }
    public func has(_ id: String) -> Bool { id.hasPrefix(idPrefix) || member(id) != nil }

    public var instances: [Instance] {
        let named = shown.map { machine -> Instance in
            var status: Status = isComing(machine) ? .creating : .running
            if let failure, failed.contains(machine.definition.name) { status = .failed(failure) }
            return Instance(id: id(of: machine), status: leaving.contains(machine.definition.name) ? .deleting : status)
        }
        // Placeholder instances are the protocol's only way to report a failed scale request.
        let isFull: Bool = staying.count + leaving.count >= spec.largestSize
        guard let reason = failure ?? obstacles.growth.map({ Failure($0, lacksCapacity: isFull) }) else { return named }
        return named + (0..<pending).map { Instance(id: "\(idPrefix)\($0 + 1)", status: .failed(reason)) }
    }

    /// The scale requests for the keeper to carry out.
    public var scaleRequests: [KeeperRepair] {
        var scaleRequests: [KeeperRepair] = []
        if !leaving.isEmpty { scaleRequests.append(KeeperRepair(kind: .shrink, pool: spec.name, machines: leaving.sorted())) }
        // Machines count against `max` until they are deleted.
        let added = min(pending, spec.largestSize - staying.count - leaving.count)
        if added > 0 {
            scaleRequests.append(KeeperRepair(kind: .grow, pool: spec.name, machines: [], size: staying.count + leaving.count + added))
        }
        return scaleRequests
    }

    // MARK: Updates from the keeper

    /// - Parameter begun: The machines whose removal a keeper has started.
    public mutating func track(_ spec: PoolSpec, of state: ClusterState, leaving begun: Set<String> = []) {
        self.spec = spec
        members = state.machines.values.filter { $0.pool == spec.name }.sorted { $0.ordinal < $1.ordinal }
        leaving = leaving.union(begun).intersection(members.map { $0.definition.name })
        // Cancel removals if `min` was raised.
        if staying.count < spec.count { leaving = [] }
        requestedSize = min(requestedSize, spec.largestSize)
        let coming = self.coming
        failed.formIntersection(coming)
        successors.formIntersection(coming)
        hidden.formIntersection(coming)
        settle()
    }

    /// - Parameter failure: The error, or nil when the keeper retries.
    public mutating func track(_ repair: KeeperRepair, failure: Failure?) {
        guard repair.kind.createsMachines else { return }
        self.failure = failure
        failed = failure == nil ? [] : coming
        if repair.kind != .grow { successors.formUnion(failed.intersection(repair.made)) }
    }

    /// Drops the requests to remove these machines.
    public mutating func keep(_ names: [String]) {
        leaving.subtract(names)
        settle()
    }

    /// Restores the failures of an earlier keeper, whose next attempt may be an hour away. An interrupted scale-up doesn't count as failed.
    public mutating func recall(_ history: KeeperHistory) {
        for tries in history.tries where tries.pool == spec.name {
            let names: Set<String>
            if tries.kind == .grow, tries.failure != nil {
                names = coming.intersection(members.filter { $0.definition.replaces == nil }.map { $0.definition.name })
            } else if !tries.kind.scales, let repair = history.unfinished.first(where: { $0.pool == tries.pool && $0.kind == tries.kind }) {
                names = coming.intersection(repair.made)
                successors.formUnion(names)
            } else {
                continue
            }
            failed.formUnion(names)
            failure = Failure(tries.cause.text, lacksCapacity: tries.lacksCapacity == true)
        }
        settle()
    }

    private mutating func settle() {
        if pending == 0 { requestedSize = 0 }
        if pending == 0, failed.isSubset(of: leaving) { failure = nil }
    }

    // MARK: Requests from the autoscaler

    public mutating func grow(by delta: Int) throws {
        guard delta > 0, delta <= spec.largestSize - target else {
            throw refusal("it has \(target) machines and at most \(spec.largestSize), so it cannot grow by \(delta)")
        }
        requestedSize = target + delta
    }

    /// Cancels up to `count` pending machines. Never throws, because an error would abort every autoscaler loop.
    public mutating func cancel(_ count: Int) {
        requestedSize = target - min(max(count, 0), pending)
        settle()
    }

    /// Removes either all of the machines or none. A machine that is already being removed is not an error.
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
            let name = machine.definition.name
            if successors.contains(name) {
                givenUp.insert(name)
                continue
            }
            guard !members.contains(where: { $0.definition.replaces == name || $0.definition.name == machine.definition.replaces }) else {
                throw refusal("\(name) is part of a replacement")
            }
            guard !leaving.contains(name) else { continue }
            // The autoscaler returns a node to service only if this request fails.
            if let obstacle = obstacles.removal, !isComing(machine) { throw refusal("\(name) can't be removed now: \(obstacle)") }
            names.insert(name)
        }
        guard names.isEmpty || staying.count - names.count >= spec.count else {
            throw refusal("it would have fewer machines than its min of \(spec.count)")
        }
        requestedSize = target - names.count
        hidden.formUnion(givenUp)
        leaving.formUnion(names)
        cancel(unnamed)
    }

    private func refusal(_ cause: String) -> SlipwayError { SlipwayError(.refused, doing: "scaling pool \(spec.name)", cause: cause) }
}
