import Addons
import ClusterModel

/// Installs, updates and removes add-ons.
extension Converge {
    /// Add-ons come last of all that makes a cluster: pods need nodes.
    var readyForAddons: [String] {
        // Add-ons don't wait for a machine that may never work again.
        let silent = Set(all.filter { $0.isBroken || isSilent($0) }.map(\.design.name))
        let nodes = builder.steps.filter { $0.action.name == .admitNode && !silent.contains($0.address.name) }.map(\.id)
        return apiReady + [manifests].compactMap { $0 } + nodes
    }

    /// Installs those that are not there as they should be, and returns the steps.
    @discardableResult
    mutating func planAddons(_ addons: [AddonDesign], after: [String]) -> [String] {
        let there = input.observation.cluster.addons ?? [:]
        let lost = input.observation.cluster.lostObjects ?? [:]
        let waiting = addons.filter { there[$0.name] != $0.digest || lost[$0.name] != nil }
        var steps: [String: String] = [:]
        for addon in Self.inOrder(waiting, behind: { addon in waiting.filter { addon.needs.contains($0.name) } }) {
            let old = lost[addon.name].map { "without \($0.joined(separator: ", "))" }
            steps[addon.name] = builder.add(
                Address(.addon, addon.name), .cluster(.applyAddon(digest: addon.digest, version: addon.version)),
                after: after + addon.needs.sorted().compactMap { steps[$0] },
                reason: Reason(
                    "add-on", old: old ?? there[addon.name].map { $0.isEmpty ? "not finished" : short($0) }, new: short(addon.digest)))
        }
        return steps.values.sorted()
    }

    /// What the spec no longer wants is removed; what only a newer Slipway knows stays as it is.
    mutating func planAddonRemovals(after: [String]) {
        let there = input.observation.cluster.addons ?? [:]
        // The cluster's own manifests are always there: where they were not seen, add-ons may be there unseen, too.
        let isUnread = input.state.etcd.isInitialised && input.observation.cluster.manifestsDigest == nil
        let known = isUnread ? Addon.all(on: input.desired.spec.cloud.provider, with: version).map(\.name) : there.keys.sorted()
        let why = isUnread ? "if it is installed: not in the spec" : "not in the spec"
        planRemovals(of: known.filter(input.desired.spec.refuses), why: why, after: after)
    }

    /// Whoever needs another one goes before it: a controller that is gone tidies up after nobody.
    private mutating func planRemovals(of names: [String], why: String, after: [String]) {
        let needs = input.observation.cluster.addonNeeds ?? [:]
        func users(of name: String) -> [String] { names.filter { needs[$0]?.contains(name) == true } }
        var steps: [String: String] = [:]
        for name in Self.inOrder(names, behind: users) {
            steps[name] = builder.add(
                Address(.addon, name), .cluster(.removeAddon), after: after + users(of: name).compactMap { steps[$0] },
                reason: Reason("add-on", old: why))
        }
    }

    /// Each behind those that it waits for. Where each of several waits for another the first one goes first.
    private static func inOrder<Item: Equatable>(_ items: [Item], behind others: (Item) -> [Item]) -> [Item] {
        var (waiting, order) = (items, [Item]())
        while !waiting.isEmpty {
            let next = waiting.firstIndex { item in !others(item).contains { waiting.contains($0) } } ?? 0
            order.append(waiting.remove(at: next))
        }
        return order
    }
}
