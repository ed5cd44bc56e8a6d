import ClusterModel

/// What was found out about the issuer of a cluster's tokens.
public struct IssuerFacts: Sendable {
    /// How what is published differs from the spec's issuer with the cluster's keys; nil where it does not.
    public var lack: String?
    /// Whether the key that earlier issuers have published is being given up.
    public var endsOldKey = false

    public init() {}
}

extension Converge {
    /// Adds to a plan that is otherwise whole.
    /// - Parameter switches: whether the plan brings files to every API server, so that another issuer may sign after it.
    /// - Returns: whether one does: the next plan brings that to the API servers.
    mutating func planIssuer(switches: Bool) -> Bool {
        let wanted = TokenIssuer(input.desired.spec, uid: input.state.uid)
        if let wanted { planPublication(of: wanted) }
        guard let next = input.state.nextIssuer(for: input.desired.spec) else {
            if input.content.issuer.endsOldKey { planWithdrawal(keeping: wanted) }
            return false
        }
        guard switches else { return false }
        // After all else: by then the issuer is published, and every API server that is left accepts it.
        let all = builder.steps.map(\.id)
        builder.add(
            Address(.state, "issuer"), .record(.useIssuer(url: next)), after: all,
            reason: Reason("issuer of tokens", old: input.state.issuerNote.accepted.first, new: next))
        warnings.append("API servers sign as the new issuer once all of them accept it: update then restarts them, one at a time")
        return true
    }

    private mutating func planPublication(of issuer: TokenIssuer) {
        let note = input.state.issuerNote
        let lack = input.content.issuer.lack
        guard lack != nil || note.publishing(issuer) != note else { return }
        if let store = issuer.store?.url, note.stores == [store], let signer = note.accepted.first, signer != issuer.url,
            note.providers.contains(signer)
        {
            warnings.append(
                "the new issuer's documents replace those in \(store): AWS may refuse the tokens that pods have, for up to an hour; "
                    + "to avoid that, give issuerStore another prefix")
        }
        let secrets = builder.steps.filter { $0.action.name == .ensureSecrets }.map(\.id)
        let first = builder.steps.filter { step in !secrets.contains(step.id) && Set(step.after).isSubset(of: secrets) }.map(\.id)
        let published = builder.add(
            Address(.cluster, name), .cloud(.publishIssuer(url: issuer.url)), after: secrets,
            reason: Reason("issuer of tokens", old: lack, new: "published"))
        // A new cluster signs as it from the start, and a bucket that is no use shows before anything costs money. In a cluster that
        // serves, it holds up no repair.
        guard !mark.isInitialised else { return }
        for id in first { builder.amend(id) { $0.after.append(published) } }
        builder.sort()
    }

    /// Earlier issuers still publish the old key: whoever has stolen it could go on taking the roles that trust them.
    private mutating func planWithdrawal(keeping issuer: TokenIssuer?) {
        let note = input.state.issuerNote
        let providers = note.providers.filter { $0 != issuer?.url }
        // Whoever serves the documents may do so from a folder that was the store.
        let isUsers: Bool = issuer != nil && issuer?.store == nil
        let stores: [String] = isUsers ? [] : note.stores.filter { $0 != issuer?.store?.url }
        guard !providers.isEmpty || !stores.isEmpty else { return }
        // Both steps write the state's note.
        let published = builder.steps.filter { $0.action.name == .publishIssuer }.map(\.id)
        builder.add(
            Address(.cluster, name), .cloud(.withdrawIssuers(providers: providers, stores: stores)), after: published,
            reason: Reason("earlier issuers", old: "they publish the old key"))
    }
}

extension Planner {
    /// - Throws: `.refused` for another issuer where API servers cannot accept the old one besides.
    static func checkIssuer(_ state: ClusterState, desired: Cluster) throws {
        guard state.etcd.isInitialised, let next = state.nextIssuer(for: desired.spec),
            let version = state.heldVersion ?? desired.spec.kubernetesVersion, !TokenIssuer.areSeveralAccepted(by: version)
        else { return }
        let now = state.issuerNote.accepted.first ?? TokenIssuer.inCluster
        throw SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "planning",
            cause: "Kubernetes \(version) accepts only one issuer, so another one would end the tokens in use (\(now) -> \(next))",
            hint: "set spec.cloud.aws.issuerStore and issuerURL back: with this release they are chosen at create")
    }

    /// What a delete withdraws; nil for a cluster that never had an issuer.
    static func withdrawal(of state: ClusterState) -> CloudAction? {
        var note = state.issuerNote
        // A state that was rebuilt has not noted where it is published. One that API servers do not accept may only have been set.
        if state.network != nil, let issuer = TokenIssuer(state.desired.spec, uid: state.uid), note.accepted.contains(issuer.url) {
            note = note.publishing(issuer)
        }
        guard !note.providers.isEmpty || !note.stores.isEmpty else { return nil }
        return CloudAction.withdrawIssuers(providers: note.providers, stores: note.stores)
    }
}
