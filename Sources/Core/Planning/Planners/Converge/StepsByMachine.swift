import ClusterModel

/// The steps that each machine's next ones wait for.
struct StepsByMachine {
    private var steps: [String: [String]] = [:]

    subscript(machine: MachineSituation) -> [String] {
        get { steps[machine.definition.name] ?? [] }
        set { steps[machine.definition.name] = newValue }
    }

    /// - Parameter fallback: The result for a machine without steps.
    func steps(of machine: MachineSituation, or fallback: [String]) -> [String] { self[machine].isEmpty ? fallback : self[machine] }

    func steps(of machines: [MachineSituation]) -> [String] { machines.flatMap { self[$0] } }

    mutating func append(_ step: String?, to machine: MachineSituation) {
        if let step {
            steps[machine.definition.name, default: []].append(step)
        }
    }
}
