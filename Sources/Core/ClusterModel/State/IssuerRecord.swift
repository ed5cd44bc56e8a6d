/// The stored record of a cluster's token issuers.
public struct IssuerRecord: Codable, Sendable, Equatable {
    /// The issuers that every API server accepts, the signing one first. None is ever removed, so no token becomes invalid early. That is
    /// safe, because an issuer is only a name, and the key decides which tokens are valid.
    public var accepted: [String] = [TokenIssuer.inCluster]
    /// Issuers that may have an identity provider in IAM. Each is recorded before its provider is created.
    public var providers: [String] = []
    /// Bucket folders that may contain documents. Each is recorded before anything is written to it.
    public var stores: [String] = []

    public init() {}

    /// Returns a copy with `url` as the signing issuer.
    public func signing(as url: String) -> IssuerRecord {
        var record = self
        record.accepted = [url] + accepted.filter { $0 != url }
        return record
    }

    /// Returns a copy that includes the locations where `issuer` is published.
    public func publishing(_ issuer: TokenIssuer) -> IssuerRecord {
        var record = self
        if !providers.contains(issuer.url) { record.providers.append(issuer.url) }
        if let store = issuer.store?.url, !stores.contains(store) { record.stores.append(store) }
        return record
    }
}

extension ClusterState {
    /// The stored `issuers`, or the default if the cluster never had a custom issuer.
    public var issuerRecord: IssuerRecord { issuers ?? IssuerRecord() }

    /// Switches the issuer immediately if the cluster has no resources yet, and therefore no tokens to keep valid.
    mutating func setInitialIssuer(as spec: ClusterSpec) {
        guard etcd == EtcdMark.none, network == nil, machines.isEmpty, let next = nextIssuer(for: spec) else { return }
        var record = issuerRecord
        record.accepted = IssuerRecord().signing(as: next).accepted
        issuers = record
    }

    /// Returns the issuer in `spec` if API servers don't sign as it yet.
    public func nextIssuer(for spec: ClusterSpec) -> String? {
        let wanted = TokenIssuer(spec, uid: uid)?.url ?? TokenIssuer.inCluster
        return issuerRecord.accepted.first == wanted ? nil : wanted
    }

    /// Returns the issuers to configure on API servers now, the signing one first. A new issuer stays last until all servers accept it,
    /// because a server without it would reject the other servers' tokens.
    public func apiIssuers(for spec: ClusterSpec) -> [String] {
        let accepted = issuerRecord.accepted
        guard let next = nextIssuer(for: spec), !accepted.contains(next) else { return accepted }
        return accepted + [next]
    }
}
