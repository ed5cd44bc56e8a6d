import ClusterModel
import Drivers
import Planning

/// Reports a changed API address, for existing clusters on the user's hosts.
extension Verification {
    private func stateOnHosts() async throws -> ClusterState? {
        guard open.cloud.provider.traits.usesExistingHosts else { return nil }
        let state = try await open.session.known()
        return state.machines.isEmpty ? nil : state
    }

    /// Returns the API's URL in the kubeconfigs that are exported now, or nil if the command can't change it.
    func exportedAPIURL() async throws -> String? {
        guard command.appliesSpec, let state = try await stateOnHosts() else { return nil }
        return state.showing(try await AppliedSpec.read(for: state, in: open.context.store).cluster).apiURL
    }

    /// Reports if kubeconfigs with this URL are outdated.
    func reportNewAPIURL(replacing old: String?) async throws {
        guard let old, let new = try await open.session.known().apiURL, new != old else { return }
        open.context.say("the API's address is now \(new); export the kubeconfig again: \(slipway: "export kubeconfig \(desired.name)")")
    }
}

/// Keeps the records of the user's hosts.
extension Verification {
    /// Gives each host its mark, and the control plane a copy of the records. Neither affects the cluster, so no plan shows them, and a
    /// plan that an older Slipway saved stays valid.
    func recordHosts(seen: Observation) async throws {
        let state = try await open.session.known()
        guard open.cloud.provider.traits.listsHosts, state.etcd.isInitialised else { return }
        if command.appliesSpec { try await open.cloud.services.existingHosts?.markHosts(of: state.identity) }
        let records = try HostRecord.tag(of: state)
        guard seen.cloud.network?.tags[Tag.hosts] != records else { return }
        do {
            try await open.cloud.tagNetwork(state.identity, tags: [Tag.hosts: records])
        } catch let error as SlipwayError where error.code != .tryAgain {
            open.context.say("until the next update, a recovery wouldn't know which hosts were removed: \(error.cause)")
        }
    }

    func reportLastingWarnings(seen: Observation) async throws {
        let lasting = LastingWarnings(
            state: try await open.session.known(), spec: desired.spec, secrets: try await open.secretsCache.existing(),
            conditions: seen.cloud.hostConditions, context: open.context)
        for warning in try await lasting.all() { open.context.say("warning: \(warning.cause); \(warning.remedy)") }
    }
}
