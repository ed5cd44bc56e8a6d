import ClusterModel

/// The flags of each program, kubelet's configuration fields and the admission plugins, by Kubernetes release.
enum KnownSettings {
    private static let parsed = lists.mapValues { NamesByRelease($0) }

    /// Returns the names in a list. Kubelet's fields are written as `a.b`, or `a[].b` inside a list.
    /// - Parameters:
    ///   - list: a program's name, `kubelet` for its fields, `admission`, or `apis` for the alpha and beta APIs.
    ///   - minor: the release. For nil or a release without a list, the names of all releases are returned.
    static func names(in list: String, minor: Int?) -> [String] {
        parsed[list]?.names(minor: minor.flatMap { minors.contains($0) ? $0 : nil }) ?? []
    }

    /// Returns the flags of the cluster-autoscaler that goes with a Kubernetes release, or those of all releases for nil.
    static func autoscalerFlags(for release: KubernetesVersion?) -> [String] {
        names(in: "cluster-autoscaler", minor: release.flatMap { KubernetesVersion(ReleaseTable.autoscaler(for: $0)) }?.minor)
    }
}
