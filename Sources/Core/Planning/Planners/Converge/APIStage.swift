import ClusterModel

struct APISteps {
    var prepared: StepsByMachine
    /// The steps that kubelet's start waits for in a new cluster, by machine. Kubelet doesn't wait for the API there.
    var runtimes: [String: [String]]
    /// The step after which the API responds. Empty if it does throughout.
    var ready: [String]
    /// The step that applies the cluster's own manifests. Empty if they are current.
    var manifests: [String]
}

/// Starts the control plane on top of etcd.
struct APIStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps

    func plan(after etcd: EtcdSteps) throws -> APISteps {
        var prepared = etcd.prepared
        // A machine runs one command at a time, so the control plane's runtime comes after etcd, which the API server is waiting for.
        let runtimes = startRuntimes(after: prepared)
        try updateActiveMembers(after: etcd.membership, &prepared)
        for machine in fleet.controlPlane {
            let started = builder.start([.apiAddress, .apiserver], part: "api", on: machine, of: fleet, after: prepared[machine])
            prepared.append(started, to: machine)
        }

        let ready = waitForAPI(after: prepared)
        // Nodes can register without these services, so no step waits for them.
        for machine in fleet.controlPlane {
            let services: [NodeService] = [.controllerManager, .scheduler, .etcdBackup]
            builder.start(services, part: "controllers", on: machine, of: fleet, after: prepared[machine] + ready)
        }
        let manifests = applyManifests(after: ready)
        return APISteps(prepared: prepared, runtimes: runtimes, ready: ready, manifests: manifests)
    }

    /// Starts the container runtime before the API is up. Only for new clusters, because in an existing one kubelet may be held back until
    /// the API returns.
    private func startRuntimes(after prepared: StepsByMachine) -> [String: [String]] {
        guard !fleet.mark.isInitialised else { return [:] }
        var runtimes: [String: [String]] = [:]
        for machine in fleet.all where !fleet.changedInPlace.contains(machine.definition.name) {
            let started = builder.start([.podBridge, .containerd], part: "runtime", on: machine, of: fleet, after: prepared[machine])
            runtimes[machine.definition.name] = started.map { [$0] } ?? prepared[machine]
        }
        return runtimes
    }

    /// Updates the active members one at a time, each after the previous one is healthy, so that a bad change doesn't spread.
    /// Nodes that need repair or are joining go first.
    private func updateActiveMembers(after membership: [String], _ prepared: inout StepsByMachine) throws {
        let delivery = Delivery(fleet: fleet, builder: builder, network: network)
        let repairedOrJoining = fleet.controlPlane.filter { !fleet.isActiveMember($0) }
        var turn = membership + prepared.steps(of: repairedOrJoining)
        for machine in fleet.controlPlane where fleet.isActiveMember(machine) && !fleet.changedInPlace.contains(machine.definition.name) {
            let digest = try fleet.input.content.specDigest(machine.definition)
            let before = prepared.steps(of: machine, or: network.prerequisites)
            let delivered = try delivery.deliver(to: machine, digest: digest, after: before, turn: turn, prepared: prepared)
            guard let delivered else { continue }
            prepared[machine] = delivered
            turn = delivered
        }
    }

    private func waitForAPI(after prepared: StepsByMachine) -> [String] {
        let isReady = fleet.input.observation.cluster.api.status == .ready
        var awaited = machinesToAwait(isAPIReady: isReady)
        if !isReady {
            awaited += downHostsNeededForQuorum
        }
        let changes = prepared.steps(of: awaited)
        guard !changes.isEmpty || !isReady else { return [] }

        let reason = Reason("API", new: "answers at the cluster's address")
        return [builder.add(Address(.cluster, fleet.name), .cluster(.waitForAPI), after: changes, reason: reason)]
    }

    private var quorum: EtcdQuorum { EtcdQuorum(voters: fleet.controlPlane.count) }

    /// Returns the control plane machines whose steps come before the wait for the API.
    private func machinesToAwait(isAPIReady: Bool) -> [MachineSituation] {
        let controlPlane = fleet.controlPlane
        // Workers need the API, not all of its servers. While a majority serves, they don't wait for the others to be repaired or replaced.
        let active = controlPlane.count(where: fleet.isActiveMember)
        let onlyMajorityServes = active < controlPlane.count && quorum.isMet(by: active)
        if isAPIReady, onlyMajorityServes {
            return []
        }

        // An unreachable node only blocks the nodes that are changed after it, because the others still serve the API.
        guard controlPlane.contains(where: fleet.isSilent) else { return controlPlane }
        return controlPlane.filter { !fleet.isSilent($0) && !fleet.isActiveMember($0) }
    }

    /// If etcd has no quorum without the hosts that are down, the API can't come up unless they do.
    private var downHostsNeededForQuorum: [MachineSituation] {
        let down = fleet.controlPlane.filter(fleet.isHostDown)
        return quorum.isMet(by: fleet.controlPlane.count - down.count) ? [] : down
    }

    private func applyManifests(after: [String]) -> [String] {
        let old = fleet.input.observation.cluster.manifestsDigest
        let new = fleet.input.content.manifestsDigest
        guard old != new else { return [] }
        let reason = Reason("roles and bindings", old: old?.abbreviated, new: new.abbreviated)
        return [builder.add(Address(.manifests, fleet.name), .cluster(.applyManifests(digest: new)), after: after, reason: reason)]
    }
}
