public import ClusterModel

extension HetznerCloud {
    /// Hetzner's API doesn't name a token's project. A token belongs to one project for good, so the same token means the same project.
    public func account() -> String { "the project of the token with the fingerprint \(api.tokenFingerprint)" }

    public func checkSetup(for spec: Cluster) async throws {
        let doing = provider.traits.checkingOffers
        try await at(Address(.cluster, spec.name), doing: doing) { () async throws -> Void in
            // This is the first request, so an invalid token is reported before anything else.
            let zones = Set(spec.spec.machineKinds.map(\.zone))
            let used = try await locations().filter { zones.contains($0.name) }
            var obstacles: [Obstacle] = []
            if Set(used.map(\.networkZone)).count > 1 {
                let list = used.map { "\($0.name) is in \($0.networkZone)" }.joined(separator: ", ")
                obstacles.append(Obstacle("a cluster's locations must be in one network zone (\(list))", hint: Self.zonesHint))
            }
            for pool in spec.spec.pools where pool.instanceTypes.count > 1 {
                let types = try await serverTypes().filter { pool.instanceTypes.contains($0.name) }
                guard Set(types.map(\.architecture)).count > 1 else { continue }
                let list = types.map { "\($0.name) is \($0.architecture)" }.joined(separator: ", ")
                obstacles.append(
                    Obstacle("pool '\(pool.name)' needs types of one architecture: \(list)", hint: "change its otherInstanceTypes"))
            }
            if let refusal = obstacles.refusal(of: spec.name, doing: doing) { throw refusal }
        }
    }

    public func obstacle(toResizing machine: String, of cluster: ClusterIdentity, to instanceType: String) async throws -> Obstacle? {
        try await at(Address(.machine, machine), doing: "checking its new type") { () async throws -> Obstacle? in
            guard let type = try await serverTypes().first(where: { $0.name == instanceType }),
                let server = try await observedInventory(cluster).servers.first(where: { $0.name == machine }), type.disk < server.diskSize
            else { return nil }
            let own = Int(server.diskSize)
            let offered = Int(type.disk)
            return Obstacle(
                "\(machine) has a disk of \(own) GB, which can't shrink to the \(offered) GB of \(instanceType)",
                hint: "choose a type with at least \(own) GB")
        }
    }

    /// Clusters share nothing in a project.
    public func prepare() {}
    /// Only a change shows that a token is read-only, and a create's first change is the network, which costs nothing.
    public func checkPermissions(toCreate spec: Cluster, as cluster: ClusterIdentity) -> [String] { [] }
    /// A server depends only on the catalog, and on the project's limits, which the API doesn't show.
    public func checkNewMachines(_ machines: [DesiredMachine], of spec: Cluster) {}
}
