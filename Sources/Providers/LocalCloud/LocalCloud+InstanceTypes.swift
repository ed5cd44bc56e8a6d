public import ClusterModel

extension LocalCloud {
    public func instanceTypes() async throws -> [InstanceOffer] {
        let host = try self.host()
        return InstanceType.local.map { type in
            InstanceOffer(type, obstacle: host.fits(type) ? nil : "this host has \(host.resources.words)")
        }
    }

    /// Returns warnings for the spec. Overcommitting memory is only a warning, because machines rarely use all of theirs.
    public func warnings(on spec: Cluster) async throws -> [String] {
        let host = try self.host()
        var warnings: [String] = []
        do {
            try checkFits([spec.spec.controlPlane.instanceType] + spec.spec.pools.map(\.instanceType))
            try checkInotifyInstances(spec)
            if hasUnifiedCgroups(), let limit = inotifyInstances() {
                warnings += [InotifyInstances.warning(machines: try totalMachines(spec), limit: limit)].compactMap { $0 }
            }
        } catch let error as SlipwayError {
            warnings.append("creating a cluster would be refused: \(error.cause)")
        }
        if spec.spec.network.egress == true, let obstacle = Uplink.dnsBlocker(resolvConf: resolvConf()) {
            warnings.append("names outside the cluster will not resolve: \(obstacle.cause); \(obstacle.hint)")
        }
        let machines =
            [(spec.spec.controlPlane.count, spec.spec.controlPlane.instanceType)] + spec.spec.pools.map { ($0.count, $0.instanceType) }
        let memory = try machines.map { $0.0 * (try Self.type(named: $0.1).resources.memory) }.reduce(0, +)
        if memory > host.memory {
            warnings.append(
                "the machines may use \(ComputeResources.formatMemory(memory)) of memory in all, this host has "
                    + "\(ComputeResources.formatMemory(host.memory)): when they need it together, some of their processes are killed")
        }
        return warnings
    }

    /// - Throws: `.refused` if a type doesn't exist or is larger than this host. The hint lists the types that fit.
    func checkFits(_ names: [String]) throws {
        let host = try self.host()
        let unfit = Set(try names.map { try Self.type(named: $0) }).filter { !host.fits($0) }
        guard !unfit.isEmpty else { return }
        let fitting = InstanceType.local.filter { host.fits($0) }.map(\.name)
        throw SlipwayError(
            .refused, doing: "choosing the instance type",
            cause: "this host has \(host.resources.words): too little for "
                + unfit.sorted { $0.name < $1.name }.map { "\($0.name) (\($0.resources.words))" }.joined(separator: ", "),
            hint: fitting.isEmpty
                ? "local machines need a host of at least \(InstanceType.local[0].resources.words)"
                : "use a type that fits this host: \(fitting.joined(separator: ", "))")
    }

    /// - Throws: `.refused` for a type that the local cloud does not have.
    static func type(named name: String) throws -> InstanceType {
        if let type = InstanceType.local.first(where: { $0.name == name }) { return type }
        throw SlipwayError(
            .refused, doing: "choosing the instance type", cause: "the local cloud has no '\(name)'",
            hint: "the local cloud has: \(InstanceType.local.map(\.name).joined(separator: ", "))")
    }
}
