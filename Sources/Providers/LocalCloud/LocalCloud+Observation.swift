public import ClusterModel
import Glibc

extension LocalCloud {
    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        try await at(Address(.cluster, cluster.name), doing: "observing the cluster on this host") {
            if access(records.root, X_OK) != 0, errno == EACCES {
                throw SlipwayError(
                    .refused, doing: "observing the cluster on this host", cause: "only root may read \(records.root)", hint: rootHint)
            }
            let names = try LocalNames(uid: cluster.uid)
            guard let network = try records.network(cluster.uid) else { return CloudObservation() }
            let cgroups = try Cgroups.current()
            let machines = try records.allMachines(cluster.uid).map { machine in
                machine.record(Self.status(names.machine(machine.name), in: cgroups))
            }
            let works = try LocalNetwork(network)
            let isUp = try await works.isUp()
            return CloudObservation(
                network: CloudObservation.Network(
                    record: try network.record(), isUp: isUp, tags: network.tags,
                    parts: network.egress.map { LocalCloudSpec.parts(egress: $0) }), machines: machines,
                routes: isUp ? try await currentRoutes(works, machines) : network.routes.mapValues(\.machine))
        }
    }

    public func clusters() async throws -> [ClusterFootprint] {
        try records.networks().map { network in
            ClusterFootprint(
                identity: network.identity, store: network.tags[Tag.store], storeID: network.tags[Tag.storeID],
                machines: try records.allMachines(network.identity.uid).map(\.name))
        }
    }

    public func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try Console.tail("\(records.machine(cluster.uid, name))/console.log", lines: lines)
    }

    private static func status(_ cgroup: String, in cgroups: Cgroups) -> MachineRecord.Status {
        do {
            return try cgroups.leader(cgroup) == nil ? .stopped : .running
        } catch {
            return .unknown
        }
    }

    /// Returns the router's actual routes. A route to an address that no machine has doesn't belong to the cluster.
    private func currentRoutes(_ works: LocalNetwork, _ machines: [MachineRecord]) async throws -> [String: String] {
        try await works.routes().reduce(into: [:]) { routes, route in
            if let machine = machines.first(where: { $0.address == route.value }) { routes[route.key.description] = machine.name }
        }
    }
}
