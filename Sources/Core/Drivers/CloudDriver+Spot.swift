import ClusterModel

extension CloudDriver {
    /// Tries the types of the machine's pool one after the other, until the cloud has one to spare.
    ///
    /// Each try records its type with the intent before the cloud is asked, and only a plain no leads to the next type. So after a kill
    /// or a lost answer the state names the only type under which a machine may exist, and that one is asked for first.
    func createSpotMachine(_ design: MachineDesign, cluster: ClusterIdentity, context: StepContext) async throws -> StepOutcome {
        let state = await context.state()
        let begun: String = state.machines[design.name]?.design.instanceType ?? design.instanceType
        let pool: PoolSpec? = state.desired.spec.pools.first { $0.name == design.pool && $0.spot }
        let listed: [String] = pool?.instanceTypes ?? []
        let types: [String] = [begun] + listed.filter { $0 != begun }
        var refusal = SlipwayError(.bug, doing: "creating the machine", cause: "its pool has no instance type")
        for type in types {
            var attempt = design
            attempt.instanceType = type
            do {
                return try await createMachine(attempt, cluster: cluster, context: context)
            } catch let error as SlipwayError where error.lacksCapacity {
                context.progress("no \(type) in \(design.zone)")
                refusal = error
            }
        }
        // None was made: the next run begins with the type that the pool prefers.
        if let first = listed.first, first != types.last {
            try await context.record(.machineResized(name: design.name, instanceType: first))
        }
        if types.count > 1 { refusal.cause += "; tried before: \(types.dropLast().joined(separator: ", "))" }
        // Capacity does not come back within seconds, and another zone may have some.
        refusal.retry = .permanent
        throw refusal
    }
}
