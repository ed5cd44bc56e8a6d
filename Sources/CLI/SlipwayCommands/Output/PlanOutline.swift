import ClusterModel
import Foundation
import TerminalLayout

/// Summarizes a plan in a few lines, regardless of the number of machines. Machines of a pool with the same change share a line, so that
/// differences stand out. `PlanText` shows the individual steps.
struct PlanOutline {
    let plan: Plan
    let page: Page
    var updateAction: String?
    var showsLimits = true

    /// The outline in plan order: shared prerequisites, then machines, then cluster-level steps.
    var text: String {
        guard !plan.isEmpty else { return whole.text }
        let entries = entries
        var lines: [String] = [page.styled(whole.title, .bold), ""]
        lines += entries.map(whole.line(for:)) + whole.unknowns
        lines.append("")
        lines += whole.losses(naming: 5)
        lines += whole.resize(isBrief: true)
        lines += whole.notes((plan.notes ?? []).map { cut(names.shortened($0.text)) })
        lines += whole.warnings(whole.otherWarnings.map(names.shortened))
        // The totals count the lines above. Counting steps would include some that those lines don't show.
        let steps = plan.steps.count == 1 ? "the step" : "all \(plan.steps.count) steps"
        lines.append(wrap("\(PlanEntry.totals(of: entries)); -v shows \(steps)", width: page.textWidth))
        lines += whole.lossSummary + whole.limits
        return lines.joined(separator: "\n") + "\n"
    }

    /// The lines for a later stage. The plan of its command has been shown, so only what that may not have known is news.
    var continuation: String {
        let objects = entries(of: plan.steps.filter { $0.needsAPIToPlan && !$0.isBookkeeping && plan.addonsAreUnknown != true })
        var lines = ["Continuing with stage \(plan.stage ?? 2) of the plan"]
        lines += objects.map(whole.line(for:)) + whole.losses(naming: 5).dropLast()
        lines += whole.warnings(whole.otherWarnings.map(names.shortened))
        return lines.joined(separator: "\n") + "\n"
    }

    private var whole: PlanText { PlanText(plan: plan, page: page, updateAction: updateAction, showsLimits: showsLimits) }

    /// Bookkeeping is listed only if the plan has nothing else.
    private var entries: [PlanEntry] {
        let known = plan.steps.filter { plan.addonsAreUnknown != true || !$0.needsAPIToPlan }
        let main = known.filter { !$0.isBookkeeping }
        let hasMore = main.contains { $0.action.name != .connect }
        return entries(of: hasMore ? main : known.isEmpty ? plan.steps : known)
    }

    private func entries(of steps: [Step]) -> [PlanEntry] {
        let others = steps.filter { names.machine(of: $0) == nil }
        func isPrerequisite(_ step: Step) -> Bool { [.access, .network].contains(PlanSection(of: step)) }
        return others.filter(isPrerequisite).map(entry) + machineEntries(of: steps)
            + others.filter { !isPrerequisite($0) }.flatMap { [entry($0)] + whole.objects($0) }
    }

    private func machineEntries(of steps: [Step]) -> [PlanEntry] {
        let byMachine = Dictionary(grouping: steps, by: names.machine)
        var groups: [(change: MachineChange, machines: [String])] = []
        for machine in steps.compactMap(names.machine).uniqued() {
            for change in MachineChange.all(byMachine[machine] ?? [], machine: machine, in: plan) {
                let pool = names.pool(of: machine)
                if let known = groups.firstIndex(where: { $0.change == change && names.pool(of: $0.machines[0]) == pool }) {
                    groups[known].machines.append(machine)
                } else {
                    groups.append((change, [machine]))
                }
            }
        }
        // Unless that is all of them, users need to see exactly which machines are disrupted.
        let disrupted = [.stop, .delete].contains(plan.intent) ? [] : Set(plan.disruptions.map(\.machine))
        return groups.map { change, machines in
            let choice = change.verb == .remove ? plan.limits?.choices?.first { Set($0.among).isSuperset(of: machines) } : nil
            let label = choice.map { "\(machines.count) of \(names.label($0.among))" } ?? names.label(machines)
            var text = change.text(for: label, count: machines.count)
            if choice == nil, change.verb != .make, machines.count > 3, machines.contains(where: disrupted.contains) {
                text += ": " + names.list(machines)
            }
            return PlanEntry(verb: change.verb, isIrreversible: change.isIrreversible, text: text, count: machines.count)
        }
    }

    private var names: MachineNames { MachineNames(cluster: plan.cluster.name) }

    private func entry(_ step: Step) -> PlanEntry {
        let text = names.shortened(StepText.text(step, in: plan)) + (StepText.note(step) ?? "")
        return PlanEntry(verb: PlanVerb(of: step), isIrreversible: step.action.isIrreversible, text: text)
    }

    /// Truncates a long list after the last item that fits. Summaries, whose parts are separated by semicolons, aren't truncated.
    private func cut(_ note: String) -> String {
        let room = page.textWidth * 2 - 20
        guard note.count > room, !note.contains("; ") else { return note }
        let items = note.components(separatedBy: ", ")
        var kept = items.prefix(1)
        while kept.count < items.count, items.prefix(kept.count + 1).joined(separator: ", ").count <= room {
            kept = items.prefix(kept.count + 1)
        }
        // The list may end with a count of its own.
        let counted = note.firstMatch(of: /\sand (\d+) more$/).flatMap { Int($0.1) } ?? 0
        let hidden = items.count - kept.count
        return hidden == 0 ? note : kept.joined(separator: ", ") + " and \(hidden + counted) more"
    }
}

extension Step {
    /// Whether the step only keeps Slipway's own records and defaults in order.
    fileprivate var isBookkeeping: Bool {
        [.markEtcd, .waitForAPI, .storeRecoveryBundle, .spreadDNS, .applyManifests].contains(action.name)
    }
}

/// A plan's change to one machine. It omits the machine's name, so machines with the same change compare equal.
private struct MachineChange: Equatable {
    /// The placeholder for the machine's name.
    static let place = "{machine}"

    var verb: PlanVerb
    var isIrreversible: Bool
    var text: String

    private static let plurals = [
        ("with its disk", "with their disks"), ("with its data; its host is", "with their data; their hosts are"),
        ("route of its pods", "routes of their pods"), ("its pods", "their pods"),
    ]

    /// Returns the text for `count` machines, with `label` in place of the name.
    func text(for label: String, count: Int) -> String {
        let agreed = count == 1 ? text : Self.plurals.reduce(text) { $0.replacing($1.0, with: $1.1) }
        return agreed.replacing(Self.place, with: label)
    }

    /// Returns two changes for a machine that one stage creates or starts, and a later one deletes.
    static func all(_ steps: [Step], machine: String, in plan: Plan) -> [MachineChange] {
        let bringingUp: [Action.Name] = [.createMachine, .startMachine]
        let isInterim = steps.contains { bringingUp.contains($0.action.name) } && steps.contains { $0.action.name == .deleteMachine }
        guard isInterim else { return [MachineChange(steps, machine: machine, in: plan)] }
        let first = steps.filter { bringingUp.contains($0.action.name) || $0.action.name == .installBinaries }
        let rest = steps.filter { !bringingUp.contains($0.action.name) }
        return [first, rest].map { MachineChange($0, machine: machine, in: plan) }
    }

    private init(_ steps: [Step], machine: String, in plan: Plan) {
        isIrreversible = steps.contains { $0.action.isIrreversible }
        let actions = Set(steps.map(\.action.name))
        let drains = actions.contains(.drainNode) ? " after its pods have moved" : ""
        let version = steps.lazy.compactMap { step -> String? in
            guard case .machine(.installBinaries(let version)) = step.action else { return nil }
            return ", Kubernetes \(version)"
        }.first
        if case .cloud(.createMachine(let desired)) = steps.first(where: { $0.action.name == .createMachine })?.action {
            verb = .make
            text = "\(Self.place): \(desired.role.rawValue), \(StepText.size(of: desired))\(version ?? "")"
            return
        }
        if let delete = steps.first(where: { $0.action.name == .deleteMachine }) {
            verb = .remove
            text = "\(Self.place)\(StepText.loss(of: machine, in: plan))\(drains)\(StepText.note(delete) ?? "")"
            return
        }
        verb = steps.map { PlanVerb(of: $0) }.contains(.remove) ? .remove : .change
        if actions.contains(.startMachine) || actions.contains(.stopMachine) {
            let size = steps.lazy.compactMap { step -> String? in
                guard case .cloud(.resizeMachine(let type)) = step.action else { return nil }
                return actions.contains(.stopMachine) ? ", then \(type)" : " as \(type)"
            }.first
            let isStarted = actions.contains(.startMachine)
            text = isStarted && actions.contains(.stopMachine) ? "stop and start" : isStarted ? "start" : "stop"
            text += " \(Self.place)\(drains)\(size ?? "")"
            return
        }
        if actions.contains(.rebootMachine) {
            let upgrades = actions.contains(.upgradePackages)
            text = upgrades ? "upgrade the packages of \(Self.place)\(drains), and reboot if needed" : "reboot \(Self.place)\(drains)"
            return
        }
        if actions.isSuperset(of: [.drainNode, .stopServices, .startServices]) {
            verb = .change
            text = "restart the services of \(Self.place)\(drains)\(version.map { ", then\($0.dropFirst())" } ?? "")"
            return
        }
        // Mention supporting steps only if there are no others.
        let supportingActions: [Action.Name] = [.connect, .validateNode, .taintNode, .cordonNode, .uncordonNode, .handOverEtcd]
        let own = steps.filter { !supportingActions.contains($0.action.name) }
        text = "\(Self.place): " + (own.isEmpty ? steps : own).map { Self.phrase($0, machine, in: plan) }.joined(separator: "; ")
    }

    private static func phrase(_ step: Step, _ machine: String, in plan: Plan) -> String {
        let note = StepText.note(step)
        switch step.action.name {
        case .setRoute, .deleteRoute: return "route of its pods"
        case .installContent:
            // Omit digests: they differ between machines and mean nothing to the user.
            let isDigest = step.reason.old?.contains(/^[0-9a-f]+$/) == true
            return StepText.text(step, in: plan) + (isDigest ? "" : note ?? "")
        default:
            return (StepText.text(step, in: plan) + (note ?? "")).replacing(" on \(machine)", with: "")
                .replacing(" \(machine)", with: "").replacing("\(machine) ", with: "")
        }
    }
}

/// Parses and abbreviates machine names, which have the form CLUSTER-POOL-ZONE-ORDINAL.
struct MachineNames {
    let cluster: String

    func machine(of step: Step) -> String? {
        let name = step.machineName
        return step.address.kind != .release && isMachine(name) ? name : nil
    }

    func isMachine(_ name: String) -> Bool { parts(name) != nil }

    func pool(of machine: String) -> String? { parts(machine)?.pool }

    private func parts(_ name: String) -> (pool: String, zone: String)? {
        guard name.hasPrefix("\(cluster)-") else { return nil }
        let words = name.dropFirst(cluster.count + 1).split(separator: "-")
        guard words.count >= 3, let ordinal = words.last, ordinal.allSatisfy(\.isWholeNumber) else { return nil }
        return (words.dropLast(2).joined(separator: "-"), String(words[words.count - 2]))
    }

    /// Names up to three machines, or summarizes by pool and zone: `200 machines in pool nodes (67 in zone a, 67 in b, 66 in c)`.
    func label(_ machines: [String]) -> String {
        guard machines.count > 3 else { return machines.joined(separator: ", ") }
        return Dictionary(grouping: machines) { pool(of: $0) ?? "" }.sorted { $0.key < $1.key }.map { pool, members in
            let zones = Dictionary(grouping: members) { parts($0)?.zone ?? "" }.sorted { $0.key < $1.key }
            let spread = zones.enumerated().map { index, zone in
                (zones.count == 1 ? "" : "\(zone.value.count) in ") + (index == 0 ? "zone " : "") + zone.key
            }
            return "\(counted(members.count, "machine")) in pool \(pool) (\(spread.joined(separator: ", ")))"
        }.joined(separator: ", ")
    }

    /// Lists every given machine of a pool: up to a dozen by name, more as ranges of ordinals.
    func list(_ machines: [String]) -> String {
        guard machines.count > 12 else { return machines.joined(separator: ", ") }
        var ranges: [ClosedRange<Int>] = []
        for number in machines.compactMap({ $0.split(separator: "-").last.flatMap { Int($0) } }).sorted() {
            if let last = ranges.last, last.upperBound + 1 == number {
                ranges[ranges.count - 1] = last.lowerBound...number
            } else {
                ranges.append(number...number)
            }
        }
        return "numbers " + ranges.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }.joined(separator: ", ")
    }

    /// Replaces long lists of machines in the text with their `label`.
    func shortened(_ text: String) -> String {
        // A cluster's name holds letters, digits and '-' only.
        let name = "\(cluster)-[a-z0-9-]+-[0-9]+"
        guard let list = try? Regex("\(name)(?:, \(name)){3,}") else { return text }
        return text.replacing(list) { match in label(text[match.range].components(separatedBy: ", ")) }
    }
}
