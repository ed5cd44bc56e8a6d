/// The machines and objects that a saved plan may drain or delete. Users review these limits, because later phases have no steps yet.
///
/// The machines that the plan itself creates aren't listed. It may also drain and delete those.
public struct PlanLimits: Codable, Sendable, Equatable {
    /// The machines that may be drained and stopped, but not deleted. Sorted.
    public var drains: [String]
    /// The machines that may be drained, stopped and deleted. Sorted.
    public var deletes: [String]
    /// The titles of the Kubernetes objects whose data may be deleted or overwritten. Sorted.
    public var deletesObjects: [String]

    public init(drains: [String] = [], deletes: [String] = [], deletesObjects: [String] = []) {
        self.drains = Set(drains).subtracting(deletes).sorted()
        self.deletes = Set(deletes).sorted()
        self.deletesObjects = Set(deletesObjects).sorted()
    }

    /// Creates the narrowest limits that allow these plans.
    public init(allowing plans: [Plan]) {
        let steps = plans.flatMap(\.steps)
        let deleted: [String] = steps.flatMap { $0.deletes ?? [] }.filter { $0.holdsData == true }.map(\.title)
        self.init(
            drains: plans.flatMap(\.disruptions).map(\.machine), deletes: plans.flatMap { $0.targets(of: .deleteMachine) },
            deletesObjects: deleted + steps.flatMap { $0.losses ?? [] }.map(\.title))
    }

    /// Describes what the plan does beyond these limits, for example `delete demo-nodes-a-3`. Empty if it stays within them.
    /// - Parameter created: the machines that earlier phases have created.
    public func excess(of plan: Plan, created: Set<String>) -> [String] {
        let needed = PlanLimits(allowing: [plan])
        let deletable = created.union(deletes)
        let (drainable, objects) = (deletable.union(drains), Set(deletesObjects))
        let deleted = needed.deletes.filter { !deletable.contains($0) } + needed.deletesObjects.filter { !objects.contains($0) }
        return needed.drains.filter { !drainable.contains($0) }.map { "drain or stop \($0)" } + deleted.map { "delete \($0)" }
    }
}
