public import ClusterModel

/// A request to rebuild lost state or secrets before an operation starts.
public struct RecoveryRequest: Sendable {
    /// The private key of one of `access.sshPublicKeys`, for when the cluster's own is lost with its secrets.
    public var sshKey: Secret?
    /// The locations to search for the cluster.
    public var places: [CloudLocation]
    /// Whether stopped control plane nodes may be started to read their recovery bundles.
    public var mayStart: Bool
    /// The cluster to recover, even if it was created from a store at another location.
    public var uid: String?

    public init(sshKey: Secret? = nil, places: [CloudLocation] = [CloudLocation(.local)], mayStart: Bool = false) {
        self.sshKey = sshKey
        self.places = places
        self.mayStart = mayStart
    }
}
