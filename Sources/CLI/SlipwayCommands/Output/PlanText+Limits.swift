import ClusterModel

extension PlanText {
    /// The lines that list the limits of a saved plan.
    var limits: [String] {
        guard showsLimits, let limits = plan.limits else { return [] }
        let overwritten = Set(plan.steps.flatMap { $0.losses ?? [] }.filter { $0.consent == .overwriteManifestData }.map(\.title))
        let created = (limits.creates ?? [:]).sorted { $0.key < $1.key }.map { "\(counted($0.value, "machine")) in pool \($0.key)" }
        let chosen = (limits.choices ?? []).map { "\($0.count) of \($0.among.joined(separator: ", "))" }
        let parts: [(verb: String, names: [String], deletes: Bool)] = [
            ("drain and stop", limits.drains, false), ("drain and delete", limits.deletes + chosen, true),
            ("delete with its data", limits.deletesObjects.filter { !overwritten.contains($0) }, true),
            ("overwrite data in", limits.deletesObjects.filter(overwritten.contains), true),
        ]
        var lines = parts.filter { !$0.names.isEmpty }.map {
            entry($0.deletes ? .remove : .change, isIrreversible: $0.deletes, "\($0.verb): \($0.names.joined(separator: ", "))")
        }
        if !created.isEmpty { lines.insert(entry(.make, "create: \(created.joined(separator: ", "))"), at: 0) }
        let heading = lines.isEmpty ? "Limits: no machine may be created, drained or deleted." : "Limits: at most, this plan may"
        return ["", page.styled(heading, .bold)] + lines
    }
}
