import Bootstrap
import ClusterModel

/// Evaluates pod affinity, anti-affinity and topology spread as the scheduler does. Pods and nodes are positions in the given lists.
///
/// An evicted pod keeps terminating for as long as its node is unreachable. The scheduler still counts it for affinity and anti-affinity,
/// but not for topology spread.
struct Neighbors {
    /// The differences between one scenario and the observed cluster.
    struct Changes {
        fileprivate var members: [Cell: Int] = [:]
        fileprivate var repelling: Set<Cell> = []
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
        /// The domains with a pod whose anti-affinity keeps the group's pods out.
        var repelling: Set<Int> = []
    }

    private enum Rule {
        case together, apart
        case spread(SchedulingRules.Spread)
    }

    private var groups: [Group] = []
    private var rules: [[(group: Int, rule: Rule)]]
    private var memberships: [[Int]]

    /// - Parameter places: the node of each pod.
    init(_ index: PodIndex, places: [Int], nodes: [NodeObservation]) {
        rules = Array(repeating: [], count: places.count)
        memberships = Array(repeating: [], count: places.count)
        var known: [Key: Int] = [:]
        var scopes: [Scope: Domains] = [:]
        for (pod, observed) in index.pods.enumerated() {
            for (key, rule) in Self.rules(of: observed) {
                let group = known[key] ?? groups.count
                if group == groups.count {
                    known[key] = group
                    let domains = scopes[key.scope] ?? Self.domains(key.scope, among: nodes)
                    scopes[key.scope] = domains
                    groups.append(Group(domains: domains, isSpread: key.isSpread, isByZone: key.term.topologyKey == DesiredNodes.zoneLabel))
                    for member in index.matching(key.term.selector, in: key.term.namespaces) {
                        memberships[member].append(group)
                        guard let domain = domains.ofNode[places[member]], !(key.isSpread && index.pods[member].isEnding) else { continue }
                        groups[group].members[domain, default: 0] += 1
                    }
                }
                rules[pod].append((group, rule))
                if case .apart = rule, let domain = groups[group].domains.ofNode[places[pod]] { groups[group].repelling.insert(domain) }
            }
        }
    }

    func evict(_ pod: Int, from node: Int, in changes: inout Changes) {
        for group in memberships[pod] where groups[group].isSpread {
            if let cell = cell(group, node) { changes.members[cell, default: 0] -= 1 }
        }
    }

    func place(_ pod: Int, on node: Int, in changes: inout Changes) {
        for group in memberships[pod] {
            if let cell = cell(group, node) { changes.members[cell, default: 0] += 1 }
        }
        for (group, rule) in rules[pod] {
            if case .apart = rule, let cell = cell(group, node) { changes.repelling.insert(cell) }
        }
    }

    /// Returns the checks for the pod's next placement.
    func checks(for pod: Int, without lost: Set<Int>, after changes: Changes) -> [Check] {
        rules[pod].map { group, rule -> Check in
            let isMember = memberships[pod].contains(group)
            switch rule {
            case .apart: return Check(group: group, allowed: 0...0, obstacle: .antiAffinity)
            case .together:
                // The first pod of a group that attracts itself may go anywhere.
                let least = isMember && groups[group].members.isEmpty ? 0 : 1
                return Check(group: group, allowed: least...Int.max, obstacle: .affinity)
            case .spread(let spread):
                let most = fewest(in: group, spread, without: lost, after: changes) + spread.maxSkew - (isMember ? 1 : 0)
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
            guard let cell = cell(group, node), groups[group].repelling.contains(cell.domain) || changes.repelling.contains(cell) else {
                continue
            }
            return (.antiAffinity, groups[group].isByZone)
        }
        return nil
    }

    private func cell(_ group: Int, _ node: Int) -> Cell? { groups[group].domains.ofNode[node].map { Cell(group: group, domain: $0) } }

    private func count(_ cell: Cell, after changes: Changes) -> Int {
        (groups[cell.group].members[cell.domain] ?? 0) + (changes.members[cell] ?? 0)
    }

    /// Returns the count of the emptiest domain. Lost nodes still form domains, unless the constraint honors their taints.
    private func fewest(in group: Int, _ spread: SchedulingRules.Spread, without lost: Set<Int>, after changes: Changes) -> Int {
        let domains = groups[group].domains
        var closed: [Int: Int] = [:]
        if spread.honorsTaints {
            for node in lost {
                if let domain = domains.ofNode[node] { closed[domain, default: 0] += 1 }
            }
        }
        var (least, open) = (Int.max, 0)
        for domain in domains.sizes.indices where closed[domain] != domains.sizes[domain] {
            least = min(least, count(Cell(group: group, domain: domain), after: changes))
            open += 1
            if least == 0 { break }
        }
        return open < max(1, spread.minDomains) ? 0 : least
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

    private static func domains(_ scope: Scope, among nodes: [NodeObservation]) -> Domains {
        var domains = Domains()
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
