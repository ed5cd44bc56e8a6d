/// What the state remembers of the issuers of a cluster's tokens.
public struct IssuerNote: Codable, Sendable, Equatable {
    /// Every API server accepts these, and is to sign as the first. None is ever dropped, so no token ends before its time: an issuer is
    /// only a name, and the key decides what is valid.
    public var accepted: [String] = [TokenIssuer.inCluster]
    /// Issuers that may have an identity provider in IAM. Each is noted before its provider is created.
    public var providers: [String] = []
    /// Folders of buckets that may have documents. Each is noted before anything is written there.
    public var stores: [String] = []

    public init() {}

    /// The same with `url` as the one that signs.
    public func signing(as url: String) -> IssuerNote {
        var note = self
        note.accepted = [url] + accepted.filter { $0 != url }
        return note
    }

    /// The same with the places where `issuer` is published.
    public func publishing(_ issuer: TokenIssuer) -> IssuerNote {
        var note = self
        if !providers.contains(issuer.url) { note.providers.append(issuer.url) }
        if let store = issuer.store?.url, !stores.contains(store) { note.stores.append(store) }
        return note
    }
}

extension ClusterState {
    /// Also for a cluster that never named an issuer.
    public var issuerNote: IssuerNote { issuers ?? IssuerNote() }

    /// While nothing of the cluster exists, it has no tokens to keep valid.
    mutating func signFromTheStart(as spec: ClusterSpec) {
        guard etcd == EtcdMark.none, network == nil, machines.isEmpty, let next = nextIssuer(for: spec) else { return }
        var note = issuerNote
        note.accepted = IssuerNote().signing(as: next).accepted
        issuers = note
    }

    /// The issuer that `spec` asks for, if API servers do not sign as it yet.
    public func nextIssuer(for spec: ClusterSpec) -> String? {
        let wanted = TokenIssuer(spec, uid: uid)?.url ?? TokenIssuer.inCluster
        return issuerNote.accepted.first == wanted ? nil : wanted
    }

    /// Those that API servers are to have now; the first one signs. A new one stays behind until all of them accept it: a server that lacks
    /// it would refuse the others' tokens.
    public func apiIssuers(for spec: ClusterSpec) -> [String] {
        let accepted = issuerNote.accepted
        guard let next = nextIssuer(for: spec), !accepted.contains(next) else { return accepted }
        return accepted + [next]
    }
}
