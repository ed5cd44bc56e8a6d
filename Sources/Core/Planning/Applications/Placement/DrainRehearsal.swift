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
        static let all = [
            PoolOrder(startsWithLastPool: false, surgesTogether: false),
            PoolOrder(startsWithLastPool: false, surgesTogether: true),
            PoolOrder(startsWithLastPool: true, surgesTogether: false),
            PoolOrder(startsWithLastPool: true, surgesTogether: true),
        ]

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
        let drainedPools = Set(layout.turns.map { layout.nodes[$0.drained].machine?.pool })
        let orders = drainedPools.count > 1 ? PoolOrder.all : [PoolOrder()]
        for order in orders {
            for luck in Rescheduler.Luck.all {
                rehearsal.play(luck, order)
            }
        }
        return rehearsal.findings
    }

    private init(_ layout: RollLayout, input: ForecastInput) {
        self.layout = layout
        applications = layout.pods.map(\.application)
        scheduler = Rescheduler(
            PodIndex(layout.pods), places: layout.places, nodes: layout.nodes.map(\.model), isOpen: layout.nodes.map(\.isOpen),
            reaches: layout.reaches)

        var protectedCounts: [Application: Int] = [:]
        for case (let application?, true) in zip(applications, layout.isProtected) {
            protectedCounts[application, default: 0] += 1
        }
        allowances = input.availabilities.mapValues { needs in
            let count = protectedCounts[needs.application] ?? 0
            let spare = count - needs.minimum(usual: count)
            let allowed = min(spare, needs.allowedDisruptions ?? .max)
            // An application that can't spare any has a warning of its own.
            return max(1, allowed)
        }
    }

    private mutating func play(_ luck: Rescheduler.Luck, _ order: PoolOrder) {
        reset(for: luck)

        let replacing = layout.turns.filter { !$0.isSurplus }
        let byPool = Dictionary(grouping: replacing) { layout.nodes[$0.drained].machine?.pool ?? "" }
        let pools = byPool.sorted { order.startsWithLastPool ? $0.key > $1.key : $0.key < $1.key }
        if order.surgesTogether {
            let firstSurges = byPool.values.compactMap(\.first?.surge)
            for surge in firstSurges.sorted() {
                open(surge)
            }
        }

        // Surplus machines leave last.
        let turns = pools.flatMap(\.value) + layout.turns.filter(\.isSurplus)
        for turn in turns where failures < Self.failureLimit {
            play(turn)
        }
    }

    /// Sets up the cluster as it is just before the first turn.
    private mutating func reset(for luck: Rescheduler.Luck) {
        self.luck = luck
        scenario = Rescheduler.Scenario()
        scenario.packs = luck.packs
        waiting = [:]
        let unscheduled = layout.pods.indices.filter { layout.places[$0] == nil }
        queued = Array(unscheduled.prefix(Self.failureLimit))

        let openedLater = Set(layout.turns.flatMap { [$0.surge, $0.successor] }.compactMap(\.self))
        for node in openedLater {
            scheduler.set(node, .absent, in: &scenario)
        }
        // Every node that is deleted has a taint that the scheduler prefers to avoid.
        for turn in layout.turns where deletesNode(turn) {
            scheduler.set(turn.drained, .avoided, in: &scenario)
        }
        for node in layout.remaining where layout.nodes[node].isNew && !openedLater.contains(node) {
            open(node)
        }
    }

    /// Returns false if the drained node is changed in place.
    private func deletesNode(_ turn: RollLayout.Turn) -> Bool {
        guard let replacement = turn.surge ?? turn.successor else { return true }
        return layout.nodes[replacement].isNew
    }

    private mutating func play(_ turn: RollLayout.Turn) {
        if let surge = turn.surge {
            open(surge)
        }
        scheduler.set(turn.drained, .closed, in: &scenario)

        let movable = scheduler.residents(of: turn.drained, in: scenario).filter { layout.pods[$0].isMovable }
        // These pods find no node while their old copies run.
        var late = movable.filter { pod in
            layout.pods[pod].constrainsItself && scheduler.place(layout.request(pod), isTrial: true, in: &scenario) != nil
        }
        let held = evict(movable, from: turn.drained)
        late += waiting.keys
        for pod in held {
            guard let application = applications[pod] else { continue }
            findings.held[application] = pod
        }

        for pod in scheduler.residents(of: turn.drained, in: scenario) {
            scheduler.remove(pod, from: turn.drained, in: &scenario)
        }
        scheduler.set(turn.drained, .absent, in: &scenario)
        if let successor = turn.successor {
            open(successor)
        }
        schedule(held + waiting.keys)

        let placedLate = late.filter { waiting[$0] == nil }
        findings.withoutSecondPod.formUnion(placedLate.compactMap { applications[$0] })
        giveUpOnWaitingPods()
    }

    /// Evicts pods for as long as their applications can spare them. Returns the pods that are held back.
    private mutating func evict(_ pods: [Int], from node: Int) -> [Int] {
        var left = pods
        while case let due = evictable(among: left), !due.isEmpty {
            left.removeAll(where: due.contains)
            for pod in due {
                scheduler.remove(pod, from: node, in: &scenario)
            }
            schedule(due + waiting.keys)
        }
        return left
    }

    private mutating func giveUpOnWaitingPods() {
        for (pod, obstacle) in waiting.sorted(by: { $0.key < $1.key }) {
            guard let application = applications[pod], findings.pending[application] == nil else { continue }
            findings.pending[application] = (pod, obstacle)
        }
        failures += waiting.count
        waiting = [:]
    }

    private func evictable(among pods: [Int]) -> [Int] {
        var missing = Dictionary(waiting.keys.map { (applications[$0], 1) }, uniquingKeysWith: +)
        return pods.filter { pod in
            guard layout.isProtected[pod], let application = applications[pod] else { return true }
            missing[application, default: 0] += 1
            let allowance = allowances[application] ?? 1
            return missing[application, default: 0] <= allowance
        }
    }

    private mutating func open(_ node: Int) {
        scheduler.set(node, .open, in: &scenario)
        let all = queued
        queued = all.filter { scheduler.place(layout.request($0), onlyOnNewest: true, in: &scenario) != nil }
    }

    private mutating func schedule(_ pods: [Int]) {
        let queue = pods.map { (position: scheduler.queuePosition(of: $0, luck: luck), pod: $0) }
        var displaced: [Int] = []
        for (_, pod) in queue.sorted(by: { $0.position < $1.position }) {
            waiting[pod] = nil
            guard let obstacle = scheduler.place(layout.request(pod), in: &scenario) else { continue }
            if let preemption = scheduler.preempt(for: layout.request(pod), in: &scenario) {
                displaced += preemption.victims.filter { layout.pods[$0].isMovable }
                recordPossibleVictims(of: preemption)
            } else if layout.isProtected[pod] {
                waiting[pod] = obstacle
            } else if queued.count < Self.failureLimit {
                queued.append(pod)
            }
        }
        if !displaced.isEmpty {
            schedule(displaced)
        }
    }

    private mutating func recordPossibleVictims(of preemption: Rescheduler.Preemption) {
        for victim in preemption.alternatives.joined() where layout.pods[victim].isServing {
            guard let application = applications[victim] else { continue }
            findings.preempted[application] = (pod: victim, by: preemption.pod)
        }
    }
}

extension PodObservation {
    /// Whether the pod limits the nodes on which another like it can run.
    fileprivate var constrainsItself: Bool {
        guard let rules = traits?.rules else { return false }
        let terms = rules.affinity + rules.antiAffinity + rules.spread.map(\.term)
        return terms.contains { $0.selector.matches(labels) }
    }
}
