import Bootstrap
public import ClusterModel

extension Simulator: CloudWithDefaults, LoadBalancerService, FloatingAddressService {
    public var loadBalancers: (any LoadBalancerService)? { sharesAPIAddress || provider.traits.usesExistingHosts ? nil : self }
    public var persistentVolumes: (any VolumeService)? { nil }
    public var floatingAddressService: (any FloatingAddressService)? { provider.traits.hasReplaceableAddress ? self : nil }

    public func warnings(on spec: Cluster) async throws -> [String] { [] }

    /// Offers every instance type of the provider.
    public func instanceTypes() async throws -> [InstanceOffer] { provider.traits.instanceTypes.map { InstanceOffer($0) } }

    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        let lag = conditions.lag
        return try await read(.observe, cluster.name) { $0.observation(of: cluster, now: run.now(), lag: lag) }
    }

    public func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        let lag = conditions.lag
        return try await read(.observe, cluster.name) { $0.observation(of: cluster, only: machines, now: run.now(), lag: lag) }
    }

    public func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        let observed = try await observeWithoutRoutes(cluster, machine: machine)
        return machine == nil ? observed.network?.tags : observed.machines.first?.tags
    }

    /// For calls that are made once per machine. Copying the routes each time would be quadratic.
    private func observeWithoutRoutes(_ cluster: ClusterIdentity, machine: String? = nil) async throws -> CloudObservation {
        let lag = conditions.lag
        let names = Set([machine].compactMap(\.self))
        return try await read(.observe, cluster.name) {
            $0.observation(of: cluster, only: names, includesRoutes: false, now: run.now(), lag: lag)
        }
    }

    public func clusters() async throws -> [ClusterFootprint] {
        try await read(.clusters, "all") { contents in
            contents.networks.values.sorted { $0.cluster.uid < $1.cluster.uid }.map { network in
                ClusterFootprint(
                    identity: network.cluster, store: network.tags[Tag.store], storeID: network.tags[Tag.storeID],
                    machines: contents.machines.values.filter { $0.cluster == network.cluster }.map(\.record.name).sorted())
            }
        }
    }

    public func egressBlocker() async -> String? { isIsolated ? "nothing is around this cloud" : nil }

    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        let parts = try request.spec?.networkParts()
        return try await change(.ensureNetwork, "ensureNetwork \(request.cluster.name)") { contents in
            if var known = contents.networks[request.cluster.uid] {
                known.isUp = true
                let outdated = known.parts?[AWSNetworkPart.outdatedPolicies]
                known.parts = parts ?? known.parts
                known.parts?[AWSNetworkPart.outdatedPolicies] = request.replacesPolicies == true ? nil : outdated
                contents.networks[request.cluster.uid] = known
                return known.record
            }
            guard let range = request.cidr ?? contents.freeRange else { throw Simulator.missing("free range") }
            var record = NetworkRecord(
                id: "net-\(request.cluster.uid)", cidr: range, gateway: range.address(at: 1) ?? range.base,
                apiAddress: "\(range.address(at: 2) ?? range.base)")
            if provider.traits.hasReplaceableAddress {
                record.apiAddress = "127.0.0.1"
                record.accessAddress = "203.0.113.\(1 + contents.networks.count)"
            } else if !sharesAPIAddress {
                record.apiAddress = "api-\(request.cluster.uid).internal.example"
                record.accessAddress = "api-\(request.cluster.uid).example"
            }
            var network = Network(cluster: request.cluster, record: record, isUp: true, tags: request.tags)
            let floats = request.spec?.cloud.settings.usesFloatingAddressService ?? provider.traits.hasReplaceableAddress
            network.endpointMachines = sharesAPIAddress || floats ? nil : []
            network.parts = parts
            network.isOnHosts = provider.traits.usesExistingHosts ? true : nil
            network.isPrivate = request.spec?.cloud.settings.isPrivate
            contents.networks[request.cluster.uid] = network
            return record
        }
    }

    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await change(.tagNetwork, "tagNetwork \(tags.keys.sorted().joined(separator: " "))") { contents in
            guard contents.networks[cluster.uid] != nil else { throw Simulator.missing("network of \(cluster.name)") }
            contents.networks[cluster.uid]?.tags.merge(tags) { $1 }
        }
    }

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await change(.deleteNetwork, "deleteNetwork \(cluster.name)") { contents in
            guard !contents.machines.values.contains(where: { $0.cluster == cluster }) else {
                throw SlipwayError(.refused, doing: "deleting the network", cause: "it still has machines")
            }
            contents.networks[cluster.uid] = nil
        }
    }

    public func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        try await change(.createMachine, "createMachine \(request.name)") { contents in
            guard let network = contents.networks[request.cluster.uid], network.isUp else {
                throw Simulator.missing("network of \(request.cluster.name)")
            }
            if let there = try contents.answer(to: request) { return there }
            if request.market == .spot || provider.traits.sellsOutOnDemand, isSoldOut(request.instanceType, in: request.zone) {
                var refusal = SlipwayError(.failed, doing: "creating the machine", cause: "no \(request.instanceType) in \(request.zone)")
                refusal.lacksCapacity = true
                throw refusal
            }
            let key = contents.freeKey(request.name, request.cluster)
            // Derive the address from the machine's pod range, so that it doesn't depend on creation order.
            let share = (key == request.name ? request.tags[Tag.podCIDR] : nil).flatMap { IPv4CIDR($0) }.map {
                Int($0.base.rawValue >> 8) % network.record.cidr.count
            }
            guard let address = network.record.cidr.address(at: 11 + (share ?? 100 + contents.machines.count)) else {
                throw Simulator.missing("free address")
            }
            let record = MachineRecord(
                name: request.name, providerID: "\(provider.rawValue):///\(request.cluster.uid)/\(key)", zone: request.zone,
                role: request.role, instanceType: request.instanceType, market: request.market, address: address, status: .running,
                tags: request.tags.merging([Tag.token: request.token]) { $1 })
            var machine = Machine(cluster: request.cluster, record: record)
            let isHidden = network.isPrivate == true && request.role.isNodeRole
            if !sharesAPIAddress, !isHidden { machine.record.accessAddress = machine.accessAddress }
            if hostKeysAreSeeds { machine.servedHostKey = request.tags[Tag.hostKey] }
            machine.bootedAt = moment.end(of: .boot, request.name)
            machine.files[NodePaths.authorizedKeys] = SimulatedFile(
                Array(request.authorizedKeys.map { $0 + "\n" }.joined().utf8), keepsText: true)
            // A real machine gets its first floating address from the user data.
            if provider.traits.hasReplaceableAddress, request.role == .controlPlane,
                let floating = IPv4Address(network.record.accessAddress ?? "")
            {
                machine.files[FloatingAddressUnit.path] = SimulatedFile(Array(FloatingAddressUnit.text(floating).utf8), keepsText: true)
            }
            contents.machines[key] = machine
            contents.touch(key)
            contents.made.append(request.name)
            return machine.record
        }
    }

    public func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        try await change(.startMachine, "startMachine \(name)") { contents in
            guard var machine = contents.machines[name] else { throw Simulator.missing("machine \(name)") }
            if machine.record.status != .running { machine.boot(moment) }
            contents.machines[name] = machine
            contents.touch(name)
            return machine.record
        }
    }

    public func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await change(.stopMachine, "stopMachine \(name)") { contents in
            contents.machines[name]?.halt()
            contents.touch(name)
            // A stopped spot instance loses its capacity.
            if contents.machines[name]?.record.market == .spot { contents.machines[name]?.record.status = .terminated }
        }
    }

    public func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        try await change(.resizeMachine, "resizeMachine \(name)") { contents in
            guard let machine = contents.machines[name] else { throw Simulator.missing("machine \(name)") }
            guard machine.record.status != .running || machine.record.instanceType == instanceType else {
                throw SlipwayError(.refused, doing: "changing the machine's size", cause: "it runs")
            }
            contents.machines[name]?.record.instanceType = instanceType
        }
    }

    public func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await change(.deleteMachine, "deleteMachine \(name)") { contents in
            if contents.networks[cluster.uid]?.hostConditions?[name]?.responds == true {
                contents.networks[cluster.uid]?.hostConditions?[name] = nil
            }
            let keys = contents.keys(of: name, cluster)
            guard !keys.isEmpty else { return }
            for key in keys {
                contents.machines[key] = nil
                contents.touch(key)
            }
            contents.networks[cluster.uid]?.endpointMachines?.removeAll { $0 == name }
        }
    }

    public func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await change(.tagMachine, "tagMachine \(name) \(tags.keys.sorted().joined(separator: " "))") { contents in
            guard contents.machines[name]?.cluster == cluster else { throw Simulator.missing("machine \(name)") }
            contents.machines[name]?.record.tags.merge(tags) { $1 }
        }
    }

    public func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {

        try await change(.joinEndpoint, "joinEndpoint \(machine)") { contents in
            guard let members = contents.networks[cluster.uid]?.endpointMachines else {
                throw Simulator.missing("endpoint of \(cluster.name)")
            }
            guard contents.machines[machine]?.cluster == cluster else { throw Simulator.missing("machine \(machine)") }
            contents.networks[cluster.uid]?.endpointMachines = Set(members).union([machine]).sorted()
        }
    }

    public func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {

        try await change(.leaveEndpoint, "leaveEndpoint \(machine)") { contents in
            contents.networks[cluster.uid]?.endpointMachines?.removeAll { $0 == machine }
        }
    }

    public func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await observeWithoutRoutes(cluster).endpointMachines?.contains(machine) ?? true
    }

    public func addressHolder(_ cluster: ClusterIdentity) async throws -> String? {
        try await observeWithoutRoutes(cluster).addressHolder
    }

    public func moveAddress(_ cluster: ClusterIdentity, to machine: String) async throws {
        try await change(.joinEndpoint, "moveAddress \(machine)") { contents in
            guard contents.machines[machine]?.cluster == cluster else { throw Simulator.missing("machine \(machine)") }
            contents.networks[cluster.uid]?.addressHolder = machine
        }
    }

    /// Returns no targets, because the simulated endpoint adds and removes machines immediately.
    public func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] { [:] }

    /// Every running worker in a load balancer's zones is healthy.
    public func serviceBalancers(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer] {
        with { contents in
            guard let balancers = contents.networks[cluster.uid]?.serviceBalancerZones else { return [] }
            let records = contents.machines.values.filter { $0.cluster.uid == cluster.uid }.map(\.record)
            let workers = records.filter { $0.role == .worker && $0.status == .running }
            return balancers.sorted { $0.key < $1.key }.map { name, zones in
                ServiceBalancer(name: name, id: name, zones: zones, healthy: Set(workers.filter { zones.contains($0.zone) }.map(\.name)))
            }
        }
    }

    /// A load balancer forwards to the node ports of the Service that has its name, in the namespace default.
    public func balancerHealth(_ cluster: ClusterIdentity) async throws -> [BalancerHealth] {
        try await serviceBalancers(cluster).map { balancer in
            let service = with { $0.networks[cluster.uid]?.objects["Service/default/\(balancer.name)"] }
            return BalancerHealth(
                name: balancer.name, nodePorts: Set(service?["spec"]?["ports"]?.elements.compactMap { $0["nodePort"]?.number } ?? []),
                targets: balancer.healthy.map { _ in .healthy }, zones: balancer.zones)
        }
    }

    public func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        try await change(.setRoute, "setRoute \(machine)") { contents in
            guard contents.networks[cluster.uid] != nil else { throw Simulator.missing("network of \(cluster.name)") }
            contents.networks[cluster.uid]?.routes["\(podCIDR)"] = machine
        }
    }

    public func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        try await change(.deleteRoute, "deleteRoute \(podCIDR)") { contents in contents.networks[cluster.uid]?.routes["\(podCIDR)"] = nil }
    }

    public func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try await read(.consoleTail, name) { _ in [] }
    }

    static func missing(_ what: String) -> SlipwayError {
        SlipwayError(.failed, doing: "acting in the simulated world", cause: "it has no \(what)")
    }

    /// Returns the error for a driver call that the simulator doesn't implement.
    static func unknown(_ what: String) -> SlipwayError {
        SlipwayError(.bug, doing: "acting in the simulated world", cause: "it does not know \(what)")
    }
}

extension Simulator.Contents {
    /// Returns the keys of the machines with this name.
    fileprivate func keys(of name: String, _ cluster: ClusterIdentity) -> [String] {
        Array(sequence(first: name) { $0 + "+" }.prefix { machines[$0]?.cluster == cluster })
    }

    /// Returns the key for a new machine, which is its name unless that is already in use.
    fileprivate func freeKey(_ name: String, _ cluster: ClusterIdentity) -> String {
        let taken = keys(of: name, cluster)
        return taken.first { machines[$0]?.record.status == .terminated } ?? name + String(repeating: "+", count: taken.count)
    }

    /// Returns the machine from an earlier request with the same token, or nil. A matching name alone doesn't count.
    /// - Throws: An error if the token was used with different parameters, as EC2 does.
    fileprivate func answer(to request: MachineRequest) throws -> MachineRecord? {
        let known = keys(of: request.name, request.cluster).compactMap { machines[$0]?.record }
        guard let there = known.first(where: { $0.tags[Tag.token] == request.token && $0.status != .terminated }) else { return nil }
        guard there.instanceType == request.instanceType else {
            throw SlipwayError(
                .failed, doing: "creating the machine",
                cause: "IdempotentParameterMismatch: with this token a \(there.instanceType) was asked for, not a \(request.instanceType)")
        }
        return there
    }

    /// A machine range that no network uses.
    fileprivate var freeRange: IPv4CIDR? {
        let taken = networks.values.map(\.record.cidr)
        return (8...255).lazy.compactMap { IPv4CIDR("100.96.\($0).0/24") }.first { range in
            !taken.contains { $0.contains(range.base) || range.contains($0.base) }
        }
    }
}
