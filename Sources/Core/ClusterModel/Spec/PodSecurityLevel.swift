/// The Pod Security Standard that the API enforces in namespaces without a level of their own.
public enum PodSecurityLevel: String, Codable, Sendable, CaseIterable {
    case baseline, restricted

    /// The namespaces whose add-ons need access to their nodes. The API servers exempt them, because a label could be missing when an
    /// add-on's pod has to start.
    public static let exemptNamespaces = ["kube-system", "local-path-storage"]
}
