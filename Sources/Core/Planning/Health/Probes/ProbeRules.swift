import Bootstrap
public import ClusterModel

/// Turns the results of probes into conditions. `validate` and the rolling update share these rules.
public struct ProbeRules: Sendable {
    typealias Problem = ValidationReport.Problem
    typealias Condition = ValidationReport.Condition
    typealias Warning = ValidationReport.Warning

    let state: ClusterState
    let probes: Probes
    let nodes: [NodeObservation]
    let pods: [PodObservation]

    public init(state: ClusterState, probes: Probes, nodes: [NodeObservation] = [], pods: [PodObservation] = []) {
        self.state = state
        self.probes = probes
        self.nodes = nodes
        self.pods = pods
    }

    /// The tested conditions. One that couldn't be tested is omitted, because another condition already explains why.
    public var conditions: [ValidationReport.Condition] {
        var all: [Condition] = []
        if probes.api != nil {
            let controllers =
                lostBindings + Self.components.flatMap { unit in problems(of: unit).map { $0.marked(.controller(unit)) } }
                + [permissionProblem(of: .proxy)].compactMap(\.self)
            all += [
                Condition(.controllers, "the scheduler and the controllers have a leader", controllers),
                Condition(.extensions, "webhooks and aggregated APIs answer", extensions()),
                Condition(.traffic, trafficSummary, traffic()),
            ]
            if !probes.services.all.isEmpty { all.append(published) }
        }
        if !probes.machines.isEmpty {
            all += [
                Condition(.capacity, "disks and pools have room for pods", capacity()),
                Condition(.clocks, "the machines' clocks agree", clocks()),
            ]
        }
        if !probes.failures.isEmpty {
            let problems = probes.failures.sorted { $0.key < $1.key }.map { address, cause in
                Problem(address, "its checks didn't finish: \(cause)", "run again: \(slipway: "validate cluster \(state.name)")")
            }
            all.append(Condition(.checks, "", problems))
        }
        return all
    }

    public var warnings: [ValidationReport.Warning] { serviceWarnings + stuckDeletions + taintedNodes + pullWarnings + unenforcedPolicies }

    /// Returns the problems that would keep pods from working on one machine.
    public func problems(of machine: String) -> [ValidationReport.Problem] {
        let addresses = [Address(.node, machine), Address(.host, machine)]
        return (traffic() + capacity() + clocks()).filter { addresses.contains($0.address) }
    }

    /// The problems that would keep evicted pods from being replaced. One failing scheduler among several doesn't count.
    public var schedulingProblems: [ValidationReport.Problem] {
        let leaderless = Self.components.map(problems(of:)).filter { problems in
            problems.count >= state.machines.controlPlane.count || problems.first?.address == cluster
        }
        return leaderless.flatMap(\.self) + [admissionOutage].compactMap(\.self)
    }

    var results: [(machine: String, result: MachineProbe.Result)] {
        probes.machines.sorted { $0.key < $1.key }.map { ($0.key, $0.value.result) }
    }

    var cluster: Address { Address(.cluster, state.name) }

    /// The Unix time on the control plane. The API servers stamp objects, so this computer's clock doesn't matter.
    var now: Int? { state.machines.controlPlane.compactMap { probes.machines[$0.name]?.result.time }.min() }

    func hasJustStarted(_ machine: String) -> Bool { probes.machines[machine]?.result.uptime.map { $0 < Self.startupTime } == true }

    func warning(_ name: Warning.Name, at address: Address? = nil, _ cause: String, _ remedy: Advice) -> Warning {
        Warning(name: name, address: address ?? cluster, cause: TerminalText.clean(cause), remedy: remedy)
    }

    func ssh(_ machine: String, _ command: ShellCommand) -> Advice { state.ssh(machine, command) }

    func restart(_ service: NodeService, on machine: String) -> Advice {
        "restart it: \(ssh(machine, "systemctl restart \(service.rawValue)"))"
    }

    func readLog(of unit: String, on machine: String) -> Advice { "read its log: \(state.log(ofUnit: unit, on: machine))" }

    func restartLoop(of unit: String, on machine: String, count: Int) -> Problem {
        Problem(Address(.service, "\(machine)/\(unit)"), "it keeps restarting (\(count) times)", readLog(of: unit, on: machine))
    }

    // MARK: Controllers

    /// Leases last 15 seconds, and a successor needs a few more to take over.
    public static let leaseTimeout = 30.0
    /// A component that has just started waits for the old lease to expire.
    static let startupTime = 45

    public static let components: [NodeService] = [.scheduler, .controllerManager]

    private func problems(of service: NodeService) -> [Problem] {
        let units = results.compactMap { machine, result in result.components[service].map { (machine: machine, unit: $0) } }
        let problems = units.compactMap { machine, unit -> Problem? in
            let address = Address(.service, "\(machine)/\(service.rawValue)")
            if unit.restarts >= 5, unit.uptime < 10 { return restartLoop(of: service.rawValue, on: machine, count: unit.restarts) }
            // A unit that refuses connections is still starting, or isn't active, which the condition `services` reports.
            guard unit.health == .failed else { return nil }
            return Problem(address, "it runs, but fails its health check", restart(service, on: machine))
        }
        if problems.isEmpty, let problem = permissionProblem(of: service) { return [problem] }
        guard problems.isEmpty, !units.contains(where: { $0.unit.uptime < Self.startupTime }) else { return problems }
        return leaderProblem(of: service, on: units.first?.machine).map { [$0] } ?? []
    }

    private func effect(of outage: NodeService) -> String {
        switch outage {
        case .scheduler: "no pod gets a node"
        case .proxy: "Service rules go stale"
        default: "no pod is replaced"
        }
    }

    private func permissionProblem(of service: NodeService) -> Problem? {
        guard let denial = probes.api?.missingPermissions[service], let remedy = restoreDefaultRoles else { return nil }
        return Problem(cluster, "\(service.rawValue) has lost its permissions, so \(effect(of: service)): \(denial)", remedy)
    }

    private var restoreDefaultRoles: Advice? {
        state.machines.controlPlane.first.map {
            "an API server restores the default roles when it starts: \(ssh($0.name, "systemctl restart kube-apiserver"))"
        }
    }

    private var lostBindings: [Problem] {
        guard let missing = probes.api?.missingBindings, let remedy = restoreDefaultRoles else { return [] }
        var problems: [Problem] = []
        if !missing.defaults.isEmpty {
            let names = TerminalText.listed(missing.defaults, atMost: 6)
            problems.append(Problem(cluster, "default roles or their bindings were removed: \(names)", remedy).marked(.lostBindings))
        }
        for binding in missing.own {
            problems.add(
                cluster, "the ClusterRoleBinding \(binding.name) was deleted", "run: \(command: "\(state.kubectl) \(binding.creation)")")
        }
        return problems
    }

    private func leaderProblem(of service: NodeService, on machine: String?) -> Problem? {
        // Without a control plane machine's clock, the age of a lease can't be judged.
        guard let machine, let api = probes.api else { return nil }
        let age = api.leaseAges[service].map { $0 + (probes.referenceOffset(in: state)?.lowerBound ?? 0) }
        if let age, age <= Self.leaseTimeout { return nil }
        return Problem(
            cluster,
            "\(service.rawValue) has no leader, so \(effect(of: service)): its lease \(age == nil ? "is missing" : "has expired")",
            restart(service, on: machine))
    }

    // MARK: Capacity

    /// Etcd preallocates its log in files of 64 MB, and stops if it can't.
    private static let etcdMinimumBytes = 256e6
    private static let minimumBytes = 1e6

    private func capacity() -> [Problem] {
        var problems: [Problem] = []
        for (machine, result) in results {
            let address = Address(.host, machine)
            if let disk = result.disks.first(where: \.isReadOnly) {
                problems.add(address, "\(disk.folder) is read-only", "check for disk errors: \(ssh(machine, "journalctl -k -n 50"))")
            }
            // Kubelet starts to evict pods at 5 %.
            if let disk = result.disks.first(where: { $0.freeInodes ?? 1 < 0.05 }) {
                problems.add(
                    address, "the disk of \(disk.folder) is running out of inodes",
                    "see what uses them: \(ssh(machine, "du --inodes -xd 2 \(disk.folder)"))")
            }
            if let disk = result.disks.first(where: { $0.folder == NodePaths.etcdData && $0.freeBytes < Self.etcdMinimumBytes }) {
                problems.add(address, "etcd's disk is almost full", "see what fills it: \(ssh(machine, "du -xhd 2 \(disk.folder)"))")
            }
            if let disk = result.disks.first(where: { $0.folder != NodePaths.etcdData && $0.freeBytes < Self.minimumBytes }) {
                problems.add(
                    address, "the disk of \(disk.folder) is full", "see what fills it: \(ssh(machine, "du -axhd 2 -t 1M \(disk.folder)"))")
            }
            // The network, bridge and broadcast addresses aren't given to pods.
            if let range = state.machines[machine]?.podCIDR, result.usedAddresses >= range.count - 3 {
                problems.add(
                    address, "all pod addresses of \(range) are taken, so no pod can start on it",
                    "release those of pods that are gone: \(ssh(machine, script: RepairScript.staleLeases))")
            }
        }
        return problems + closedPools
    }

    // MARK: Clocks

    /// The allowed clock skew in seconds. Tokens are valid from one minute before they are issued.
    static let clockTolerance = 30.0

    private func clocks() -> [Problem] {
        guard let reference = probes.referenceOffset(in: state) else { return [] }
        return probes.machines.sorted { $0.key < $1.key }.compactMap { machine, probe in
            guard let offset = probe.clockOffset else { return nil }
            let ahead = offset.lowerBound - reference.upperBound
            let behind = reference.lowerBound - offset.upperBound
            guard max(ahead, behind) > Self.clockTolerance else { return nil }
            return Problem(
                Address(.host, machine),
                "its clock is \(Self.rounded(max(ahead, behind))) \(ahead > behind ? "ahead of" : "behind") the control plane's",
                "turn on time synchronization where it is off: \(ssh(machine, "timedatectl set-ntp true"))")
        }
    }

    /// Formats a duration in whole minutes, so that the text doesn't change between checks.
    static func rounded(_ seconds: Double) -> String {
        "about \(TerminalText.counted(Int(min(1e9, max(1, (seconds / 60).rounded()))), "minute"))"
    }
}
