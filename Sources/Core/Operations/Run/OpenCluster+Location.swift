import ClusterModel

extension OpenCluster {
    /// Describes where a plan takes effect, so that the user notices a wrong cloud or account before applying it.
    /// - Parameter state: nil for a cluster that was found by its tags.
    func location(of state: ClusterState?, region: String?) async -> String {
        let traits = cloud.provider.traits
        guard traits.hasAccounts else { return traits.title }
        var account = state?.account
        // A failure here would only hide the better error of the calls that follow.
        if account == nil {
            account = try? await cloud.checks.account()
        }
        let accountName = account?.replacing("\(traits.title) ", with: "")
        let parts: [String?] = [traits.title, accountName, region]
        return parts.compactMap(\.self).joined(separator: ", ")
    }
}

extension Plan {
    func located(on location: String) -> Plan {
        var plan = self
        plan.location = location
        return plan
    }
}
