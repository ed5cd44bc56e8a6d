import ClusterModel
import Planning

/// A change to one part of the spec, such as its images. It is stored and applied at once, while other stored changes stay pending.
struct Amendment {
    /// Makes the change in the stored spec.
    var edit: (inout Cluster) throws -> Void
    /// Copies the part that the command is about from the edited spec to the one that the cluster runs with.
    var copy: (_ edited: Cluster, _ applied: inout Cluster) throws -> Void
    /// The pools that may gain and lose machines.
    var pools: Set<String> = []
}

extension PlanRun {
    init(_ amendment: Amendment) {
        let planner: PlanMaker = { stage in try await stage.plan { try Planner.amend($0, pools: amendment.pools) } }
        self.init(command: .amend, planner: planner, amendment: amendment)
    }
}
