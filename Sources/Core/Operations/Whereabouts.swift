import ClusterModel

/// Refuses to take machines for gone that are only looked for in the wrong place: with other credentials, or from another host.
enum Whereabouts {
    /// - Parameter forgetting: whether the cluster is about to be forgotten. Then not knowing where it was made is a reason, too.
    /// - Throws: `.refused` when the cloud shows nothing of what the state knows, and is not where that was made.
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
                    ? "; if nothing of it is left anywhere: slipway delete cluster \(state.name) --yes --forget-machines" : ""))
    }
}

extension ClusterState {
    /// Whether something was made and the cloud has nothing of it.
    func hasUnseenMachines(in cloud: CloudObservation) -> Bool {
        (network != nil || !machines.isEmpty) && cloud.network == nil && !cloud.machines.contains { machines[$0.name] != nil }
    }
}
