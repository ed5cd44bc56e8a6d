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
        let spec = input.desired.spec
        let type = spec.cloud.settings.bastionType
        let entries = input.state.machines.bastions.sorted { $0.ordinal < $1.ordinal }
        // A start never deletes a bastion, whatever the spec now says.
        defer {
            if scope == .start {
                leaving = []
                replaced = nil
            }
        }
        var situations = entries.map { MachineSituation($0.design, input: input) }
        for lost in situations.filter(\.isLost).compactMap(\.entry) {
            leaving.append((lost, Reason("bastion", old: "lost: its cloud no longer has it")))
        }
        situations.removeAll(where: \.isLost)
        guard let type else {
            if scope == .start { kept = situations }
            let field = "spec.cloud.\(input.desired.spec.cloud.provider.traits.settingsField).bastionType"
            leaving += situations.compactMap(\.entry).map { ($0, Reason(field, old: "the spec asks for none")) }
            return
        }
        for entry in situations.compactMap(\.entry) where input.isSuperseded(entry, by: [type], in: spec.controlPlane.zones) {
            leaving.append((entry, Reason("bastion", old: "never created")))
            situations.removeAll { $0.design.name == entry.name }
        }
        // An earlier run began to replace the first bastion and didn't finish.
        if situations.count > 1, let first = situations.first, let entry = first.entry {
            situations.removeFirst()
            if first.acceptsLogins { replaced = (entry, Self.replacement) } else { leaving.append((entry, Self.replacement)) }
        }
        kept = situations
        let zones = spec.controlPlane.zones
        var names = MachineAllocator(
            MachineRole.bastionPool, role: .bastion, zones: zones, instanceType: type, input: input,
            occupied: situations.map(\.design.zone))
        if situations.isEmpty { added.append(try names.next(zone: zones.first, after: .noMachine, ranges: &ranges)) }
        if case .roll(let selection) = scope, situations.count == 1, replaced == nil, let old = situations.first?.entry {
            let differs = Outdated.reason(old, bastionType: type, zones: zones, spec)
            if let reason = selection.reason(old, differs: differs) {
                var design = try names.next(zone: zones.contains(old.zone) ? old.zone : zones.first, after: .noMachine, ranges: &ranges)
                design.replaces = old.name
                swap = (old, reason, design)
            }
        }
        let runs = input.observation.cloud.machines.contains {
            $0.status == .running && input.state.machines[$0.name]?.isNode == true && input.state.machines[$0.name]?.providerID != nil
        }
        let bastion = entries.first { $0.loginAddress != nil }.map { MachineSituation($0.design, input: input) }
        comesFirst = runs && bastion?.acceptsLogins != true
    }

    private static let replacement = Reason("bastion", old: "replaced")
}

extension MachineSituation {
    fileprivate var acceptsLogins: Bool { !needsCreation && condition.power == .running && condition.login == .works }
}
