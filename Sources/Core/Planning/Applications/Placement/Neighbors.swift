import Bootstrap
import ClusterModel

/// Evaluates pod affinity, anti-affinity and topology spread as the scheduler does. Pods and nodes are positions in the given lists.
///
/// A pod that is evicted from a lost node keeps terminating for as long as its node is unreachable. The scheduler still counts it for
/// affinity and anti-affinity, but not for topology spread.
struct Neighbors {
    /// The differences between one scenario and the observed cluster.
    struct Changes {
        /// By group, and then by domain.
        fileprivate var members: [Int: [Int: Int]] = [:]
        fileprivate var repelling: [Cell: Int] = [:]
        /// The number of nodes that no longer count for their domains: by scope, and then by domain.
        fileprivate var missing: [Int: [Int: Int]] = [:]
        /// The number of each scope's domains that have no node left.
        fileprivate var vanished: [Int: Int] = [:]
    }

    /// A rule of one pod, reduced to the number of a group's pods that its domain may have.
    struct Check {
        fileprivate var group: Int
        fileprivate var allowed: ClosedRange<Int>
        fileprivate var obstacle: Rescheduler.Obstacle
    }

    fileprivate struct Cell: Hashable {
        var group: Int
        var domain: Int
    }

    /// The nodes that form domains.
    private struct Scope: Hashable {
        var topologyKey: String
        var placement = PodPlacement()
        var honorsTaints = false
    }

    private struct Domains {
        var scope: Int
        var honorsTaints: Bool
        /// Nil for a node outside the scope.
        var ofNode: [Int?] = []
        /// The number of nodes in each domain.
        var sizes: [Int] = []
    }

    private struct Key: Hashable {
        var term: SchedulingRules.Term
        var scope: Scope
        var isSpread: Bool
    }

    /// The pods that a term selects, counted by domain.
    private struct Group {
        var domains: Domains
        var isSpread: Bool
        var isByZone: Bool
        var members: [Int: Int] = [:]
        /// The number of pods in each domain whose anti-affinity keeps the group's pods out.
        var repelling: [Int: Int] = [:]
    }

    private enum Rule {
        case together, apart
        case spread(SchedulingRules.Spread)
    }

    private var groups: [Group] = []
    private var scopes: [Scope: Domains] = [:]
    private var rules: [[(group: Int, rule: Rule)]]
    private var memberships: [[Int]]

    /// - Parameter places: the node of each pod, or nil if it has none.
    init(_ index: PodIndex, places: [Int?], nodes: [NodeObservation]) {
        rules = Array(repeating: [], count: places.count)
        memberships = Array(repeating: [], count: places.count)
        var known: [Key: Int] = [:]
        for (pod, observed) in index.pods.enumerated() {
            for (key, rule) in Self.rules(of: observed) {
                let group = known[key] ?? groups.count
                if group == groups.count {
                    known[key] = group
                    let domains = scopes[key.scope] ?? Self.domains(key.scope, number: scopes.count, among: nodes)
                    scopes[key.scope] = domains
                    groups.append(Group(domains: domains, isSpread: key.isSpread, isByZone: key.term.topologyKey == DesiredNodes.zoneLabel))
                    for member in index.matching(key.term.selector, in: key.term.namespaces) {
                        memberships[member].append(group)
                        guard let node = places[member], let domain = domains.ofNode[node], !(key.isSpread && index.pods[member].isEnding)
                        else { continue }
                        groups[group].members[domain, default: 0] += 1
                    }
                }
                rules[pod].append((group, rule))
                if case .apart = rule, let node = places[pod], let domain = groups[group].domains.ofNode[node] {
                    groups[group].repelling[domain, default: 0] += 1
                }
            }
        }
    }

    func evict(_ pod: Int, from node: Int, in changes: inout Changes) {
        for group in memberships[pod] where groups[group].isSpread {
            if let cell = cell(group, node) { changes.members[group, default: [:]][cell.domain, default: 0] -= 1 }
        }
    }

    /// - Parameter count: 1 for a pod that arrives, and -1 for one that has terminated.
    func add(_ count: Int, of pod: Int, on node: Int, in changes: inout Changes) {
        for group in memberships[pod] {
            if let cell = cell(group, node) { changes.members[group, default: [:]][cell.domain, default: 0] += count }
        }
        for (group, rule) in rules[pod] {
            if case .apart = rule, let cell = cell(group, node) { changes.repelling[cell, default: 0] += count }
        }
    }

    /// A closed node still forms a domain, unless the constraint honors its taint.
    func change(_ node: Int, from old: Rescheduler.NodeStatus, to new: Rescheduler.NodeStatus, in changes: inout Changes) {
        for domains in scopes.values {
            guard let domain = domains.ofNode[node] else { continue }
            func missing(_ status: Rescheduler.NodeStatus) -> Int { status == .absent || status == .closed && domains.honorsTaints ? 1 : 0 }
            let before = changes.missing[domains.scope]?[domain] ?? 0
            let after = before + missing(new) - missing(old)
            let size = domains.sizes[domain]
            changes.missing[domains.scope, default: [:]][domain] = after
            changes.vanished[domains.scope, default: 0] += (after == size ? 1 : 0) - (before == size ? 1 : 0)
        }
    }

    /// Returns the checks for the pod's next placement.
    func checks(for pod: Int, after changes: Changes) -> [Check] {
        rules[pod].map { group, rule -> Check in
            let isMember = memberships[pod].contains(group)
            switch rule {
            case .apart: return Check(group: group, allowed: 0...0, obstacle: .antiAffinity)
            case .together:
                // The first pod of a group that attracts itself may go anywhere.
                let least = isMember && occupied(group, after: changes).isEmpty ? 0 : 1
                return Check(group: group, allowed: least...Int.max, obstacle: .affinity)
            case .spread(let spread):
                let most = fewest(in: group, spread, after: changes) + spread.maxSkew - (isMember ? 1 : 0)
                return Check(group: group, allowed: 0...max(0, most), obstacle: .spread)
            }
        }
    }

    /// Returns why the pod can't run on the node, and whether that holds for the node's whole zone.
    func obstacle(
        for pod: Int, on node: Int, checks: [Check], after changes: Changes
    ) -> (kind: Rescheduler.Obstacle, coversZone: Bool)? {
        for check in checks {
            guard let cell = cell(check.group, node) else {
                if check.obstacle == .antiAffinity { continue }
                return (check.obstacle, false)
            }
            if !check.allowed.contains(count(cell, after: changes)) { return (check.obstacle, groups[check.group].isByZone) }
        }
        for group in memberships[pod] {
            guard let cell = cell(group, node), groups[group].repelling[cell.domain, default: 0] + changes.repelling[cell, default: 0] > 0
            else {
                continue
            }
            return (.antiAffinity, groups[group].isByZone)
        }
        return nil
    }

    private func cell(_ group: Int, _ node: Int) -> Cell? { groups[group].domains.ofNode[node].map { Cell(group: group, domain: $0) } }

    private func count(_ cell: Cell, after changes: Changes) -> Int {
        (groups[cell.group].members[cell.domain] ?? 0) + (changes.members[cell.group]?[cell.domain] ?? 0)
    }

    /// Returns the number of the group's pods in each domain that has any.
    private func occupied(_ group: Int, after changes: Changes) -> [Int: Int] {
        groups[group].members.merging(changes.members[group] ?? [:], uniquingKeysWith: +).filter { $0.value > 0 }
    }

    /// Returns the count of the emptiest domain.
    private func fewest(in group: Int, _ spread: SchedulingRules.Spread, after changes: Changes) -> Int {
        let domains = groups[group].domains
        let existing = domains.sizes.count - changes.vanished[domains.scope, default: 0]
        let counts = occupied(group, after: changes).filter { changes.missing[domains.scope]?[$0.key] != domains.sizes[$0.key] }
        return existing < spread.minDomains || counts.count < existing ? 0 : counts.values.min() ?? 0
    }

    private static func rules(of pod: PodObservation) -> [(Key, Rule)] {
        guard let given = pod.traits?.rules else { return [] }
        func key(_ term: SchedulingRules.Term) -> Key { Key(term: term, scope: Scope(topologyKey: term.topologyKey), isSpread: false) }
        var all: [(Key, Rule)] = given.affinity.map { (key($0), Rule.together) }
        for term in given.antiAffinity { all.append((key(term), .apart)) }
        for spread in given.spread {
            var scope = Scope(topologyKey: spread.term.topologyKey, honorsTaints: spread.honorsTaints)
            if spread.honorsAffinity {
                scope.placement = PodPlacement(nodeSelector: pod.placement.nodeSelector, affinity: pod.placement.affinity)
            }
            if spread.honorsTaints { scope.placement.tolerations = pod.placement.tolerations }
            all.append((Key(term: spread.term, scope: scope, isSpread: true), .spread(spread)))
        }
        return all
    }

    private static func domains(_ scope: Scope, number: Int, among nodes: [NodeObservation]) -> Domains {
        var domains = Domains(scope: number, honorsTaints: scope.honorsTaints)
        var numbers: [String: Int] = [:]
        for node in nodes {
            guard let value = node.labels[scope.topologyKey],
                scope.placement.allows(labels: node.labels, taints: scope.honorsTaints ? node.taints : [])
            else {
                domains.ofNode.append(nil)
                continue
            }
            let domain = numbers[value] ?? domains.sizes.count
            if domain == domains.sizes.count { domains.sizes.append(0) }
            numbers[value] = domain
            domains.sizes[domain] += 1
            domains.ofNode.append(domain)
        }
        return domains
    }
}
