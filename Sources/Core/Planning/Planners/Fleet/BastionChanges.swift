import Bootstrap
import ClusterModel

/// The bastions to keep, create and delete. A cluster has one if its spec asks for it, and two during a replacement.
struct BastionChanges: Equatable {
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
        defer { if scope == .start { (leaving, replaced) = ([], nil) } }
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

    static func == (left: Self, right: Self) -> Bool {
        left.kept.map(\.design) == right.kept.map(\.design) && left.added == right.added
            && left.leaving.map(\.entry) == right.leaving.map(\.entry) && left.swap?.old == right.swap?.old
            && left.swap?.new == right.swap?.new && left.replaced?.entry == right.replaced?.entry && left.comesFirst == right.comesFirst
    }
}

extension MachineSituation {
    fileprivate var acceptsLogins: Bool { !needsCreation && condition.power == .running && condition.login == .works }
}

extension Converge {
    /// Adds the steps that create, start and delete bastions. Logins to nodes depend on them.
    mutating func planBastions() {
        let changeSet = bastions
        for (entry, reason) in changeSet.leaving { removeMachine(entry, after: prerequisites, reason: reason) }
        // Don't wait for an unreachable bastion that is being replaced anyway.
        if changeSet.comesFirst, changeSet.swap != nil { return planBastionSwap() }
        for machine in changeSet.kept { planBastion(machine) }
        for design in changeSet.added { planBastion(MachineSituation(design, input: input)) }
    }

    private mutating func planBastion(_ machine: MachineSituation) {
        let name = machine.design.name
        if machine.needsCreation {
            bastionSteps.append(bringUp(machine.design, after: prerequisites))
        } else if machine.needsStart {
            let started = builder.add(
                Address(.machine, name), .cloud(.startMachine), after: prerequisites,
                reason: Reason("status", old: "stopped", new: "running"))
            bastionSteps.append(connect(name, after: [started], reason: Reason("login", new: "verified")))
        } else if machine.facts == nil || !isKnownByItsOwnKey(machine) {
            bastionSteps.append(connect(name, after: prerequisites, reason: Reason("login", old: machine.unreachable, new: "verified")))
        }
        deliverLogins(to: machine)
    }

    /// Delivers the authorized keys, which are a bastion's only content. No step waits for this, because current logins keep working.
    private mutating func deliverLogins(to machine: MachineSituation) {
        // Spec errors are reported when the nodes' content is planned.
        guard let digest = try? input.content.specDigest(machine.design),
            machine.facts?.specDigest != digest || machine.facts?.damagedFiles.isEmpty == false
        else { return }
        let host = Address(.host, machine.design.name)
        let connected = Step.id(host, .connect)
        builder.add(
            host, .machine(.installContent(specDigest: digest)), after: builder.contains(connected) ? [connected] : prerequisites,
            reason: Reason("logins", old: machine.facts?.specDigest.map(short), new: short(digest)))
    }

    /// Replaces the bastion. The old one is deleted after all other steps.
    mutating func planBastionSwap() {
        guard bastions.replaced != nil || bastions.swap != nil else { return }
        let others = builder.steps.map(\.id)
        if let (entry, reason) = bastions.replaced { removeMachine(entry, after: others, reason: reason) }
        guard let swap = bastions.swap else { return }
        let ready = bringUp(swap.new, after: prerequisites)
        deliverLogins(to: MachineSituation(swap.new, input: input))
        removeMachine(swap.old, after: others + [ready], reason: swap.reason)
    }

    private mutating func bringUp(_ design: DesiredMachine, after: [String]) -> String {
        let created = builder.add(
            Address(.machine, design.name), .cloud(.createMachine(design: design)), after: after,
            reason: Reason("bastion", new: design.instanceType))
        return connect(design.name, after: [created], reason: Reason("login", new: "verified"))
    }

    private mutating func connect(_ machine: String, after: [String], reason: Reason) -> String {
        builder.add(Address(.host, machine), .machine(.connect), after: after, reason: reason)
    }

    /// Returns whether the bastion's initial host key has been replaced. This is the only setup that a crash can leave unfinished.
    private func isKnownByItsOwnKey(_ machine: MachineSituation) -> Bool {
        guard input.desired.spec.cloud.provider.traits.hostKeysAreSeeds else { return true }
        guard let entry = machine.entry, let key = entry.hostKey else { return false }
        return HostKeyRenewal.fingerprint(of: key) == entry.hostKeyFingerprint
    }
}
