import ClusterModel

/// The bastions to keep, create and delete. A cluster has one if its spec asks for it, and two during a replacement.
struct BastionChanges {
    /// The existing bastions that stay for now, including the old one of a swap.
    private(set) var kept: [MachineSituation] = []
    /// The bastions to create.
    private(set) var added: [DesiredMachine] = []
    /// The bastions to delete, with the reason: lost ones, or all of them if the spec asks for none.
    private(set) var leaving: [(entry: MachineEntry, reason: Reason)] = []
    /// A bastion whose replacement exists or is intended. It is deleted last, because logins use the older bastion.
    private(set) var replaced: (entry: MachineEntry, reason: Reason)?
    /// A bastion that is deleted once its replacement is up.
    private(set) var swap: (old: MachineEntry, reason: Reason, new: DesiredMachine)?
    /// Whether nodes are running but no working bastion leads to them. If so, only the bastion is planned, and the rest follows once the
    /// nodes can be inspected.
    private(set) var comesFirst = false

    /// - Throws: `.invalidSpec` when the pod range is used up.
    init(_ input: PlanningInput, scope: ChangeScope, ranges: inout PodRanges) throws {
        let entries = input.state.machines.bastions.sorted { $0.ordinal < $1.ordinal }
        var bastions = entries.map { MachineSituation($0.definition, input: input) }
        removeLost(from: &bastions)

        if let type = input.desired.spec.cloud.settings.bastionType {
            removeSuperseded(from: &bastions, type: type, input: input)
            finishEarlierReplacement(in: &bastions)
            kept = bastions
            try addOrReplace(type: type, input: input, scope: scope, ranges: &ranges)
            comesFirst = Self.areNodesCutOff(bastions: entries, input: input)
        } else if scope == .start {
            kept = bastions
        } else {
            let field = "spec.cloud.\(input.desired.spec.cloud.provider.traits.settingsField).bastionType"
            for entry in bastions.compactMap(\.entry) {
                leaving.append((entry, Reason(field, old: "the spec asks for none")))
            }
        }

        // A start never deletes a bastion, whatever the spec now says.
        if scope == .start {
            leaving = []
            replaced = nil
        }
    }

    private mutating func removeLost(from bastions: inout [MachineSituation]) {
        for entry in bastions.filter(\.isLost).compactMap(\.entry) {
            leaving.append((entry, Reason("bastion", old: "lost: its cloud no longer has it")))
        }
        bastions.removeAll(where: \.isLost)
    }

    private mutating func removeSuperseded(from bastions: inout [MachineSituation], type: String, input: PlanningInput) {
        let zones = input.desired.spec.controlPlane.zones
        for entry in bastions.compactMap(\.entry) where input.isSuperseded(entry, by: [type], in: zones) {
            leaving.append((entry, Reason("bastion", old: "never created")))
            bastions.removeAll { $0.definition.name == entry.name }
        }
    }

    /// Retires the first bastion if an earlier run began to replace it and didn't finish.
    private mutating func finishEarlierReplacement(in bastions: inout [MachineSituation]) {
        guard bastions.count > 1, let entry = bastions[0].entry else { return }

        let first = bastions.removeFirst()
        if first.acceptsLogins {
            replaced = (entry, Self.replacement)
        } else {
            leaving.append((entry, Self.replacement))
        }
    }

    /// Adds a bastion if none is kept, or replaces the only one if a rolling update selects it.
    private mutating func addOrReplace(type: String, input: PlanningInput, scope: ChangeScope, ranges: inout PodRanges) throws {
        let spec = input.desired.spec
        let zones = spec.controlPlane.zones
        var allocator = MachineAllocator(
            MachineRole.bastionPool, role: .bastion, zones: zones, instanceType: type, input: input,
            occupied: kept.map(\.definition.zone))
        guard !kept.isEmpty else {
            added.append(try allocator.next(zone: zones.first, after: .noMachine, ranges: &ranges))
            return
        }

        guard case .roll(let selection) = scope else { return }
        guard kept.count == 1, replaced == nil, let old = kept[0].entry else { return }
        let differs = Outdated.reason(old, bastionType: type, zones: zones, spec)
        guard let reason = selection.reason(old, differs: differs) else { return }

        let zone = zones.contains(old.zone) ? old.zone : zones.first
        var definition = try allocator.next(zone: zone, after: .noMachine, ranges: &ranges)
        definition.replaces = old.name
        swap = (old: old, reason: reason, new: definition)
    }

    /// Returns whether nodes are running while the bastion that logins use is missing or doesn't work.
    private static func areNodesCutOff(bastions: [MachineEntry], input: PlanningInput) -> Bool {
        let hasRunningNode = input.observation.cloud.machines.contains { machine in
            guard machine.status == .running, let entry = input.state.machines[machine.name] else { return false }
            return entry.isNode && entry.providerID != nil
        }
        guard hasRunningNode else { return false }
        guard let inUse = bastions.first(where: { $0.loginAddress != nil }) else { return true }
        return !MachineSituation(inUse.definition, input: input).acceptsLogins
    }

    private static let replacement = Reason("bastion", old: "replaced")
}

extension MachineSituation {
    fileprivate var acceptsLogins: Bool { !needsCreation && condition.power == .running && condition.login == .works }
}
