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
    /// True if data in the live object is replaced or removed.
    public var losesData: Bool?

    public init(_ title: String, _ change: Kind, detail: String? = nil) {
        self.title = title
        self.change = change
        self.detail = detail
    }
}

/// A loss of data in a Kubernetes object that needs the user's consent.
public struct DataLoss: Codable, Sendable, Equatable {
    public var title: String
    /// What happens, as a clause that follows the title.
    public var explanation: String
    public var consent: Plan.Consent
    /// Whether the flag or the spec's `allowDataLoss` allows it.
    public var isAllowed: Bool

    public init(_ title: String, _ explanation: String, consent: Plan.Consent, isAllowed: Bool) {
        self.title = title
        self.explanation = explanation
        self.consent = consent
        self.isAllowed = isAllowed
    }
}
