public import ClusterModel

extension Planner {
    /// Plans stopping every running machine: workers, then the control plane services above etcd, then the control plane machines, so that
    /// etcd stops last. Disks, network, state and addresses are kept.
    /// - Throws: `.refused` if a delete is in progress, or `.unreachable` if the cloud can't report a machine's status.
    public static func stop(_ state: ClusterState, observation: Observation) throws -> Plan {
        try refuseDeleting(state)
        let machines = observation.cloud.machines.sorted { $0.name < $1.name }
        try machines.refuseUnknown()

        func isSilentWorker(_ machine: MachineRecord) -> Bool { machine.isSilent == true && machine.role == .worker }
        let running = machines.filter { $0.status == .running && !isSilentWorker($0) }
        try refuseStopping(running.filter { $0.market == .spot }, of: state.name)

        let builder = PlanBuilder()
        let reason = Reason("status", old: "running", new: "stopped")
        func stop(_ machine: MachineRecord, after: [String]) -> String {
            builder.add(Address(.machine, machine.name), .cloud(.stopMachine), after: after, guards: [.ownership], reason: reason)
        }
        let workersStopped = running.filter { $0.role == .worker }.map { stop($0, after: []) }

        let controlPlane = running.filter { $0.role == .controlPlane }
        var etcdUnused = workersStopped
        for machine in controlPlane {
            // An unreachable node just stops with its machine. A cloud endpoint keeps its targets, because no node will take over for
            // another.
            let services = activeAboveEtcd(on: machine.name, observation).filter {
                $0 != .apiAddress || state.desired.spec.cloud.provider.traits.sharesAPIAddress
            }
            guard !services.isEmpty else { continue }
            let servicesStopped = builder.add(
                Address(.service, "\(machine.name)/control-plane"), .machine(.stopServices(services: services)),
                after: workersStopped, reason: Reason("services", old: "active", new: "inactive"))
            etcdUnused.append(servicesStopped)
        }
        let controlPlaneStopped = controlPlane.map { stop($0, after: etcdUnused) }

        // Stop the bastion last, because logins to the other machines go through it.
        for bastion in running where bastion.role == .bastion {
            _ = stop(bastion, after: workersStopped + controlPlaneStopped)
        }
        return Plan(
            intent: .stop, cluster: state.identity, steps: builder.steps,
            warnings: machines.filter(isSilentWorker).map { "\($0.name) does not answer: its services are not stopped" })
    }

    /// Throws if there are spot instances, which can only be terminated. A stopped cluster must be able to start again.
    private static func refuseStopping(_ machines: [MachineRecord], of cluster: String) throws {
        guard let first = machines.first else { return }
        let what = machines.count == 1 ? "is a spot instance, which" : "and \(machines.count - 1) more are spot instances, which"
        throw SlipwayError(
            .refused, at: Address(.machine, first.name), doing: "planning the stop", cause: "\(first.name) \(what) cannot be stopped",
            hint: "remove them first: set their pool's count to 0, then run \(slipway: "update cluster \(cluster) --yes")")
    }

    private static func activeAboveEtcd(on machine: String, _ observation: Observation) -> [NodeService] {
        let facts = observation.hosts[machine]?.facts
        return [.apiAddress, .apiserver, .controllerManager, .scheduler].filter { facts?.services[$0] == .active }
    }

    package static func refuseDeleting(_ state: ClusterState) throws {
        guard state.deleting else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "planning", cause: "the cluster is partly deleted",
            hint: "finish it with: \(slipway: "delete cluster \(state.name) --yes")")
    }
}
