public import ClusterModel
import SpecFormat

/// Requires a flag, in addition to the spec, before a cluster is opened to the whole internet.
public enum OpenToWorld {
    /// - Parameter stored: the cluster's current spec. Fields that are already open in it need no flag.
    /// - Throws: `.invalidSpec` if the spec opens a field to the internet and `allowed` is false.
    public static func check(_ cluster: Cluster, stored: Cluster? = nil, allowed: Bool) throws {
        let before = stored?.fieldsOpenToWorld ?? []
        guard !allowed, let field = cluster.fieldsOpenToWorld.first(where: { !before.contains($0) }) else { return }
        throw SlipwayError(
            .invalidSpec, at: Address(.cluster, cluster.name), doing: "checking the spec",
            cause: "\(field) is open to the internet (0.0.0.0/0)",
            hint: "list the address ranges you connect from, or add --open-to-world")
    }
}
