public import ClusterModel

extension SpecEdit {
    /// Returns the arguments of `slipway set` that turn one spec into the other, or nil if its differences can't be written that way.
    public static func assignments(from old: Cluster, to new: Cluster) -> [String]? {
        let assignments = SpecDiff.differences(old: old, new: new).map { "\($0.field)=\($0.new ?? "")" }
        // A difference may only summarize its value, so try the assignments.
        guard let text = try? apply(assignments, to: old), let changed = try? SpecDecoder.decode(text, file: "").get().cluster,
            SpecDiff.differences(old: changed, new: new).isEmpty
        else { return nil }
        return assignments
    }
}
