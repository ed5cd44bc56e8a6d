import ClusterModel
import TerminalLayout

/// Formats a full plan for the user: what is created, what runs where, why, and what can't be undone.
struct PlanText {
    let plan: Plan
    let page: Page
    /// The title of an update that serves another purpose.
    var updateAction: String?
    /// Whether the limits are listed. They matter to the reviewer of a saved plan, and otherwise only repeat the steps.
    var showsLimits = true

    var text: String {
        guard !plan.isEmpty else { return nothing }
        var lines = [page.styled(title, .bold), ""]
        for section in PlanSection.allCases {
            let steps = plan.steps.filter { PlanSection(of: $0) == section }
            guard !steps.isEmpty else { continue }
            lines.append("\(section.title):")
            lines += section == .software ? software(steps) : steps.flatMap { [line($0)] + objects($0).map(line(for:)) }
            lines.append("")
        }
        if !unknowns.isEmpty { lines += unknowns + [""] }
        lines += losses()
        lines += resize(isBrief: false)
        lines += notes((plan.notes ?? []).map(\.text))
        lines += warnings(otherWarnings)
        lines.append(summary)
        lines += lossSummary + limits
        return lines.joined(separator: "\n") + "\n"
    }

    /// The lines for the work that can't be planned yet.
    var unknowns: [String] {
        var texts = (plan.forecast?.unknown ?? []).map { "not known yet: \($0)" }
        if plan.addonsAreUnknown == true { texts.append("add-ons and manifests are compared with the spec once the API is back") }
        return texts.map { "  ?  " + wrap($0, width: page.textWidth, indent: 7, start: 5) }
    }

    func notes(_ texts: [String]) -> [String] { texts.map { "note: " + wrap($0, width: page.textWidth, indent: 6, start: 6) } }

    func warnings(_ texts: [String]) -> [String] {
        texts.map {
            page.styled("warning: ", .yellow) + wrap($0, width: page.textWidth, indent: 9, start: 9)
        }
    }

    var title: String { wrap(action + (plan.location.map { " on \($0)" } ?? ""), width: page.textWidth) }

    private var action: String {
        switch plan.intent {
        case .create: "Plan to create cluster \(plan.cluster.name)"
        case .update: updateAction ?? "Plan to update cluster \(plan.cluster.name)"
        case .repair: "Plan to repair cluster \(plan.cluster.name)"
        case .roll: "Plan for a rolling update of cluster \(plan.cluster.name)"
        case .restore: "Plan to restore cluster \(plan.cluster.name)"
        case .delete: "Plan to delete cluster \(plan.cluster.name)"
        case .stop: "Plan to stop cluster \(plan.cluster.name)"
        case .patch: "Plan to patch cluster \(plan.cluster.name)"
        case .start: "Plan to start cluster \(plan.cluster.name)"
        }
    }

    private var nothing: String {
        guard plan.warnings.isEmpty else {
            let head = "no changes to cluster \(plan.cluster.name)" + (plan.needsRoll == true ? " apart from a pending rolling update" : "")
            return ([head] + warnings(plan.warnings.map(\.text))).joined(separator: "\n") + "\n"
        }
        return switch plan.intent {
        case .stop: "no changes: no machine of cluster \(plan.cluster.name) is running\n"
        case .start: "no changes: cluster \(plan.cluster.name) is running\n"
        case .patch: "no changes: no updates are pending in cluster \(plan.cluster.name)\n"
        default: "no changes: cluster \(plan.cluster.name) matches its spec\n"
        }
    }

    private var summary: String {
        let steps = plan.steps.map { PlanEntry(verb: PlanVerb(of: $0), isIrreversible: $0.isIrreversible, text: "") }
        return wrap("\(counted(steps.count, "step")): \(PlanEntry.totals(of: steps))", width: page.textWidth)
    }

    // MARK: Lines

    private func line(_ step: Step) -> String {
        let text = StepText.text(step, in: plan) + (StepText.note(step) ?? "")
        return entry(PlanVerb(of: step), isIrreversible: step.action.isIrreversible, text)
    }

    /// Lists what a step does with Kubernetes objects. Changed ones get a line each, with their fields.
    func objects(_ step: Step) -> [PlanEntry] {
        let all = step.objects ?? []
        func list(_ verb: PlanVerb, _ heading: String, _ objects: [ObjectChange]) -> [PlanEntry] {
            let text = heading + objects.map(\.title).joined(separator: ", ")
            return objects.isEmpty ? [] : [PlanEntry(verb: verb, text: text, count: objects.count)]
        }
        var lines = list(.make, "", all.filter { $0.change == .create })
        lines += list(.change, "created or changed as needed: ", all.filter { $0.change == .apply })
        for object in all where object.change == .change {
            let text = object.title + (object.detail.map { ": \($0)" } ?? "")
            lines.append(PlanEntry(verb: .change, isIrreversible: object.losesData == true, text: text))
        }
        var hooks = all.filter { $0.change == .hook }
        while let time = hooks.first.map({ $0.detail ?? "" }) {
            lines += list(.change, "hooks \(time): ", hooks.filter { $0.detail ?? "" == time })
            hooks.removeAll { $0.detail ?? "" == time }
        }
        return lines + deletions(step)
    }

    /// Lists the Kubernetes objects that a step deletes, with a separate entry for those that hold user data.
    private func deletions(_ step: Step) -> [PlanEntry] {
        let objects = step.deletes ?? []
        return [true, false].compactMap { holdsData -> PlanEntry? in
            let titles = objects.filter { ($0.holdsData == true) == holdsData }.map(\.title)
            guard !titles.isEmpty else { return nil }
            let text = (holdsData ? "with its data: " : "") + titles.joined(separator: ", ")
            return PlanEntry(verb: .remove, isIrreversible: holdsData, text: text, count: titles.count)
        }
    }

    func line(for item: PlanEntry) -> String { entry(item.verb, isIrreversible: item.isIrreversible, item.text) }

    func entry(_ verb: PlanVerb, isIrreversible: Bool = false, _ text: String) -> String {
        let mark = isIrreversible ? "!" : " "
        let style: Page.Style = isIrreversible ? .red : verb == .make ? .green : .yellow
        return "  " + page.styled("\(verb.symbol)\(mark)", style) + " " + wrap(text, width: page.textWidth, indent: 7, start: 5)
    }

    /// Returns one entry per machine. Routine login steps are omitted.
    private func software(_ steps: [Step]) -> [String] {
        var order: [String] = []
        var byMachine: [String: [Step]] = [:]
        for step in steps {
            if byMachine[step.address.name] == nil { order.append(step.address.name) }
            byMachine[step.address.name, default: []].append(step)
        }
        return order.map { machine in
            let steps = byMachine[machine] ?? []
            let shown = steps.filter { $0.action.name != .connect || StepText.note($0) != nil || steps.count == 1 }
            let texts = shown.map { StepText.text($0, in: plan) }
            let notes = shown.map(StepText.note)
            // If all steps have the same note, print it once.
            if let note = notes[0], notes.count > 1, notes.allSatisfy({ $0 == note }) {
                return entry(.change, "\(machine): " + texts.joined(separator: "; ") + note)
            }
            return entry(.change, "\(machine): " + zip(texts, notes).map { $0 + ($1 ?? "") }.joined(separator: "; "))
        }
    }
}

/// The category that a step counts toward in the plan's summary.
enum PlanVerb: String, CaseIterable {
    case make = "create"
    case change, remove

    init(of step: Step) {
        switch step.action.name {
        // The step also repairs and updates an existing network, and its reason then says what it found.
        case .ensureNetwork: self = step.reason.old == nil ? .make : .change
        case .createMachine, .setRoute, .ensureSecrets, .formEtcd, .joinEtcd: self = .make
        case .applyAddon, .applyRelease: self = step.reason.old == nil ? .make : .change
        case .deleteMachine, .deleteRoute, .deleteNetwork, .deleteVolume, .deleteNode, .leaveEtcd, .removeAddon, .forgetCluster,
            .withdrawIssuers, .deleteKeptObjects, .uninstallRelease:
            self = .remove
        // Kubelet creates the node. Admission only patches it, and also follows every restart.
        case .admitNode: self = .change
        case .startMachine, .connect, .stageBinaries, .installBinaries, .installContent, .storeRecoveryBundle, .startEtcd, .startServices,
            .stopServices, .upgradePackages, .rebootMachine,
            .waitForAPI, .applyManifests,
            .markEtcd, .markDeleting, .stopMachine, .resizeMachine, .handOverEtcd, .restoreEtcd, .taintNode, .cordonNode, .drainNode,
            .uncordonNode, .replacePolicies, .publishIssuer, .useIssuer, .spreadDNS, .disownRelease,
            .validateNode:
            self = .change
        }
    }

    var symbol: String {
        switch self {
        case .make: "+"
        case .change: "~"
        case .remove: "-"
        }
    }
}

/// The sections of a preview, in display order.
enum PlanSection: CaseIterable {
    case access, network, machines, software, controlPlane, nodes, addons, helm, state

    init(of step: Step) {
        switch step.action {
        case .record(.ensureSecrets): self = .access
        case .record(.markEtcd): self = .controlPlane
        case .record: self = .state
        case .cloud(.ensureNetwork), .cloud(.replacePolicies), .cloud(.setRoute), .cloud(.deleteRoute), .cloud(.deleteNetwork):
            self = .network
        case .cloud: self = .machines
        case .machine(.startServices(let services)), .machine(.stopServices(let services)):
            self = services.allSatisfy(NodeService.node.contains) ? .nodes : .controlPlane
        case .machine(.startEtcd): self = .controlPlane
        case .machine: self = .software
        case .etcd, .cluster(.waitForAPI), .cluster(.applyManifests): self = .controlPlane
        case .cluster(.applyAddon), .cluster(.removeAddon), .cluster(.deleteKeptObjects), .cluster(.spreadDNS): self = .addons
        case .cluster(.applyRelease), .cluster(.uninstallRelease), .cluster(.disownRelease): self = .helm
        case .cluster: self = .nodes
        }
    }

    var title: String {
        switch self {
        case .access: "Keys and certificates"
        case .network: "Network"
        case .machines: "Machines"
        case .software: "Software on the machines"
        case .controlPlane: "Control plane"
        case .nodes: "Nodes"
        case .addons: "Add-ons"
        case .helm: "Helm releases"
        case .state: "State"
        }
    }
}
