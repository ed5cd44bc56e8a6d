import ClusterModel

extension CloudDriver {
    func hasOtherTypes(_ definition: DesiredMachine, in spec: ClusterSpec) -> Bool {
        spec.pools.contains { $0.name == definition.pool && $0.instanceTypes.count > 1 }
    }

    /// Tries the pool's instance types in order until the cloud has capacity for one.
    ///
    /// Each attempt records its type in the intent before calling the cloud, and only a definite refusal moves on to the next type. After a
    /// crash or a lost response, the state therefore names the only type that may exist, and that type is tried first.
    func createMachineOfAnyType(_ definition: DesiredMachine, cluster: ClusterIdentity, context: StepContext) async throws -> StepOutcome {
        let state = await context.state()
        let begun: String = state.machines[definition.name]?.definition.instanceType ?? definition.instanceType
        let pool: PoolSpec? = state.desired.spec.pools.first { $0.name == definition.pool }
        let listed: [String] = pool?.instanceTypes ?? []
        let types: [String] = [begun] + listed.filter { $0 != begun }
        var refusal = SlipwayError(.bug, doing: "creating the machine", cause: "its pool has no instance type")
        for type in types {
            var attempt = definition
            attempt.instanceType = type
            do {
                return try await createMachine(attempt, cluster: cluster, context: context)
            } catch let error as SlipwayError where error.lacksCapacity {
                context.progress("no \(type) in \(definition.zone)")
                refusal = error
            }
        }
        // No machine was created, so the next run should start with the pool's preferred type.
        if let first = listed.first, first != types.last {
            try await context.record(.machineResized(name: definition.name, instanceType: first))
        }
        if types.count > 1 { refusal.cause += "; tried before: \(types.dropLast().joined(separator: ", "))" }
        if definition.market == .spot, pool?.fallsBackToOnDemand == true {
            // Users see this error only if the run couldn't plan again, so the cloud's advice to allow a fallback would mislead.
            refusal.hint = "a new plan can fall back to on-demand machines: \(slipway: "update cluster \(cluster.name)")"
        }
        // Capacity doesn't return within seconds, and another zone may have some.
        refusal.retry = .permanent
        throw refusal
    }
}
