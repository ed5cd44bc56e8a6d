import ClusterModel

/// Stops, resizes and starts one machine.
///
/// A cloud finds that it has no capacity for a type either when the type is changed, or when the machine starts. Both steps therefore fall
/// back to the pool's other types.
struct PowerSteps {
    let cloud: any Cloud
    let context: StepContext
    let name: String

    func stop() async throws -> StepOutcome {
        let state = await context.state()
        context.progress("shutting down")
        // A cloud may start a machine by itself after a resize, which shows that the new type works.
        if state.machines[name]?.formerInstanceType != nil { try await recordFormerType(nil) }
        try await cloud.stopMachine(state.identity, name: name)
        return .changed
    }

    func resize(to instanceType: String) async throws -> StepOutcome {
        let state = await context.state()
        if let entry = state.machines[name], entry.formerInstanceType == nil, entry.instanceType != instanceType {
            try await recordFormerType(entry.instanceType)
        }
        try await trying(types(from: instanceType, in: state)) { try await change(to: $0, in: state) }
        return .changed
    }

    func start() async throws -> StepOutcome {
        let state = await context.state()
        context.progress("booting")
        let current = state.machines[name]?.instanceType ?? ""
        let isResizing = state.machines[name]?.formerInstanceType != nil
        let record = try await trying(isResizing ? types(from: current, in: state) : [current]) { type in
            if type != current { try await change(to: type, in: state) }
            return try await cloud.startMachine(state.identity, name: name)
        }
        // An interrupted run may have resized the machine without recording it.
        if let entry = await context.state().machines[name], entry.instanceType != record.instanceType {
            try await context.record(.machineResized(name: name, instanceType: record.instanceType))
        }
        try await context.record(.machineMade(record))
        return .changed
    }

    private func change(to instanceType: String, in state: ClusterState) async throws {
        try await cloud.resizeMachine(state.identity, name: name, instanceType: instanceType)
        try await context.record(.machineResized(name: name, instanceType: instanceType))
    }

    private func recordFormerType(_ type: String?) async throws {
        guard var entry = await context.state().machines[name] else { return }
        entry.formerInstanceType = type
        try await context.record(.machineIntended(entry))
    }

    /// Returns a type and then the pool's others. A type that the pool doesn't list, such as the former one, has no alternative.
    private func types(from first: String, in state: ClusterState) -> [String] {
        let listed = state.desired.spec.pools.first { $0.name == state.machines[name]?.pool }?.instanceTypes ?? []
        return [first] + (listed.contains(first) ? listed.filter { $0 != first } : [])
    }

    private func trying<Value>(_ types: [String], _ attempt: (String) async throws -> Value) async throws -> Value {
        for type in types.dropLast() {
            do {
                return try await attempt(type)
            } catch let error as SlipwayError where error.lacksCapacity {
                context.progress("no capacity for \(type)")
            }
        }
        do {
            return try await attempt(types[types.count - 1])
        } catch var error as SlipwayError where error.lacksCapacity && types.count > 1 {
            error.cause += "; tried before: \(types.dropLast().joined(separator: ", "))"
            error.hint = "try again later, or give the pool more types"
            error.retry = .permanent
            throw error
        }
    }
}
