import ClusterModel

extension PlanText {
    /// The lines that list the limits of a saved plan.
    var limits: [String] {
        guard let limits = plan.limits else { return [] }
        let overwritten = Set(plan.steps.flatMap { $0.losses ?? [] }.filter { $0.consent == .overwriteManifestData }.map(\.title))
        let parts: [(verb: String, names: [String], deletes: Bool)] = [
            ("drain and stop", limits.drains, false), ("drain and delete", limits.deletes, true),
            ("delete with its data", limits.deletesObjects.filter { !overwritten.contains($0) }, true),
            ("overwrite data in", limits.deletesObjects.filter(overwritten.contains), true),
        ]
        let lines = parts.filter { !$0.names.isEmpty }.map {
            entry($0.deletes ? .remove : .change, isIrreversible: $0.deletes, "\($0.verb): \($0.names.joined(separator: ", "))")
        }
        let heading = lines.isEmpty ? "Limits: no existing machine may be drained or deleted." : "Limits: at most, this plan may"
        return ["", page.styled(heading, .bold)] + lines
    }
}
