import ClusterModel

/// Plays a plan's drains through in order, with the rules of the guard and the scheduler.
struct DrainRehearsal {
    struct Findings {
        /// One pod of each application that finds no node.
        var pending: [Application: (pod: Int, obstacle: Rescheduler.Obstacle)] = [:]
        /// One pod of each application that can't be evicted, because those evicted before it find no node until the drain is over.
        var held: [Application: Int] = [:]
        /// The applications that may be preempted, each with a pod of its own and the one that displaces it.
        var preempted: [Application: (pod: Int, by: Int)] = [:]
        /// The applications whose new pod finds a node only once the old pod is gone, or once the drain is over.
        var withoutSecondPod: Set<Application> = []

        var stuckCount: Int { pending.count + held.count }
    }

    /// Pools change at the same time, so one may be ahead of another by any amount.
    private struct PoolOrder {
        static let all = [false, true].flatMap { last in [false, true].map { PoolOrder(startsWithLastPool: last, surgesTogether: $0) } }

        var startsWithLastPool = false
        /// Whether each pool's first new machine is in service before any drain.
        var surgesTogether = false
    }

    /// A pod that finds no node has tried them all, so a hopeless plan isn't played to its end.
    private static let failureLimit = 200

    private let layout: RollLayout
    private let applications: [Application?]
    /// The number of pods that each application can spare at a time.
    private let allowances: [Application: Int]
    private var scheduler: Rescheduler
    private var scenario = Rescheduler.Scenario()
    private var findings = Findings()
    private var luck: Rescheduler.Luck?
    private var failures = 0
    /// The protected pods that have no node now.
    private var waiting: [Int: Rescheduler.Obstacle] = [:]
    /// The other pods without a node. Nothing waits for them, but they take the room of a new node first.
    private var queued: [Int] = []

    /// Returns what goes wrong in any of several rehearsals.
    static func findings(in layout: RollLayout, input: ForecastInput) -> Findings {
        var rehearsal = DrainRehearsal(layout, input: input)
        let hasPools = Set(layout.turns.map { layout.nodes[$0.drained].machine?.pool }).count > 1
        for order in hasPools ? PoolOrder.all : [PoolOrder()] {
            for luck in Rescheduler.Luck.all { rehearsal.play(luck, order) }
        }
        return rehearsal.findings
    }

    private init(_ layout: RollLayout, input: ForecastInput) {
        self.layout = layout
        applications = layout.pods.map(\.application)
        scheduler = Rescheduler(
            PodIndex(layout.pods), places: layout.places, nodes: layout.nodes.map(\.model), isOpen: layout.nodes.map(\.isOpen),
            reaches: layout.reaches)
        let ready = Dictionary(zip(applications, layout.isProtected).map { ($0, $1 ? 1 : 0) }, uniquingKeysWith: +)
        allowances = input.availabilities.mapValues { needs in
            let count = ready[needs.application] ?? 0
            // An application that can't spare any has a warning of its own.
            return max(1, min(count - needs.minimum(usual: count), needs.allowedDisruptions ?? .max))
        }
    }

    private mutating func play(_ luck: Rescheduler.Luck, _ order: PoolOrder) {
        scenario = Rescheduler.Scenario()
        waiting = [:]
        self.luck = luck
        scenario.packs = luck.packs
        queued = Array(layout.pods.indices.filter { layout.places[$0] == nil }.prefix(Self.failureLimit))
        let later = Set(layout.turns.flatMap { [$0.surge, $0.successor] }.compactMap(\.self))
        for node in later { scheduler.set(node, .absent, in: &scenario) }
        // Every node that is deleted has a taint that the scheduler prefers to avoid.
        for turn in layout.turns where (turn.surge ?? turn.successor).map({ layout.nodes[$0].isNew }) != false {
            scheduler.set(turn.drained, .avoided, in: &scenario)
        }
        for node in layout.remaining where layout.nodes[node].isNew && !later.contains(node) { open(node) }
        // Surplus machines leave last.
        let isSurplus = { (turn: RollLayout.Turn) in turn.surge == nil && turn.successor == nil }
        let pools = Dictionary(grouping: layout.turns.filter { !isSurplus($0) }) { layout.nodes[$0.drained].machine?.pool ?? "" }
        let ordered = pools.sorted { order.startsWithLastPool ? $0.key > $1.key : $0.key < $1.key }.flatMap(\.value)
        if order.surgesTogether {
            for surge in pools.values.compactMap(\.first?.surge).sorted() { open(surge) }
        }
        for turn in ordered + layout.turns.filter(isSurplus) where failures < Self.failureLimit { play(turn) }
    }

    private mutating func play(_ turn: RollLayout.Turn) {
        if let surge = turn.surge { open(surge) }
        scheduler.set(turn.drained, .closed, in: &scenario)
        var left = scheduler.residents(of: turn.drained, in: scenario).filter { layout.pods[$0].isMovable }
        var late = left.filter { pod in
            layout.pods[pod].constrainsItself && scheduler.place(layout.request(pod), isTrial: true, in: &scenario) != nil
        }
        while case let due = evictable(among: left), !due.isEmpty {
            left.removeAll(where: due.contains)
            for pod in due { scheduler.remove(pod, from: turn.drained, in: &scenario) }
            schedule(due + waiting.keys)
        }
        late += waiting.keys
        for pod in left { if let application = applications[pod] { findings.held[application] = pod } }
        for pod in scheduler.residents(of: turn.drained, in: scenario) { scheduler.remove(pod, from: turn.drained, in: &scenario) }
        scheduler.set(turn.drained, .absent, in: &scenario)
        if let successor = turn.successor { open(successor) }
        schedule(left + waiting.keys)
        for (pod, obstacle) in waiting.sorted(by: { $0.key < $1.key }) {
            if let application = applications[pod] { findings.pending[application] = findings.pending[application] ?? (pod, obstacle) }
        }
        findings.withoutSecondPod.formUnion(late.filter { waiting[$0] == nil }.compactMap { applications[$0] })
        failures += waiting.count
        waiting = [:]
    }

    private func evictable(among pods: [Int]) -> [Int] {
        var missing = Dictionary(waiting.keys.map { (applications[$0], 1) }, uniquingKeysWith: +)
        return pods.filter { pod in
            guard layout.isProtected[pod], let application = applications[pod] else { return true }
            missing[application, default: 0] += 1
            return missing[application, default: 0] <= allowances[application] ?? 1
        }
    }

    private mutating func open(_ node: Int) {
        scheduler.set(node, .open, in: &scenario)
        let all = queued
        queued = all.filter { scheduler.place(layout.request($0), onlyOnNewest: true, in: &scenario) != nil }
    }

    private mutating func schedule(_ pods: [Int]) {
        let keyed = pods.map { (key: scheduler.order($0, luck: luck), pod: $0) }
        var displaced: [Int] = []
        for (_, pod) in keyed.sorted(by: { $0.key < $1.key }) {
            waiting[pod] = nil
            guard let obstacle = scheduler.place(layout.request(pod), in: &scenario) else { continue }
            if let result = scheduler.preempt(for: layout.request(pod), in: &scenario) {
                displaced += result.victims.filter { layout.pods[$0].isMovable }
                for other in result.alternatives.joined() where layout.pods[other].isServing {
                    if let application = applications[other] { findings.preempted[application] = (other, pod) }
                }
            } else if layout.isProtected[pod] {
                waiting[pod] = obstacle
            } else if queued.count < Self.failureLimit {
                queued.append(pod)
            }
        }
        if !displaced.isEmpty { schedule(displaced) }
    }
}

extension PodObservation {
    /// Whether the pod limits the nodes on which another like it can run.
    fileprivate var constrainsItself: Bool {
        guard let rules = traits?.rules else { return false }
        return (rules.affinity + rules.antiAffinity + rules.spread.map(\.term)).contains { $0.selector.matches(labels) }
    }
}
