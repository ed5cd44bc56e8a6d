import Addons
import ClusterModel

/// Installs, updates and removes add-ons.
struct AddonStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let nodes: NodeSteps

    /// Leaves the add-ons of an upgrade to `planUpgrade`.
    func plan(removes: Bool) {
        if upgradedAddons == nil {
            planAddons(fleet.input.content.addons, after: nodes.readyForAddons)
        }
        if removes {
            planAddonRemovals(after: nodes.readyForAddons)
        }
    }

    /// Returns the steps that upgrade add-ons, after the control plane and before the workers.
    func planUpgrade(after controlPlane: ControlPlaneRollSteps) -> [String] {
        guard let upgradedAddons else { return [] }
        let swaps = fleet.poolChanges.flatMap(\.swaps)
        let successorAdmissions = Set(swaps.map { Step.id(Address(.node, $0.new.name), .admitNode) })
        let ready = nodes.readyForAddons.filter { !successorAdmissions.contains($0) }
        return planAddons(upgradedAddons, after: controlPlane.settled + ready)
    }

    /// The add-ons of the new release, or nil unless the plan finishes the control plane's upgrade. An earlier run may have stopped after
    /// the control plane but before the add-ons.
    private var upgradedAddons: [DesiredAddon]? {
        guard fleet.control.isUpgraded else { return nil }
        if let nextAddons = fleet.input.content.nextAddons {
            return nextAddons
        }

        let workers = fleet.poolChanges.flatMap { $0.swaps.map(\.old) + $0.changes.map(\.machine) }
        let upgradesWorkers = workers.contains { $0.entry.version != nil }
        return upgradesWorkers ? fleet.input.content.addons : nil
    }

    /// Returns the machines that were down when the add-on's images were copied, and that are back or about to be started.
    private func machinesReturnedWithoutImages(of addon: DesiredAddon) -> [String] {
        let names = fleet.input.observation.cluster.machinesWithoutImages?[addon.name] ?? []
        return names.filter { name in
            guard let machine = fleet.situations[name] else { return false }
            return machine.needsStart || !machine.lacksFacts
        }
    }

    /// Adds steps for add-ons that are missing, outdated, incomplete or to be reset, and returns their IDs.
    @discardableResult
    private func planAddons(_ addons: [DesiredAddon], after: [String]) -> [String] {
        let due = addons.filter { installedDigest(of: $0) != $0.digest || defect(of: $0) != nil }
        // Built-in add-ons wait for a pod network that is among the manifests, so they must not use up the parallelism before it starts.
        let queue = due.filter { !waitsForNetwork($0) } + due.filter(waitsForNetwork)
        func dependencies(of addon: DesiredAddon) -> [DesiredAddon] { queue.filter { addon.needs.contains($0.name) } }

        var steps: [String: String] = [:]
        for addon in Self.inOrder(queue, behind: dependencies) {
            // The network may be among the loaded images, whose upload can outlast the wait for it.
            let needs = waitsForNetwork(addon) ? addon.needs.union([Addon.imagesName]) : addon.needs
            let neededSteps = needs.sorted().compactMap { steps[$0] }
            steps[addon.name] = builder.add(
                Address(.addon, addon.name),
                .cluster(.applyAddon(digest: addon.digest, version: addon.version, resets: isReset(addon) ? true : nil)),
                after: after + neededSteps, reason: reason(toApply: addon))
        }
        return steps.values.sorted()
    }

    private func installedDigest(of addon: DesiredAddon) -> String? { fleet.input.observation.cluster.addons?[addon.name] }

    private func isReset(_ addon: DesiredAddon) -> Bool { fleet.input.consents.resetsAddons?.contains(addon.name) == true }

    private func waitsForNetwork(_ addon: DesiredAddon) -> Bool { !fleet.spec.network.connectsPods && fleet.spec.lists(addon: addon.name) }

    private func reason(toApply addon: DesiredAddon) -> Reason {
        let installed = installedDigest(of: addon).map { $0.isEmpty ? "not finished" : $0.abbreviated }
        return Reason("add-on", old: defect(of: addon) ?? installed, new: addon.digest.abbreviated)
    }

    /// Describes what is wrong with the installed add-on, apart from its digest. Returns nil if nothing is.
    private func defect(of addon: DesiredAddon) -> String? {
        if let lost = fleet.input.observation.cluster.lostObjects?[addon.name] {
            return "without \(lost.joined(separator: ", "))"
        }
        if isReset(addon), let edited = fleet.input.observation.cluster.editedObjects?[addon.name] {
            let edits = edited.map { "\($0.title): \($0.summary)" }
            return "edited " + edits.joined(separator: "; ")
        }
        if fleet.input.observation.cluster.outdatedTokens?.contains(addon.name) == true {
            return "with another cloud token"
        }

        guard installedDigest(of: addon) == addon.digest else { return nil }
        let machines = machinesReturnedWithoutImages(of: addon)
        return machines.isEmpty ? nil : "without its images on \(machines.joined(separator: ", "))"
    }

    /// Removes add-ons that the spec no longer wants. Add-ons that only a newer Slipway knows are left alone.
    private func planAddonRemovals(after: [String]) {
        // The cluster's own manifests always exist. If they weren't observed, installed add-ons may have been missed too.
        let isUnread = fleet.input.state.etcd.isInitialised && fleet.input.observation.cluster.manifestsDigest == nil
        if isUnread {
            let defaults = Addon.all(on: fleet.spec.cloud.provider, with: fleet.version).map(\.name).filter(Addon.isDefault)
            planRemovals(of: defaults.filter(fleet.spec.refuses), why: "if it is installed: not in the spec", after: after)
        } else {
            let installed = fleet.input.observation.cluster.addons ?? [:]
            planRemovals(of: installed.keys.sorted().filter(fleet.spec.refuses), why: "not in the spec", after: after)
        }
    }

    /// Removes dependents before their dependencies, because a deleted controller can't clean up after them.
    private func planRemovals(of names: [String], why: String, after: [String]) {
        let needs = fleet.input.observation.cluster.addonNeeds ?? [:]
        func users(of name: String) -> [String] { names.filter { needs[$0]?.contains(name) == true } }
        var steps: [String: String] = [:]
        for name in Self.inOrder(names, behind: users) {
            let usersRemoved = users(of: name).compactMap { steps[$0] }
            steps[name] = builder.add(
                Address(.addon, name), .cluster(.removeAddon), after: after + usersRemoved, reason: Reason("add-on", old: why))
        }
    }

    /// Sorts items so that each follows its dependencies. A cycle is broken at the first remaining item.
    private static func inOrder<Item: Equatable>(_ items: [Item], behind dependencies: (Item) -> [Item]) -> [Item] {
        var waiting = items
        func isReady(_ item: Item) -> Bool { !dependencies(item).contains { waiting.contains($0) } }

        var order: [Item] = []
        while !waiting.isEmpty {
            let next = waiting.firstIndex(where: isReady) ?? 0
            order.append(waiting.remove(at: next))
        }
        return order
    }
}
