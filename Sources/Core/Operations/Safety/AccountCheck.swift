import ClusterModel

/// Prevents machines from being treated as deleted when Slipway merely runs with other credentials or on another host.
enum AccountCheck {
    /// - Parameter forgetting: whether the cluster is about to be removed from the store. An unknown account is then refused too.
    /// - Throws: `.refused` if the cloud has none of the state's resources, and is not the account that they were created in.
    static func check(
        _ state: ClusterState, seen: CloudObservation, by cloud: any Cloud, doing: String, forgetting: Bool = false
    ) async throws {
        guard state.hasUnseenMachines(in: seen), state.account != nil || (forgetting && !state.deleting) else { return }
        let here = try? await cloud.account()
        guard state.account == nil || state.account != here else { return }
        let machines = state.machines.keys.sorted()
        let what =
            switch machines.count {
            case 0: "its network"
            case 1: "its machine \(machines[0])"
            default: "any of its \(machines.count) machines"
            }
        throw SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: doing,
            cause: "\(here ?? "the cloud") does not show \(what), and the cluster was created in "
                + (state.account ?? "an account or on a host that its state does not name"),
            hint: "use the credentials or the host that it was created with"
                + (forgetting
                    ? "; if nothing of it is left anywhere: \(slipway: "delete cluster \(state.name) --yes --forget-machines")" : ""))
    }
}

extension ClusterState {
    /// Returns whether the state has resources, and the cloud has none of them.
    func hasUnseenMachines(in cloud: CloudObservation) -> Bool {
        (network != nil || !machines.isEmpty) && cloud.network == nil && !cloud.machines.contains { machines[$0.name] != nil }
    }
}
