import ClusterModel
import Planning

/// The pods that the steps of one run are ending, so that two nodes never count each other's pods as the ones that stay.
struct PodLedger: Sendable {
    private struct Account {
        /// The number of ready pods before the first of the reservations.
        var expected: Int
        /// The UIDs of the reserved pods, by node.
        var reserved: [String: Set<String>] = [:]
        /// The pods that weren't ready then, by UID. They replace none of the reserved ones.
        var unready: [String: (node: String?, created: Int)]
        var controller: PodObservation.Controller?
        /// The UID of the member whose eviction was allowed last, in an application that loses one at a time.
        var leaving: String?

        func pods(besides node: String) -> Set<String> { Set(reserved.lazy.filter { $0.key != node }.flatMap(\.value)) }
    }

    private var accounts: [Application: Account] = [:]
    private var applicationsByNode: [String: Set<Application>] = [:]
    /// Pods that are gone for good. A list that was read a moment ago may still show them as ready.
    private var ended: Set<String> = []
    /// Nodes whose machines aren't running, or that a step has stopped. Kubernetes shows their pods as ready for most of a minute.
    var stoppedNodes: Set<String>
    /// Running nodes whose kubelet has yet to be started. Their pods may serve, but only until Kubernetes notices.
    var nodesWithoutKubelet: Set<String>
    /// The number of each application's pods that were unschedulable when the plan was created. They may fit only during a surge.
    private let unscheduled: [Application: Int]
    /// The most ready pods that each application has had when the plan was created, or when a node reserved some.
    private var usualCounts: [Application: Int]
    /// The number of times that a reservation has ended.
    private(set) var releases = 0

    /// - Parameter pods: the cluster's pods when the plan was created.
    init(stoppedNodes: Set<String>, nodesWithoutKubelet: Set<String>, pods: [PodObservation]) {
        self.stoppedNodes = stoppedNodes
        self.nodesWithoutKubelet = nodesWithoutKubelet
        unscheduled = pods.filter(\.isUnschedulable).byApplication.mapValues(\.count)
        let down = stoppedNodes.union(nodesWithoutKubelet)
        usualCounts = pods.filter { !down.contains($0.node ?? "") }.guarded.mapValues(\.count)
    }

    func usualCount(of application: Application) -> Int { usualCounts[application] ?? 0 }

    func applications(on node: String) -> Set<Application> { applicationsByNode[node] ?? [] }

    func hasReservations(besides nodes: Set<String>) -> Bool { applicationsByNode.keys.contains { !nodes.contains($0) } }

    func controller(of application: Application) -> PodObservation.Controller? { accounts[application]?.controller }

    func reservedCount(of application: Application) -> Int {
        guard let account = accounts[application] else { return 0 }
        return account.reserved.values.reduce(0) { $0 + $1.count }
    }

    /// Returns the other nodes that have reserved pods of the application.
    func holders(of application: Application, besides node: String) -> Set<String> {
        let reserved = accounts[application]?.reserved ?? [:]
        return Set(reserved.filter { $0.key != node && !$0.value.isEmpty }.keys)
    }

    /// Returns whether ending the node's pods would leave an application that wants several without a ready one.
    func isLast(_ status: ApplicationStatus, on node: String) -> Bool {
        guard wanted(status) > 1, let ready = available(status, to: node) else { return false }
        return ready.allSatisfy { $0.node == node }
    }

    /// Returns the node that goes first if this one has the application's last free pods and hasn't reserved them, because they became
    /// ready after its cordon. If it reserved them now, each node would keep its pods for the sake of the other.
    func earlierHolder(of status: ApplicationStatus, before node: String) -> String? {
        let reserved = accounts[status.application]?.reserved[node] ?? []
        guard reserved.isEmpty, !nodesWithoutKubelet.contains(node), isLast(status, on: node) else { return nil }
        return holders(of: status.application, besides: node).min()
    }

    /// Returns why a StatefulSet's member can't be evicted yet. Otherwise it counts as gone for the other members from now on.
    /// - Parameter usual: the number of pods that were ready when the change began.
    mutating func claimTurn(of pod: PodObservation, _ status: ApplicationStatus, usual: Int) -> String? {
        guard let account = accounts[status.application], let pods = status.pods, isUp(pod) else { return nil }
        if let lower = status.needs.member(holdingUp: pod, among: pods) {
            return "\(status.application) wouldn't create \(pod.name) again until \(lower.name) is ready"
        }

        guard status.needs.losesOneAtATime else { return nil }
        let least = status.needs.minimum(usual: max(usual, account.expected))
        let staying = pods.count { other in
            let isLeaving = other.uid == pod.uid || other.uid == account.leaving
            return isUp(other) && !isLeaving
        }
        guard staying >= least else {
            return "\(status.application) has no disruption budget, so \(least) of its \(status.wanted) members must stay ready"
        }
        accounts[status.application]?.leaving = pod.uid
        return nil
    }

    /// Returns another node with a pod that keeps the application up while this node's pods end.
    func survivor(of status: ApplicationStatus, besides node: String) -> String? {
        available(status, to: node)?.first { $0.node != node }?.node
    }

    /// Returns the counts if the application has yet to make up for the node's pods. Pods that other nodes have reserved are their
    /// concern, so each pod that becomes ready lets exactly one node move on.
    func shortfall(_ status: ApplicationStatus, on node: String) -> (ready: Int, least: Int)? {
        guard let account = accounts[status.application] else { return nil }
        let unscheduledAtPlanning = unscheduled[status.application] ?? 0
        let unscheduledNow = status.pods?.count(where: \.isUnschedulable) ?? .max
        let withoutRoom = min(unscheduledAtPlanning, unscheduledNow)
        let attainable = min(account.expected, wanted(status) - withoutRoom)

        let least = attainable - account.pods(besides: node).count
        let ready = available(status, to: node)?.count ?? status.reportedReady
        return ready < least ? (ready, least) : nil
    }

    /// Returns a replacement that is still starting, but that `shortfall` misses because another pod has become ready: one that wasn't
    /// ready before, or its replacement, or the replacement for a pod of another node.
    /// - Parameter existing: the UIDs of the pods that existed when the node's own had ended. Later ones replace those of other nodes.
    func startingReplacement(_ status: ApplicationStatus, on node: String, existing: Set<String>) -> PodObservation? {
        guard let account = accounts[status.application], let pods = status.pods else { return nil }
        guard let ready = available(status, to: node) else { return nil }
        func wasUnready(_ pod: PodObservation) -> Bool { account.unready[pod.uid] != nil }
        let starting = pods.filter { pod in
            let mayBecomeReady = !pod.isReady && !pod.isEnding && !pod.isUnschedulable
            return mayBecomeReady && !wasUnready(pod)
        }

        // The pod that has become ready may replace one of another node.
        let reservedElsewhere = account.pods(besides: node).count
        if reservedElsewhere > 0, let pod = starting.first(where: { existing.contains($0.uid) }) {
            return pod
        }
        guard ready.count + reservedElsewhere < wanted(status) else { return nil }

        // It may be one that wasn't ready before.
        if ready.contains(where: wasUnready) {
            return starting.first
        }

        // It may replace one that wasn't ready before.
        let remaining = Set(pods.filter { !$0.isEnding }.map(\.uid))
        let replaced = account.unready.filter { !remaining.contains($0.key) }.values
        return starting.first { pod in
            // If one of the node's own pods had been unready for long, its replacement may never be ready either.
            replaced.contains { old in
                old.node != node || Double(pod.created - old.created) < NewestPod.startTimeout
            }
        }
    }

    /// Does nothing for a node without kubelet. No other node counts its pods, and no step may wait for them to come back: that can take
    /// a later step, such as the one that starts kubelet or deletes the node.
    mutating func reserve(_ pods: [PodObservation], _ status: ApplicationStatus, on node: String) {
        guard !nodesWithoutKubelet.contains(node) else { return }
        let ready = status.pods?.count(where: isUp) ?? status.reportedReady
        usualCounts[status.application] = max(usualCount(of: status.application), ready)

        var account = accounts[status.application] ?? newAccount(for: status, expecting: ready)
        account.expected = max(account.expected, ready)
        account.controller = pods.first?.controller ?? account.controller
        account.reserved[node, default: []].formUnion(pods.map(\.uid))
        accounts[status.application] = account
        applicationsByNode[node, default: []].insert(status.application)
    }

    private func newAccount(for status: ApplicationStatus, expecting ready: Int) -> Account {
        let unready = (status.pods ?? []).filter { !isUp($0) }
        let entries = unready.map { ($0.uid, (node: $0.node, created: $0.created)) }
        return Account(expected: ready, unready: Dictionary(entries) { first, _ in first })
    }

    mutating func recordEnded(_ pod: PodObservation) { ended.insert(pod.uid) }

    /// Frees the node's reservation, because the application has made up for it.
    /// - Parameter keepsExpectation: whether the application is checked again later.
    mutating func release(_ application: Application, on node: String, keepsExpectation: Bool = false) {
        releases += 1
        accounts[application]?.reserved[node] = keepsExpectation ? [] : nil
        guard !keepsExpectation else { return }

        applicationsByNode[node]?.remove(application)
        if applicationsByNode[node]?.isEmpty == true {
            applicationsByNode[node] = nil
        }
        if accounts[application]?.reserved.isEmpty == true {
            accounts[application] = nil
        }
    }

    /// Frees the reservations of nodes that keep their remaining pods, once the application has made up for those that it lost there.
    mutating func releaseRecovered(_ status: ApplicationStatus, on nodes: Set<String>) {
        for node in nodes where applications(on: node).contains(status.application) {
            guard shortfall(status, on: node) == nil else { continue }
            release(status.application, on: node)
        }
    }

    /// Stops expecting replacements for the node's reserved pods, such as those of a DaemonSet on a node that is removed.
    /// - Parameter uids: the pods concerned, or nil for all.
    mutating func writeOff(_ application: Application, on node: String, only uids: Set<String>? = nil) {
        guard let reserved = accounts[application]?.reserved[node] else { return }
        let lost = uids?.intersection(reserved) ?? reserved
        ended.formUnion(lost)
        accounts[application]?.expected -= lost.count
        accounts[application]?.reserved[node] = reserved.subtracting(lost)
        if lost == reserved {
            release(application, on: node)
        }
    }

    /// Returns whether ending the pod may cost its application something.
    func mayServe(_ pod: PodObservation) -> Bool {
        guard pod.isServing else { return false }
        return !ended.contains(pod.uid) && !stoppedNodes.contains(pod.node ?? "")
    }

    /// Returns whether the pod can be relied on to keep its application up.
    func isUp(_ pod: PodObservation) -> Bool { mayServe(pod) && !nodesWithoutKubelet.contains(pod.node ?? "") }

    /// Returns the ready pods that no other node has reserved, or nil if there are too many to list.
    private func available(_ status: ApplicationStatus, to node: String) -> [PodObservation]? {
        let taken = accounts[status.application]?.pods(besides: node) ?? []
        return status.pods?.filter { isUp($0) && !taken.contains($0.uid) }
    }

    /// An operator may take a moment to replace a pod, and meanwhile seems to want fewer.
    private func wanted(_ status: ApplicationStatus) -> Int {
        guard status.isCountGuessed else { return status.wanted }
        let expected = accounts[status.application]?.expected ?? 0
        return max(status.wanted, expected)
    }
}
