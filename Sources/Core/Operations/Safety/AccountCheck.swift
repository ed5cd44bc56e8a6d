import ClusterModel

/// Keeps a cluster that other credentials or another host can't see from being treated as deleted.
enum AccountCheck {
    /// - Parameter forgetting: whether the cluster is about to be removed from the store. A run that was killed may have created a network
    ///   that the state doesn't have yet.
    /// - Throws: `.refused` if the cloud has none of the state's resources, unless this is the account in which they were last seen.
    static func check(_ state: ClusterState, seen: CloudObservation, by cloud: any Cloud, forgetting: Bool = false) async throws {
        let mayForgetNetwork = forgetting && state.account != nil && !seen.shows(state)
        guard state.hasUnseenMachines(in: seen) || mayForgetNetwork else { return }
        let here = try? await cloud.checks.account()
        guard state.account == nil || state.account != here else { return }

        let machines = state.machines.keys.sorted()
        let what =
            switch machines.count {
            case 0: "its network"
            case 1: "its machine \(machines[0])"
            default: "any of its \(machines.count) machines"
            }
        let lastPlace =
            state.account.map { "the cluster was last seen in \($0)" } ?? "the state does not name the place where it was created"
        throw SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: forgetting ? "planning the deletion" : "looking for the cluster",
            cause: "\(here ?? "the cloud") does not show \(what), and \(lastPlace)",
            hint: "\(cloud.provider.traits.credentialsHint); only "
                + "if nothing of it is left anywhere: \(slipway: "delete cluster \(state.name) --yes --forget-machines")")
    }

    /// Returns the change that records this account, or nil if the state has it or the cluster may be in another one. A failure to identify
    /// the account doesn't block a run.
    static func change(to state: ClusterState, seen: CloudObservation, by cloud: any Cloud) async -> StateChange? {
        guard !state.hasUnseenMachines(in: seen) else { return nil }
        guard let here = try? await cloud.checks.account(), here != state.account else { return nil }
        return .account(here)
    }
}

extension Cloud {
    /// Observes a stored cluster. Commands use this instead of the identity alone, so that none takes "not visible" for "gone".
    /// - Parameter machines: see `CloudLookups.observe(_:only:)`.
    func observe(stored state: ClusterState, only machines: Set<String>? = nil) async throws -> CloudObservation {
        let seen =
            if let machines {
                try await observe(state.identity, only: machines)
            } else {
                try await observe(state.identity)
            }
        try await AccountCheck.check(state, seen: seen, by: self)
        return seen
    }
}

extension CloudTraits {
    /// The advice for a cluster that the cloud doesn't show.
    var credentialsHint: String {
        guard let variable = credentialVariables.first else { return "use the credentials or the host that it was created with" }
        return "set \(variable) to a token of the cluster's project"
    }
}

extension CloudObservation {
    /// Whether the cloud has the cluster's network, or one of the state's machines.
    func shows(_ state: ClusterState) -> Bool { network != nil || machines.contains { state.machines[$0.name] != nil } }
}

extension ClusterState {
    /// Returns whether the state has resources, and the cloud has none of them.
    func hasUnseenMachines(in cloud: CloudObservation) -> Bool {
        let hasResources = network != nil || !machines.isEmpty
        return hasResources && !cloud.shows(self)
    }
}
