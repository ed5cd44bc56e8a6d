import Addons
import ClusterModel

/// Installs, updates and removes add-ons.
struct AddonStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let nodes: NodeSteps

    /// Leaves the add-ons of an upgrade to `planUpgrade`.
    func plan(removes: Bool) {
        if upgradedAddons == nil { planAddons(fleet.input.content.addons, after: nodes.readyForAddons) }
        if removes { planAddonRemovals(after: nodes.readyForAddons) }
    }

    /// Returns the steps that upgrade add-ons, after the control plane and before the workers.
    func planUpgrade(after controlPlane: ControlPlaneRollSteps) -> [String] {
        guard let upgradedAddons else { return [] }
        let successors = Set(fleet.poolChanges.flatMap(\.swaps).map { Step.id(Address(.node, $0.new.name), .admitNode) })
        return planAddons(upgradedAddons, after: controlPlane.settled + nodes.readyForAddons.filter { !successors.contains($0) })
    }

    /// The add-ons of the new release, or nil unless the plan finishes the control plane's upgrade. An earlier run may have stopped after
    /// the control plane but before the add-ons.
    private var upgradedAddons: [DesiredAddon]? {
        guard fleet.control.isUpgraded else { return nil }
        let workers = fleet.poolChanges.flatMap { $0.swaps.map(\.old) + $0.changes.map(\.machine) }
        return fleet.input.content.nextAddons ?? (workers.contains { $0.entry.version != nil } ? fleet.input.content.addons : nil)
    }

    /// The machines that were down when an add-on's images were copied, and that are back or about to be started, by add-on.
    private var returnedWithoutImages: [String: [String]] {
        (fleet.input.observation.cluster.machinesWithoutImages ?? [:]).compactMapValues { names -> [String]? in
            let returned = names.filter { name in fleet.situations[name].map { $0.needsStart || !$0.lacksFacts } ?? false }
            return returned.isEmpty ? nil : returned
        }
    }

    /// Adds steps for add-ons that are missing, outdated, incomplete or to be reset, and returns their IDs.
    @discardableResult
    private func planAddons(_ addons: [DesiredAddon], after: [String]) -> [String] {
        let there = fleet.input.observation.cluster.addons ?? [:]
        let lost = fleet.input.observation.cluster.lostObjects ?? [:]
        let resets = fleet.input.drain.resetsAddons ?? []
        let edited = (fleet.input.observation.cluster.editedObjects ?? [:]).filter { resets.contains($0.key) }
        let tokens = fleet.input.observation.cluster.outdatedTokens ?? []
        let returned = returnedWithoutImages
        let due = addons.filter {
            there[$0.name] != $0.digest || lost[$0.name] != nil || edited[$0.name] != nil || tokens.contains($0.name)
                || returned[$0.name] != nil
        }
        // Built-in add-ons wait for a pod network that is among the manifests, so they must not use up the parallelism before it starts.
        func waitsForNetwork(_ addon: DesiredAddon) -> Bool { !fleet.spec.network.connectsPods && fleet.spec.lists(addon: addon.name) }
        let waiting = due.filter { !waitsForNetwork($0) } + due.filter(waitsForNetwork)
        var steps: [String: String] = [:]
        for addon in Self.inOrder(waiting, behind: { addon in waiting.filter { addon.needs.contains($0.name) } }) {
            let old =
                lost[addon.name].map { "without \($0.joined(separator: ", "))" }
                ?? edited[addon.name].map { "edited " + $0.map { "\($0.title): \($0.summary)" }.joined(separator: "; ") }
            let token: String? = tokens.contains(addon.name) ? "with another cloud token" : nil
            let machines: [String]? = there[addon.name] == addon.digest ? returned[addon.name] : nil
            let images: String? = machines.map { "without its images on \($0.joined(separator: ", "))" }
            let incomplete: String? = old ?? token ?? images
            // The network may be among the loaded images, whose upload can outlast the wait for it.
            let needs = waitsForNetwork(addon) ? addon.needs.union([Addon.imagesName]) : addon.needs
            steps[addon.name] = builder.add(
                Address(.addon, addon.name),
                .cluster(.applyAddon(digest: addon.digest, version: addon.version, resets: resets.contains(addon.name) ? true : nil)),
                after: after + needs.sorted().compactMap { steps[$0] },
                reason: Reason(
                    "add-on", old: incomplete ?? there[addon.name].map { $0.isEmpty ? "not finished" : $0.abbreviated },
                    new: addon.digest.abbreviated))
        }
        return steps.values.sorted()
    }

    /// Removes add-ons that the spec no longer wants. Add-ons that only a newer Slipway knows are left alone.
    private func planAddonRemovals(after: [String]) {
        let there = fleet.input.observation.cluster.addons ?? [:]
        // The cluster's own manifests always exist. If they weren't observed, installed add-ons may have been missed too.
        let isUnread = fleet.input.state.etcd.isInitialised && fleet.input.observation.cluster.manifestsDigest == nil
        let known =
            isUnread
            ? Addon.all(on: fleet.spec.cloud.provider, with: fleet.version).map(\.name).filter(Addon.isDefault) : there.keys.sorted()
        let why = isUnread ? "if it is installed: not in the spec" : "not in the spec"
        planRemovals(of: known.filter(fleet.spec.refuses), why: why, after: after)
    }

    /// Removes dependents before their dependencies, because a deleted controller can't clean up after them.
    private func planRemovals(of names: [String], why: String, after: [String]) {
        let needs = fleet.input.observation.cluster.addonNeeds ?? [:]
        func users(of name: String) -> [String] { names.filter { needs[$0]?.contains(name) == true } }
        var steps: [String: String] = [:]
        for name in Self.inOrder(names, behind: users) {
            steps[name] = builder.add(
                Address(.addon, name), .cluster(.removeAddon), after: after + users(of: name).compactMap { steps[$0] },
                reason: Reason("add-on", old: why))
        }
    }

    /// Sorts items so that each follows its dependencies. A cycle is broken at the first remaining item.
    private static func inOrder<Item: Equatable>(_ items: [Item], behind others: (Item) -> [Item]) -> [Item] {
        var waiting = items
        var order = [Item]()
        while !waiting.isEmpty {
            let next = waiting.firstIndex { item in !others(item).contains { waiting.contains($0) } } ?? 0
            order.append(waiting.remove(at: next))
        }
        return order
    }
}
