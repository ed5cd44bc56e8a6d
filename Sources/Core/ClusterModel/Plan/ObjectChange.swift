/// A planned change to one Kubernetes object of a chart or stored manifest. It names fields but omits their values, which may be secret.
public struct ObjectChange: Codable, Sendable, Equatable {
    public enum Kind: String, Codable, Sendable {
        case create, change, hook
        /// The object is applied, and what the cluster has now is unknown.
        case apply
    }

    /// The kind and name, for example `Deployment shop/web`.
    public var title: String
    public var change: Kind
    /// The fields that change, or when a hook runs.
    public var detail: String?

    public init(_ title: String, _ change: Kind, detail: String? = nil) {
        self.title = title
        self.change = change
        self.detail = detail
    }
}
