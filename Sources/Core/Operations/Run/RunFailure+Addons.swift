import ClusterModel
import Engine
import Foundation

extension RunFailure {
    /// Explains how to finish a create without the add-ons that failed. Later failures get no such advice, because by then applications may
    /// depend on the add-on.
    func advisingToSkipAddons(after plan: Plan, of cluster: Cluster) -> RunFailure {
        let isCreate = plan.intent == .create || !plan.targets(of: .formEtcd).isEmpty
        guard isCreate, report.errors.allSatisfy({ $0.address?.kind == .addon }) else { return self }

        let spec = cluster.spec
        // This includes the add-ons that were skipped because they use the kinds of a failed one.
        let missing = plan.steps.filter { $0.action.name == .applyAddon && report.outcomes[$0.id] == nil }.map(\.address.name)
        let failed = Set(report.errors.compactMap(\.address?.name))
        let lacksDNS = failed.contains(AddonSpec.dns) || missing.contains(AddonSpec.dns)
        // Any of the manifests may be the pod network, unless DNS proves that it works.
        let hasPodNetwork = spec.network.connectsPods || (spec.lists(addon: AddonSpec.dns) && !lacksDNS)
        guard hasPodNetwork else { return self }

        let addons = missing.filter { $0 != AddonSpec.dns && spec.lists(addon: $0) }
        let manifests = (spec.manifests ?? []).map(\.name).filter(missing.contains)
        let names = addons + manifests
        let status: Advice = lacksDNS ? "" : "the rest of the cluster is ready to use; "
        let commands = Self.commands(dropping: addons, manifests, from: cluster).joined(separator: "; then: ")
        let advice: Advice = "\(status)to continue without \(names.joined(separator: " and ")), \(commands)"

        var failure = self
        for (index, error) in report.errors.enumerated() where names.contains(error.address?.name ?? "") {
            failure.report.errors[index].appendHint(advice)
        }
        return failure
    }

    /// Returns the commands that drop these add-ons and manifests from the spec, and then apply it.
    private static func commands(dropping addons: [String], _ manifests: [String], from cluster: Cluster) -> [Advice] {
        var commands: [Advice] = []
        for edit in edits(dropping: addons, manifests, from: cluster.spec) {
            let lead = commands.isEmpty ? "edit your spec file if you have one, or run: " : nil
            commands.append("\(slipway: "set cluster \(cluster.name) \(words: edit)", after: lead)")
        }
        commands.append("\(slipway: "update cluster \(cluster.name) --yes")")
        return commands
    }

    /// Returns the assignments of each `slipway set` command that it takes to drop these add-ons and manifests.
    private static func edits(dropping addons: [String], _ manifests: [String], from spec: ClusterSpec) -> [[String]] {
        let manifestEdits = manifests.map { "manifests.\($0)=" }
        let addonEdits = addons.map { "addons.\($0)=" }
        var rest = spec
        rest.addons?.removeAll { addons.contains($0.name) }
        let dropsDefaultAddon = addons.contains { !AddonSpec.optionalNames.contains($0) }

        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard rest.hasDefaultAddons, dropsDefaultAddon, let list = try? encoder.encode(rest.addons) else {
            return [addonEdits + manifestEdits]
        }
        // A list of only optional add-ons keeps the stored default ones, so those are cleared first.
        return [["addons=[]"] + manifestEdits, ["addons=\(String(decoding: list, as: UTF8.self))"]]
    }
}
