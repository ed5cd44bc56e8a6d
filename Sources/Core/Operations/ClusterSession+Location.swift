import ClusterModel

extension ClusterSession {
    /// Describes where a plan takes effect, so that the user notices a wrong cloud or account before applying it.
    /// - Parameter state: nil for a cluster that was found by its tags.
    func location(of state: ClusterState?, region: String?) async -> String {
        switch cloud.provider {
        case .local: return "this machine"
        case .hosts: return "your own hosts"
        case .simulated, .simulatedHosts: return "the simulator"
        case .aws:
            var account = state?.account
            // A failure here would only hide the better error of the calls that follow.
            if account == nil { account = try? await cloud.account() }
            return (["AWS", account?.replacing("AWS ", with: ""), region] as [String?]).compactMap(\.self).joined(separator: ", ")
        }
    }
}

extension Plan {
    func located(on location: String) -> Plan {
        var plan = self
        plan.location = location
        return plan
    }
}
