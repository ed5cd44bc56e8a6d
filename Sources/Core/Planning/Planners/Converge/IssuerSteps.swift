import ClusterModel

/// The observed state of a cluster's token issuer.
public struct IssuerFacts: Sendable {
    /// The difference between the published documents and the spec's issuer with the cluster's keys, or nil if they match.
    public var difference: String?
    /// Whether the key that earlier issuers published is being retired.
    public var retiresOldKey = false

    public init() {}
}

/// Publishes, switches and withdraws the token issuer.
struct IssuerSteps {
    let fleet: FleetSituation
    let builder: PlanBuilder

    /// Adds the issuer steps to an otherwise complete plan.
    /// - Parameter switches: Whether the plan delivers files to every API server, which allows switching the signing issuer afterwards.
    /// - Returns: Whether the issuer is switched. The next plan delivers that change to the API servers.
    func plan(switches: Bool) -> Bool {
        let wanted = TokenIssuer(fleet.spec, uid: fleet.input.state.uid)
        if let wanted {
            planPublication(of: wanted)
        }
        guard let next = fleet.input.state.nextIssuer(for: fleet.spec) else {
            if fleet.input.content.issuer.retiresOldKey {
                planWithdrawal(keeping: wanted)
            }
            return false
        }
        guard switches else { return false }

        // Switch last, when the issuer is published and every remaining API server accepts it.
        let all = builder.steps.map(\.id)
        builder.add(
            Address(.state, "issuer"), .record(.useIssuer(url: next)), after: all,
            reason: Reason("issuer of tokens", old: fleet.input.state.issuerRecord.accepted.first, new: next))
        builder.warnings.append("API servers switch to the new issuer once all of them accept it: update then restarts them, one at a time")
        return true
    }

    private func planPublication(of issuer: TokenIssuer) {
        let entry = fleet.input.state.issuerRecord
        let difference = fleet.input.content.issuer.difference
        guard difference != nil || entry.publishing(issuer) != entry else { return }
        warnIfSigningIssuerIsOverwritten(by: issuer)

        let secrets = builder.steps.filter { $0.action.name == .ensureSecrets }.map(\.id)
        let firstSteps = builder.steps.filter { step in
            !secrets.contains(step.id) && Set(step.after).isSubset(of: secrets)
        }
        let firstIDs = firstSteps.map(\.id)
        let published = builder.add(
            Address(.cluster, fleet.name), .cloud(.publishIssuer(url: issuer.url)), after: secrets,
            reason: Reason("issuer of tokens", old: difference, new: "published"))

        // For a new cluster, publish first: it signs as this issuer from the start, and an unusable bucket fails before anything costs
        // money. In a running cluster, publishing must not block repairs.
        guard !fleet.mark.isInitialised else { return }
        for id in firstIDs {
            builder.amend(id) { $0.after.append(published) }
        }
        builder.sort()
    }

    private func warnIfSigningIssuerIsOverwritten(by issuer: TokenIssuer) {
        let entry = fleet.input.state.issuerRecord
        guard let store = issuer.store?.url, entry.stores == [store] else { return }
        guard let signer = entry.accepted.first, signer != issuer.url, entry.providers.contains(signer) else { return }
        builder.warnings.append(
            "the new issuer's documents replace those in \(store): AWS may refuse the tokens that pods have, for up to an hour; "
                + "to avoid that, give issuerStore another prefix")
    }

    /// Withdraws earlier issuers. They still publish the old key, so a stolen copy could assume the roles that trust them.
    private func planWithdrawal(keeping issuer: TokenIssuer?) {
        let entry = fleet.input.state.issuerRecord
        let providers = entry.providers.filter { $0 != issuer?.url }
        // A user who hosts the documents may be serving them from a former store.
        let isHostedByUser: Bool = issuer != nil && issuer?.store == nil
        let stores: [String] = isHostedByUser ? [] : entry.stores.filter { $0 != issuer?.store?.url }
        guard !providers.isEmpty || !stores.isEmpty else { return }

        // Both steps write the issuer record in the state, so they must run in order.
        let published = builder.steps.filter { $0.action.name == .publishIssuer }.map(\.id)
        builder.add(
            Address(.cluster, fleet.name), .cloud(.withdrawIssuers(providers: providers, stores: stores)), after: published,
            reason: Reason("earlier issuers", old: "they publish the old key"))
    }
}

extension Planner {
    /// - Throws: `.refused` if the issuer changes and the API servers can't accept both the old and the new one.
    static func checkIssuer(_ state: ClusterState, desired: Cluster) throws {
        guard state.etcd.isInitialised, let next = state.nextIssuer(for: desired.spec) else { return }
        guard let version = state.heldVersion ?? desired.spec.kubernetesVersion else { return }
        guard !TokenIssuer.supportsMultipleIssuers(by: version) else { return }

        let now = state.issuerRecord.accepted.first ?? TokenIssuer.inCluster
        throw SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "planning",
            cause: "Kubernetes \(version) accepts only one issuer, so changing it would invalidate the tokens in use (\(now) -> \(next))",
            hint: "set spec.cloud.aws.issuerStore and issuerURL back: with this release they can only be set at creation")
    }

    /// Returns the action that withdraws the issuers on delete, or nil if the cluster never had one.
    static func withdrawal(of state: ClusterState) -> CloudAction? {
        var entry = state.issuerRecord
        // A rebuilt state has no record of where the issuer is published. An issuer that API servers don't accept may exist only in the
        // spec.
        if state.network != nil, let issuer = TokenIssuer(state.desired.spec, uid: state.uid), entry.accepted.contains(issuer.url) {
            entry = entry.publishing(issuer)
        }
        guard !entry.providers.isEmpty || !entry.stores.isEmpty else { return nil }
        return CloudAction.withdrawIssuers(providers: entry.providers, stores: entry.stores)
    }
}
