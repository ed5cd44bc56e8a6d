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

        /// A closed node still forms a domain, unless the constraint honors its taint.
        func excludes(_ status: Rescheduler.NodeStatus) -> Bool {
            status == .absent || (status == .closed && honorsTaints)
        }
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
                    addGroup(for: key, index: index, places: places, nodes: nodes)
                }

                rules[pod].append((group, rule))
                if case .apart = rule, let node = places[pod], let cell = cell(group, node) {
                    groups[group].repelling[cell.domain, default: 0] += 1
                }
            }
        }
    }

    private mutating func addGroup(for key: Key, index: PodIndex, places: [Int?], nodes: [NodeObservation]) {
        let domains = scopes[key.scope] ?? Self.domains(key.scope, number: scopes.count, among: nodes)
        scopes[key.scope] = domains

        var group = Group(domains: domains, isSpread: key.isSpread, isByZone: key.term.topologyKey == DesiredNodes.zoneLabel)
        for member in index.matching(key.term.selector, in: key.term.namespaces) {
            memberships[member].append(groups.count)
            guard let node = places[member], let domain = domains.ofNode[node] else { continue }
            if key.isSpread, index.pods[member].isEnding {
                continue
            }
            group.members[domain, default: 0] += 1
        }
        groups.append(group)
    }

    func evict(_ pod: Int, from node: Int, in changes: inout Changes) {
        for group in memberships[pod] where groups[group].isSpread {
            if let cell = cell(group, node) {
                changes.members[group, default: [:]][cell.domain, default: 0] -= 1
            }
        }
    }

    /// - Parameter count: 1 for a pod that arrives, and -1 for one that has terminated.
    func add(_ count: Int, of pod: Int, on node: Int, in changes: inout Changes) {
        for group in memberships[pod] {
            if let cell = cell(group, node) {
                changes.members[group, default: [:]][cell.domain, default: 0] += count
            }
        }
        for (group, rule) in rules[pod] {
            if case .apart = rule, let cell = cell(group, node) {
                changes.repelling[cell, default: 0] += count
            }
        }
    }

    func change(_ node: Int, from old: Rescheduler.NodeStatus, to new: Rescheduler.NodeStatus, in changes: inout Changes) {
        for domains in scopes.values {
            guard let domain = domains.ofNode[node] else { continue }
            let wasMissing = domains.excludes(old) ? 1 : 0
            let isMissing = domains.excludes(new) ? 1 : 0
            let missingBefore = changes.missing[domains.scope]?[domain] ?? 0
            let missingAfter = missingBefore + isMissing - wasMissing
            changes.missing[domains.scope, default: [:]][domain] = missingAfter

            let size = domains.sizes[domain]
            let hadVanished = missingBefore == size ? 1 : 0
            let hasVanished = missingAfter == size ? 1 : 0
            changes.vanished[domains.scope, default: 0] += hasVanished - hadVanished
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
                let isFirst = isMember && occupied(group, after: changes).isEmpty
                let least = isFirst ? 0 : 1
                return Check(group: group, allowed: least...Int.max, obstacle: .affinity)
            case .spread(let spread):
                let ownShare = isMember ? 1 : 0
                let most = fewest(in: group, spread, after: changes) + spread.maxSkew - ownShare
                return Check(group: group, allowed: 0...max(0, most), obstacle: .spread)
            }
        }
    }

    /// Returns why the pod can't run on the node, or nil if its neighbors allow that.
    func conflict(of pod: Int, on node: Int, checks: [Check], after changes: Changes) -> Rescheduler.Conflict? {
        for check in checks {
            guard let cell = cell(check.group, node) else {
                // A node outside all domains has no neighbors to avoid, but satisfies no other rule.
                if check.obstacle == .antiAffinity {
                    continue
                }
                return Rescheduler.Conflict(kind: check.obstacle, coversZone: false)
            }
            if !check.allowed.contains(count(cell, after: changes)) {
                return Rescheduler.Conflict(kind: check.obstacle, coversZone: groups[check.group].isByZone)
            }
        }

        // The anti-affinity of other pods applies too.
        for group in memberships[pod] {
            guard let cell = cell(group, node) else { continue }
            let repelling = groups[group].repelling[cell.domain, default: 0] + changes.repelling[cell, default: 0]
            if repelling > 0 {
                return Rescheduler.Conflict(kind: .antiAffinity, coversZone: groups[group].isByZone)
            }
        }
        return nil
    }

    private func cell(_ group: Int, _ node: Int) -> Cell? {
        guard let domain = groups[group].domains.ofNode[node] else { return nil }
        return Cell(group: group, domain: domain)
    }

    private func count(_ cell: Cell, after changes: Changes) -> Int {
        let observed = groups[cell.group].members[cell.domain] ?? 0
        let change = changes.members[cell.group]?[cell.domain] ?? 0
        return observed + change
    }

    /// Returns the number of the group's pods in each domain that has any.
    private func occupied(_ group: Int, after changes: Changes) -> [Int: Int] {
        let counts = groups[group].members.merging(changes.members[group] ?? [:], uniquingKeysWith: +)
        return counts.filter { $0.value > 0 }
    }

    /// Returns the count of the emptiest domain.
    private func fewest(in group: Int, _ spread: SchedulingRules.Spread, after changes: Changes) -> Int {
        let domains = groups[group].domains
        let existing = domains.sizes.count - changes.vanished[domains.scope, default: 0]
        guard existing >= spread.minDomains else { return 0 }

        let counts = occupied(group, after: changes).filter { domain, _ in
            let hasVanished = changes.missing[domains.scope]?[domain] == domains.sizes[domain]
            return !hasVanished
        }
        let hasEmptyDomain = counts.count < existing
        guard !hasEmptyDomain else { return 0 }
        return counts.values.min() ?? 0
    }

    private static func rules(of pod: PodObservation) -> [(Key, Rule)] {
        guard let given = pod.traits?.rules else { return [] }
        func key(_ term: SchedulingRules.Term) -> Key { Key(term: term, scope: Scope(topologyKey: term.topologyKey), isSpread: false) }

        var all: [(Key, Rule)] = given.affinity.map { (key($0), Rule.together) }
        for term in given.antiAffinity {
            all.append((key(term), .apart))
        }
        for spread in given.spread {
            var scope = Scope(topologyKey: spread.term.topologyKey, honorsTaints: spread.honorsTaints)
            if spread.honorsAffinity {
                scope.placement = PodPlacement(nodeSelector: pod.placement.nodeSelector, affinity: pod.placement.affinity)
            }
            if spread.honorsTaints {
                scope.placement.tolerations = pod.placement.tolerations
            }
            all.append((Key(term: spread.term, scope: scope, isSpread: true), .spread(spread)))
        }
        return all
    }

    private static func domains(_ scope: Scope, number: Int, among nodes: [NodeObservation]) -> Domains {
        var domains = Domains(scope: number, honorsTaints: scope.honorsTaints)
        var numbers: [String: Int] = [:]
        for node in nodes {
            let taints = scope.honorsTaints ? node.taints : []
            guard let value = node.labels[scope.topologyKey], scope.placement.allows(labels: node.labels, taints: taints) else {
                domains.ofNode.append(nil)
                continue
            }

            let domain = numbers[value] ?? domains.sizes.count
            if domain == domains.sizes.count {
                domains.sizes.append(0)
            }
            numbers[value] = domain
            domains.sizes[domain] += 1
            domains.ofNode.append(domain)
        }
        return domains
    }
}
