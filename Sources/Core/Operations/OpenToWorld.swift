public import ClusterModel
import SpecFormat

/// A cluster that everybody can reach is asked for twice: by its spec, and by a flag.
public enum OpenToWorld {
    /// - Parameter stored: the spec that the cluster has. A field that is open already was allowed to be.
    /// - Throws: `.invalidSpec` for a spec that lets everybody in and was not allowed to.
    public static func check(_ cluster: Cluster, stored: Cluster? = nil, allowed: Bool) throws {
        let before = stored?.fieldsOpenToWorld ?? []
        guard !allowed, let field = cluster.fieldsOpenToWorld.first(where: { !before.contains($0) }) else { return }
        throw SlipwayError(
            .invalidSpec, at: Address(.cluster, cluster.name), doing: "checking the spec", cause: "\(field) lets everybody in (0.0.0.0/0)",
            hint: "name the ranges you come from, or add --open-to-world")
    }
}
