public import ClusterModel

extension Plan {
    /// Returns the machines whose type changes in place, each with its new type.
    public func resizedMachines(of state: ClusterState) -> [DesiredMachine] {
        steps.compactMap { step -> DesiredMachine? in
            guard case .cloud(.resizeMachine(let instanceType)) = step.action else { return nil }
            guard var definition = state.machines[step.address.name]?.definition else { return nil }
            definition.instanceType = instanceType
            return definition
        }
    }
}
