import ClusterModel
import Planning

/// A difference between a cluster and its spec, in a few words.
public struct PendingChange: Codable, Sendable, Equatable {
    /// The verb that applies it: `update` or `rolling-update`.
    public var command: String
    public var summary: String
    public var machines: [String] = []
}

extension PendingChange {
    /// Returns one change for each pool and reason.
    static func rolls(of state: ClusterState) -> [PendingChange] {
        let reasons = state.rollReasons
        let groups = Dictionary(grouping: state.machines.values.filter { reasons[$0.name] != nil }) { entry in
            "in \(entry.pool) (\(reasons[entry.name]?.description ?? ""))"
        }
        return groups.sorted { $0.key < $1.key }.map { detail, entries in
            PendingChange("roll", entries.map(\.definition.name), detail, command: Plan.Intent.roll.rawValue)
        }
    }

    static func helmReleases(of state: ClusterState, seen: Observation) -> [PendingChange] {
        HelmStatus.all(in: state.desired.spec, releases: seen.cluster.helmReleases, state: state)
            .filter { !$0.status.matchesSpec }
            .map { PendingChange(command: Plan.Intent.update.rawValue, summary: "change the Helm release \($0.id) (\($0.status.summary))") }
    }

    /// Summarizes an update's plan, counting each machine once.
    static func updates(in plan: Plan, state: ClusterState) -> [PendingChange] {
        var pools = state.machines.mapValues(\.definition.pool)
        for definition in plan.newMachines { pools[definition.name] = definition.pool }
        // Checking whether an issuer is published takes cloud calls, which `status` doesn't make.
        let steps = plan.steps.filter { ![.publishIssuer, .useIssuer, .storeRecoveryBundle].contains($0.action.name) }
        let actions = Dictionary(grouping: steps.filter { pools[$0.machineName] != nil }, by: \.machineName)
        let verbs: [(Action.Name, String)] = [(.createMachine, "create"), (.deleteMachine, "remove"), (.startMachine, "start")]
        var groups: [[String]: [String]] = [:]
        for (machine, own) in actions {
            let names = Set(own.map(\.action.name))
            guard names != [.connect] else { continue }
            let verb = verbs.first { names.contains($0.0) }?.1 ?? "update"
            groups[[verb, pools[machine] ?? ""], default: []].append(machine)
        }
        let update = Plan.Intent.update.rawValue
        var changes = groups.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { key, machines in
            PendingChange(key[0], machines, "in \(key[1])", command: update)
        }
        for (action, verb) in [(Action.Name.applyAddon, "apply"), (.removeAddon, "remove")] {
            let names = steps.filter { $0.action.name == action }.map(\.address.name)
            guard !names.isEmpty else { continue }
            let summary = "\(verb) the add-on\(names.count == 1 ? "" : "s") \(names.joined(separator: ", "))"
            changes.append(PendingChange(command: update, summary: summary))
        }
        if state.network != nil, steps.contains(where: { [.ensureNetwork, .replacePolicies].contains($0.action.name) }) {
            changes.append(PendingChange(command: update, summary: "update the network"))
        }
        if changes.isEmpty, steps.contains(where: { $0.action.name != .connect }) {
            changes.append(PendingChange(command: update, summary: "run \(TerminalText.counted(steps.count, "step"))"))
        }
        // The recovery bundles hold the spec, so any other change would imply this one.
        if changes.isEmpty, state.rollReasons.isEmpty, !plan.targets(of: .storeRecoveryBundle).isEmpty {
            changes.append(PendingChange(command: update, summary: "refresh the recovery bundle"))
        }
        return changes
    }

    private init(_ verb: String, _ machines: [String], _ detail: String, command: String) {
        self.init(
            command: command, summary: "\(verb) \(TerminalText.counted(machines.count, "machine")) \(detail)",
            machines: machines.map(Inspect.sortKey).sorted(by: <).map(\.2))
    }
}
