public import ClusterModel

extension Planner {
    public static func warning(onKeeping titles: [String], of addon: String) -> Advice {
        "\(addon): these stay in the cluster, because they may hold data and allowDataLoss doesn't list them, "
            + "unless you pass --delete-custom-objects: \(titles.joined(separator: ", "))"
    }

    /// Deletes the objects that an earlier change kept, once the user allows it. Until then, warns about the custom resources, which may
    /// still have an effect.
    static func deletingKeptObjects(after plan: Plan, _ input: PlanningInput) -> Plan {
        guard input.helmTurn != .never, [.update, .roll].contains(plan.intent), !plan.isDeferred else { return plan }
        // The other steps of an add-on do the same.
        let handled = plan.targets(of: .applyAddon).union(plan.targets(of: .removeAddon))
        let objectsByAddon = input.observation.cluster.keptObjects ?? [:]

        var plan = plan
        for (name, objects) in objectsByAddon.sorted(by: { $0.key < $1.key }) where !handled.contains(name) {
            let kept = objects.filter { object in
                let consent: Plan.Consent = object.isCustom ? .deleteCustomObjects : .deleteManifestData
                return !input.consents.allows(consent, for: object.title, in: input.desired.spec)
            }
            if kept.count < objects.count {
                plan = plan.ending(with: .cluster(.deleteKeptObjects), at: Address(.addon, name), reason: Reason("objects", old: "kept"))
            } else if kept.contains(where: \.isCustom) {
                plan.warnings.append(warning(onKeeping: kept.filter(\.isCustom).map(\.title), of: name))
            }
        }
        return plan
    }
}
