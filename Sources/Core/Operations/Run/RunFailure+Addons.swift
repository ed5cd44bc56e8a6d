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
        guard spec.network.connectsPods || spec.lists(addon: AddonSpec.dns) && !lacksDNS else { return self }
        let addons = missing.filter { $0 != AddonSpec.dns && spec.lists(addon: $0) }
        let manifests = (spec.manifests ?? []).map(\.name).filter(missing.contains)
        let names = addons + manifests
        let commands: [Advice] = Self.edits(dropping: addons, manifests, from: spec).enumerated().map { index, edit in
            let lead = index == 0 ? "edit your spec file if you have one, or run: " : nil
            return "\(slipway: "set cluster \(cluster.name) \(words: edit)", after: lead)"
        }
        let advice: Advice =
            (lacksDNS ? "" : "the rest of the cluster is ready to use; ")
            + "to continue without \(names.joined(separator: " and ")), "
            + (commands + ["\(slipway: "update cluster \(cluster.name) --yes")"]).joined(separator: "; then: ")
        var failure = self
        for (index, error) in report.errors.enumerated() where names.contains(error.address?.name ?? "") {
            failure.report.errors[index].hint = [error.hint, advice].compactMap(\.self).joined(separator: "; ")
        }
        return failure
    }

    /// Returns the assignments of each `slipway set` command that it takes to drop these add-ons and manifests.
    private static func edits(dropping addons: [String], _ manifests: [String], from spec: ClusterSpec) -> [[String]] {
        let others = manifests.map { "manifests.\($0)=" }
        var rest = spec
        rest.addons?.removeAll { addons.contains($0.name) }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard rest.hasDefaultAddons, addons.contains(where: { !AddonSpec.optionalNames.contains($0) }),
            let list = try? encoder.encode(rest.addons)
        else { return [addons.map { "addons.\($0)=" } + others] }
        // A list of only optional add-ons keeps the stored default ones, so those are cleared first.
        return [["addons=[]"] + others, ["addons=\(String(decoding: list, as: UTF8.self))"]]
    }
}
