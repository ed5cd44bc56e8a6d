import ClusterModel
import Planning

extension OpenCluster {
    /// Checks that the cloud is usable. An existing cluster's hosts are checked even in a preview, which would otherwise take hosts that
    /// refuse the login for hosts that are down.
    /// - Parameter appliesSpec: whether to check what the spec newly asks of the catalog, too, and to warn about what it is losing.
    func preflight(_ desired: Cluster, from state: ClusterState, appliesSpec: Bool, isPreview: Bool) async throws {
        let traits = cloud.provider.traits
        let hasExistingHosts = traits.usesExistingHosts && !state.machines.isEmpty
        guard traits.runsChecks(isPreview: isPreview) || hasExistingHosts else { return }

        let sized = desired.sized(by: state)
        guard appliesSpec else { return try await cloud.checks.checkSetup(for: sized) }
        let existing = try await context.existingKinds(of: state)
        let shortages = try await cloud.preflight(sized, existing: existing)
        // Stock changes within minutes, so it only matters to a plan that needs it.
        let lasting = shortages.filter { $0.degree != .soldOut }
        for warning in lasting.warnings {
            context.say("warning: \(warning)")
        }
    }
}

extension OperationContext {
    /// Returns the kinds of machine that a cluster has, or that the spec allows which it runs with.
    func existingKinds(of state: ClusterState) async throws -> Set<MachineKind> {
        let created = state.machines.values.filter { $0.providerID != nil }
        guard !created.isEmpty else { return [] }
        let applied = try await AppliedSpec.read(for: state, in: store).cluster
        let createdKinds = created.map { MachineKind($0.instanceType, in: $0.zone, image: $0.make?.image) }
        return Set(applied.spec.machineKinds + createdKinds)
    }
}

extension [Shortage] {
    /// One warning for each cause.
    var warnings: [Advice] {
        uniqued(by: \.obstacle.cause).map { shortage in
            let effect = shortage.degree == .ending ? "" : ", so new machines that need it will fail"
            return "\(shortage.obstacle.cause)\(effect); \(shortage.obstacle.hint)"
        }
    }
}
