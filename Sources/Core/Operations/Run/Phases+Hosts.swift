import ClusterModel
import Planning

extension ClusterSession {
    /// Runs the cloud's preflight checks if `isRequired`, and always for an existing cluster's hosts. A plan would otherwise take hosts
    /// that refuse the login for hosts that are down.
    func preflight(_ desired: Cluster, from state: ClusterState, isRequired: Bool) async throws {
        guard isRequired || (cloud.provider.traits.usesExistingHosts && !state.machines.isEmpty) else { return }
        try await cloud.preflight(desired.sized(by: state))
    }
}

/// Reports a changed API address, for existing clusters on the user's hosts.
extension Phases {
    private func stateOnHosts() async throws -> ClusterState? {
        guard open.cloud.provider.traits.usesExistingHosts else { return nil }
        let state = try await open.session.known()
        return state.machines.isEmpty ? nil : state
    }

    /// Returns the API's URL in the kubeconfigs that are exported now, or nil if the command can't change it.
    func exportedAPIURL() async throws -> String? {
        guard run.command.appliesSpec, let state = try await stateOnHosts() else { return nil }
        return state.showing(try await AppliedSpec.read(for: state, in: open.context.store).cluster).apiURL
    }

    /// Reports if kubeconfigs with this URL are outdated.
    func reportNewAPIURL(replacing old: String?) async throws {
        guard let old, let new = try await open.session.known().apiURL, new != old else { return }
        open.context.say("the API's address is now \(new); export the kubeconfig again: \(slipway: "export kubeconfig \(desired.name)")")
    }
}
