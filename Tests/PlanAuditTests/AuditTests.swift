import ClusterModel
import PlanAudit
import TestSupport
import Testing

/// Audits hand-written plans that no planner should produce, on a cluster with three ready workers.
@Suite struct AuditTests {
    private static let worker = "demo-nodes-a-1"
    private static let next = KubernetesVersion(major: 1, minor: 21, patch: 0)

    private func audit(
        _ actions: [Action], chained: Bool = true, permissions: Permissions = [.removeMachines, .rollMachines],
        change: (inout Cluster) -> Void = { _ in }
    ) throws -> AuditedPlan {
        let machines = [Fixtures.machine(.controlPlane)] + (1...3).map { Fixtures.machine(.worker, $0) }
        let state = Fixtures.state(machines)
        var desired = Fixtures.cluster(workers: 2)
        change(&desired)
        var observation = Observation(cloud: CloudObservation())
        for machine in machines {
            observation.cloud.machines.append(
                MachineRecord(
                    name: machine.name, providerID: machine.providerID ?? "", zone: machine.zone, role: machine.role,
                    instanceType: machine.instanceType, address: try #require(machine.address), status: .running, tags: [:]))
            observation.cluster.nodes.append(NodeObservation(name: machine.name, conditions: [.init(type: "Ready", status: "True")]))
        }
        var steps: [Step] = []
        for action in actions {
            steps.append(
                Step(Address(.machine, Self.worker), action, after: chained ? steps.suffix(1).map(\.id) : [], reason: Reason("test")))
        }
        return try AuditedPlan(
            Plan(intent: .update, cluster: state.identity, steps: steps), state: state, desired: desired, observation: observation,
            permissions: permissions)
    }

    private func expectRejected(
        _ cause: String, code: SlipwayError.Code = .bug, sourceLocation: SourceLocation = #_sourceLocation, _ body: () throws -> AuditedPlan
    ) {
        let error = #expect(throws: SlipwayError.self, sourceLocation: sourceLocation) { try body() }
        #expect(error?.code == code && error?.cause.contains(cause) == true, "\(String(describing: error))", sourceLocation: sourceLocation)
    }

    private let drain = Action.cluster(.drainNode(options: DrainOptions()))
    private let delete = Action.cloud(.deleteMachine)

    @Test func drainedSurplusMachineMayBeDeleted() throws {
        #expect(try audit([drain, delete]).newRelease == nil)
    }

    @Test(arguments: [
        Action.cloud(.deleteMachine), .cloud(.stopMachine), .cluster(.deleteNode), .machine(.stopServices(services: [.kubelet])),
    ])
    func readyMachineMustBeDrainedFirst(_ action: Action) {
        expectRejected("doesn't wait for a drain") { try audit([action]) }
        expectRejected("doesn't wait for a drain") { try audit([drain, action], chained: false) }
    }

    @Test func planMustStayWithinItsPermissions() {
        expectRejected("may not delete") { try audit([drain, delete], permissions: []) }
        expectRejected("may not roll") { try audit([drain, .cloud(.stopMachine)], permissions: [.removeMachines]) }
    }

    @Test func oldMachinesMustStayUntilResizedOnesExist() {
        expectRejected("ends with only 0 of the new size") { try audit([drain, delete]) { $0.spec.pools[0].instanceType = "local.large" } }
    }

    @Test func newReleaseIsReportedAndNeedsPermission() throws {
        let install = [Action.machine(.installBinaries(version: Self.next))]
        expectRejected("doesn't upgrade them", code: .refused) { try audit(install) { $0.spec.kubernetesVersion = Self.next } }
        #expect(try audit(install, permissions: [.introduceRelease]) { $0.spec.kubernetesVersion = Self.next }.newRelease == Self.next)
    }
}
