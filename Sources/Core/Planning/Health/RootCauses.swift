public import ClusterModel

extension ValidationReport {
    /// Returns the report with its `rootProblems`, and without advice to log in to a machine that refuses logins. Call it last.
    public func grouped(state: ClusterState, observation: Observation) -> ValidationReport {
        let causes = RootCauses(conditions, state: state, observation: observation)
        var report = replacingRemedies { causes.usableRemedy(for: $1) }
        report.rootProblems = causes.roots
        // A running command is a likelier cause than an edit.
        guard !isHealthy, !warnings.contains(where: { $0.name == .running }) else { return report }
        for addon in EditedAddon.all(in: observation, state: state) { report.rootProblems = addon.explaining(report.rootProblems) }
        return report
    }
}

/// Decides which problem explains which. It works from addresses and the observation, so a new check needs no rule of its own. A problem
/// that no rule explains stays a root. Problems are identified by their position in the report.
struct RootCauses {
    private typealias Name = ValidationReport.Condition.Name

    private struct Finding {
        let condition: Name
        let problem: ValidationReport.Problem

        var address: Address { problem.address }
    }

    /// Conditions that mostly fail because of something else, even if no rule can tell what.
    private static let symptoms: Set<Name> = [.systemPods, .addons, .autoscaler, .keeper, .warnings]

    private let state: ClusterState
    private let observation: Observation
    private let findings: [Finding]
    private let readyNodes: Set<String>
    private let withoutEtcd: Set<String>
    private let pods: [String: PodObservation]
    /// The first problem at each address, the first for each pair of condition and address, and the first for each address and cause.
    private var byAddress: [Address: Int] = [:]
    private var byCondition: [Name: [Address: Int]] = [:]
    private var byCause: [Address: [String: Int]] = [:]
    /// The fault that best explains an API that isn't ready.
    private var apiFault: Int?
    /// The fault of a node that is down, for each namespace with pods on it, or that of a pool that takes none of its pods.
    private var namespaceFaults: [String: Int] = [:]
    private var workerFault: Int?
    private var schedulingFault: Int?
    private var fullEtcd: Int?
    private var lostBindings: Int?
    private var closedPool: Int?
    /// The problem of each add-on whose objects were deleted.
    private var lostObjects: [Address: Int] = [:]
    /// The problem of each node that keeps failing to start pods.
    private var startFaults: [String: Int] = [:]

    init(_ conditions: [ValidationReport.Condition], state: ClusterState, observation: Observation) {
        self.state = state
        self.observation = observation
        findings = conditions.flatMap { condition in
            condition.problems.map { Finding(condition: condition.name, problem: $0) }
        }
        readyNodes = observation.machines(where: \.isNodeReady)
        withoutEtcd = observation.machines(where: \.lacksEtcd)
        let allPods = findings.isEmpty ? [] : observation.cluster.workload?.pods ?? []
        pods = allPods.keyed(by: \.title)
        for (index, finding) in findings.enumerated().reversed() {
            byAddress[finding.address] = index
            byCondition[finding.condition, default: [:]][finding.address] = index
            byCause[finding.address, default: [:]][finding.problem.cause] = index
            switch finding.problem.kind {
            case .podStarts?: startFaults[finding.address.name] = index
            case .fullEtcd?: fullEtcd = index
            case .lostBindings?: lostBindings = index
            case .closedPool?: closedPool = index
            case .lostObjects?: lostObjects[finding.address] = index
            default: break
            }
        }
        apiFault = controlPlaneFault
        schedulingFault = findings.firstIndex { [.scheduling, .controller(.scheduler)].contains($0.problem.kind) }
        var outages: [String: Int] = [:]
        for machine in state.machines.values where machine.isNode { outages[machine.name] = outage(of: machine.name) }
        workerFault = outages.filter { state.machines[$0.key]?.role == .worker }.values.min()
        for pod in allPods {
            guard let fault = pod.isUnschedulable ? closedPool : outages[pod.node ?? ""] else { continue }
            namespaceFaults[pod.namespace] = min(fault, namespaceFaults[pod.namespace] ?? fault)
        }
    }

    /// The root problems: the store's, then those that explain others, and symptoms last. Ties keep the order of the conditions, which
    /// runs from the cloud up to the pods.
    var roots: [ValidationReport.RootProblem] {
        var members = Dictionary(grouping: findings.indices, by: root)
        let apiRoot = apiFault.map(root)
        let ranks = members.map { index, group -> (rank: Int, index: Int) in
            let condition = findings[index].condition
            if condition == .store { return (0, index) }
            // Expired authorities must be replaced before any certificate can be renewed.
            if index == apiRoot || apiRoot != nil && findings[index].address.kind == .secrets { return (1, index) }
            // Any other remedy for an unfinished change has to wait for this one.
            if condition == .applications { return (1, index) }
            let isSymptom = Self.symptoms.contains(condition) && findings[index].problem.kind != .lostObjects
            return (isSymptom ? 4 : group.count > 1 ? 2 : 3, index)
        }
        var order = ranks.sorted { $0 < $1 }.map(\.index)
        // A keeper reports that it holds back only while something else is wrong.
        if let first = order.first, let held = order.dropFirst().firstIndex(where: isHeldKeeper) {
            let keeper = order.remove(at: held)
            members[first, default: []].append(keeper)
        }
        return order.map { index in
            let problem = findings[index].problem
            let consequences = members[index, default: []].filter { $0 != index }.map { findings[$0] }.map {
                ValidationReport.Consequence(condition: $0.condition, address: $0.problem.address, cause: $0.problem.cause)
            }
            return ValidationReport.RootProblem(
                condition: findings[index].condition, address: problem.address, cause: problem.cause, remedy: usableRemedy(for: problem),
                consequences: consequences, kind: problem.kind, quotation: problem.quotation)
        }
    }

    /// Returns the machine's own remedy, if that of the problem would log in to a machine that is dead.
    func usableRemedy(for problem: ValidationReport.Problem) -> Advice {
        guard let fault = problem.remedy.logins.compactMap({ outageProblem(of: $0.machine) }).first else { return problem.remedy }
        return "first repair \(findings[fault].address): \(findings[fault].problem.remedy)"
    }

    // MARK: Rules

    private func root(of index: Int) -> Int {
        var path = [index]
        while let next = parent(of: path[path.count - 1]) {
            // Problems that explain each other all get the same root.
            if let start = path.firstIndex(of: next) { return path[start...].min() ?? next }
            path.append(next)
        }
        return path[path.count - 1]
    }

    /// Returns the problem that explains this one. That is the problem itself, or nil, for a root.
    private func parent(of index: Int) -> Int? {
        let finding = findings[index]
        if let first = byCause[finding.address]?[finding.problem.cause], first != index { return first }
        let address = finding.address
        guard address.kind != .secrets, ![.store, .warnings].contains(finding.condition) else {
            return nil
        }
        if [.keeper, .autoscaler].contains(finding.condition) {
            return state.desired.spec.keeper == nil ? nil : totalOutage ?? apiFault
        }
        if let totalOutage { return totalOutage }
        if finding.problem.kind == .fullEtcd { return fullEtcd }
        // The nodes drop a deleted Service at different times.
        if finding.problem.kind == .silentDNS, let lost = lostObjects[Address(.addon, AddonSpec.dns)] { return lost }
        switch address.kind {
        case .pod: return cause(ofPod: address.name)
        case .host, .service, .etcd, .node, .route:
            guard let machine = state.machines[address.machine] else { break }
            return cause(of: index, at: address, on: machine)
        default: break
        }
        return cause(ofClusterWide: finding)
    }

    private func cause(of index: Int, at address: Address, on machine: MachineEntry) -> Int? {
        let name = machine.name
        let finding = findings[index]
        guard finding.problem.kind != .cordonedNode else { return nil }
        if let outage = outageProblem(of: name) {
            if outage == index { return state.bastion(to: machine).flatMap { self.outageProblem(of: $0.name) } ?? find(.logins, cluster) }
            // A machine that only refuses logins still has a working node and route.
            return [.node, .route].contains(address.kind) && isUp(name) ? nil : outage
        }
        switch address.kind {
        case .service:
            if let first = byAddress[finding.address], first != index { return first }
            let unit = address.unit.flatMap(NodeService.init(rawValue:))
            return unit.flatMap { dependencyFault(of: $0, on: name) } ?? damage(on: name) ?? (finding.condition == .api ? apiFault : nil)
        case .etcd: return stoppedEtcd(on: name) ?? isolatedEtcd(on: name) ?? apiFault
        // The first problem of a node that is down says so. Later ones, such as a full disk, may be the reason.
        case .node where finding.condition == .nodes && finding.problem.kind != .podStarts:
            return find(.nodes, address) == index ? outage(of: name) : nil
        case .node:
            let service = fault(of: .kubelet, on: name) ?? dependencyFault(of: .kubelet, on: name)
            // A control plane machine's kubelet has its own API server authorize each request, and its kube-proxy watches that server.
            let path = finding.condition == .traffic ? networkFault ?? fault(of: .apiserver, on: name) : nil
            // A full disk or a hung daemon keeps pods from starting and stopping, and a broken kube-proxy closes node ports.
            let room = finding.problem.kind == .podStarts ? find(.capacity, Address(.host, name)) : nil
            let daemon = finding.condition == .traffic ? nil : find(.traffic, address)
            return outage(of: name) ?? service ?? damage(on: name) ?? path ?? room ?? daemon
        default: return nil
        }
    }

    private func cause(ofPod title: String) -> Int? {
        guard let pod = pods[title] else { return nil }
        guard let node = pod.node else { return (pod.isStalled ? schedulingFault : nil) ?? workerFault ?? closedPool }
        let start = pod.phase == "Pending" ? damage(on: node) ?? find(.capacity, Address(.host, node)) ?? startFaults[node] : nil
        if let fault = outage(of: node) ?? start ?? find(.traffic, Address(.node, node)) { return fault }
        // A pod that is still starting, without an error, probably replaces one on a node that is down.
        return pod.phase == "Pending" && pod.waiting == nil ? workerFault : nil
    }

    private func cause(ofClusterWide finding: Finding) -> Int? {
        switch finding.condition {
        case .network, .machines, .certificates: return nil
        case .logins: return networkFault
        default: break
        }
        // Nothing explains a node that belongs to no machine.
        guard finding.address.kind != .node else { return nil }
        if let apiFault { return apiFault }
        if finding.condition == .api { return networkFault }
        if case .controller(let unit) = finding.problem.kind {
            let own = state.machines.controlPlane.compactMap { outageProblem(of: $0.name) ?? fault(of: unit, on: $0.name) }.min()
            return own ?? fullEtcd ?? lostBindings
        }
        if finding.problem.kind == .scheduling, let fault = fullEtcd ?? lostBindings { return fault }
        if let lost = lostObjects[finding.address] { return lost }
        // The cluster's DNS is queried through a login.
        let errors = finding.problem.kind == .lookup ? observation.cluster.names?.details ?? [] : []
        let refusing = observation.hosts.filter {
            if case .unreachable(let failure) = $0.value { errors.contains(failure.text) } else { false }
        }
        // An add-on or webhook whose remedy is to look at a namespace may have had its pods on a node that is down.
        return refusing.keys.compactMap(outageProblem).min() ?? finding.problem.remedy.namespace.flatMap { namespaceFaults[$0] }
    }

    // MARK: Faults

    private var cluster: Address { Address(.cluster, state.name) }

    private var networkFault: Int? { find(.network, Address(.network, state.name)) }

    private func find(_ condition: Name, _ address: Address) -> Int? { byCondition[condition]?[address] }

    private func fault(of unit: NodeService, on machine: String) -> Int? {
        byAddress[Address(.service, "\(machine)/\(unit.rawValue)")]
    }

    private func isHeldKeeper(_ index: Int) -> Bool { findings[index].problem.kind == .heldKeeper }

    /// The network being down, or all machines being stopped.
    private var totalOutage: Int? {
        guard observation.cloud.network?.isUp == true else { return networkFault }
        return find(.machines, cluster).flatMap { findings[$0].problem.kind == .stoppedCluster ? $0 : nil }
    }

    /// Returns the problem that says that a machine is gone, stopped or unreachable.
    private func outageProblem(of machine: String) -> Int? {
        find(.machines, Address(.machine, machine)) ?? find(.logins, Address(.host, machine))
    }

    /// Kubernetes calls a node ready for a while after its machine has stopped.
    private func isUp(_ machine: String) -> Bool { readyNodes.contains(machine) && find(.machines, Address(.machine, machine)) == nil }

    private func expiry(on machine: String) -> Int? {
        guard let facts = observation.hosts[machine]?.facts, let end = facts.certificatesUntil, let now = facts.time, end <= now else {
            return nil
        }
        return find(.certificates, Address(.host, machine))
    }

    /// Returns the problem that says that something installed on a machine is broken. A pending change of the spec breaks nothing.
    private func damage(on machine: String) -> Int? {
        find(.content, Address(.host, machine)).flatMap { findings[$0].problem.kind == .outdatedContent ? nil : $0 }
            ?? expiry(on: machine)
    }

    private func stoppedEtcd(on machine: String) -> Int? { withoutEtcd.contains(machine) ? find(.etcd, Address(.etcd, machine)) : nil }

    /// Returns the problem of a member that runs, but has lost touch with a quorum that still works.
    private func isolatedEtcd(on machine: String) -> Int? {
        guard observation.cluster.api.status == .ready, observation.hosts[machine]?.facts?.etcd?.leader == nil else { return nil }
        return find(.etcd, Address(.etcd, machine))
    }

    private func dependencyFault(of unit: NodeService, on machine: String) -> Int? {
        switch unit {
        case .kubelet: fault(of: .podBridge, on: machine) ?? fault(of: .containerd, on: machine)
        case .apiserver: stoppedEtcd(on: machine) ?? isolatedEtcd(on: machine)
        case .apiAddress: fault(of: .apiserver, on: machine)
        // These exit when they can't renew their leases.
        case .controllerManager, .scheduler: fault(of: .apiserver, on: machine) ?? fullEtcd
        case .podBridge, .containerd, .proxy, .etcd, .etcdBackup: nil
        }
    }

    /// Returns the fault of a machine whose node isn't ready. A control plane machine's kubelet reports to its own API server.
    private func outage(of machine: String) -> Int? {
        guard !isUp(machine) else { return nil }
        return outageProblem(of: machine) ?? fault(of: .kubelet, on: machine) ?? dependencyFault(of: .kubelet, on: machine) ?? damage(
            on: machine)
            ?? fault(of: .apiserver, on: machine) ?? stoppedEtcd(on: machine) ?? find(.nodes, Address(.node, machine))
    }

    private var controlPlaneFault: Int? {
        guard observation.cluster.api.status != .ready else { return nil }
        guard observation.cluster.blockedAPI == nil else { return find(.api, cluster) }
        let machines = state.machines.controlPlane.map(\.name)
        func first(_ fault: (String) -> Int?) -> Int? { machines.compactMap(fault).min() }
        let hasLeader = machines.contains { observation.hosts[$0]?.facts?.etcd?.leader != nil }
        let quorum: Int? = hasLeader ? nil : find(.etcd, Address(.etcd, state.name)) ?? first { find(.etcd, Address(.etcd, $0)) }
        let candidates: [Int?] = [
            first(outageProblem), first(expiry), first(stoppedEtcd), quorum,
            first { find(.services, Address(.service, "\($0)/\(NodeService.apiserver.rawValue)")) },
            first { fault(of: .apiAddress, on: $0) }, fullEtcd, networkFault, find(.api, cluster),
        ]
        return candidates.lazy.compactMap(\.self).first
    }
}
