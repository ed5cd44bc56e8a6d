public import ClusterModel
import Planning

/// A machine and its health, as a report shows it.
public struct ReportedMachine: Codable, Sendable, Equatable {
    public enum Health: String, Codable, Sendable, CaseIterable {
        case unhealthy, stopped, unknown, healthy
    }

    public var name: String
    public var pool: String
    public var zone: String
    public var role: MachineRole
    public var instanceType: String
    public var address: String?
    public var release: String?
    public var health: Health
    public var problems: [String]
}

extension ReportedMachine {
    /// Returns the state's machines, sorted by name.
    static func all(in state: ClusterState, observation: Observation?, validation: ValidationReport?) -> [ReportedMachine] {
        let problems = validation.map(problemsByName) ?? [:]
        let records = Dictionary(grouping: observation?.cloud.machines ?? [], by: \.name)
        let nodes = Set(observation?.cluster.nodes.map(\.name) ?? [])
        return state.machines.values.sorted { $0.name < $1.name }.map { entry in
            let status = records[entry.name]?.first?.status
            var causes = problems[entry.name] ?? []
            if causes.isEmpty, observation != nil, status != .running, status != .stopped {
                causes = [status.map { "the machine is \($0.rawValue)" } ?? entry.absence]
            }
            // Without the API, having no problem doesn't prove that a node works.
            let wasChecked = validation != nil && (!entry.isNode || nodes.contains(entry.name))
            let health: Health = status == .stopped ? .stopped : !causes.isEmpty ? .unhealthy : wasChecked ? .healthy : .unknown
            return ReportedMachine(
                name: entry.name, pool: entry.pool, zone: entry.zone, role: entry.role, instanceType: entry.instanceType,
                address: entry.address.map { "\($0)" }, release: entry.isNode ? state.version(of: entry).map { "\($0)" } : nil,
                health: health, problems: causes)
        }
    }

    /// Groups problems by the name in their address: `node/NAME` and `service/NAME/kubelet` both belong to `NAME`.
    private static func problemsByName(in validation: ValidationReport) -> [String: [String]] {
        var causes: [String: [String]] = [:]
        for problem in validation.conditions.flatMap(\.problems) {
            let name = problem.address.machine
            let cause = problem.address.unit.map { "\($0): \(problem.cause)" } ?? problem.cause
            if !causes[name, default: []].contains(cause) { causes[name, default: []].append(cause) }
        }
        return causes
    }
}
