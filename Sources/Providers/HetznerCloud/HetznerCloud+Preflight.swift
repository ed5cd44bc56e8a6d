public import ClusterModel
import Synchronization

/// The control plane or a pool, as far as Hetzner's offers and prices are concerned.
struct ServerGroup {
    var name: String
    var count: Int
    var zones: [String]
    var type: String
    var fallbackTypes: [String] = []

    var types: [String] { [type] + fallbackTypes }

    static func all(of spec: ClusterSpec) -> [ServerGroup] {
        let plane = spec.controlPlane
        let pools = spec.pools.map {
            ServerGroup(name: $0.name, count: $0.count, zones: $0.zones, type: $0.instanceType, fallbackTypes: $0.otherInstanceTypes ?? [])
        }
        return [ServerGroup(name: MachineRole.controlPlanePool, count: plane.count, zones: plane.zones, type: plane.instanceType)] + pools
    }
}

extension HetznerCloud {
    public func preflight(_ spec: Cluster) async throws {
        let doing = "checking what Hetzner Cloud has to offer"
        try await at(Address(.cluster, spec.name), doing: doing) { () async throws -> Void in
            let groups = ServerGroup.all(of: spec.spec)
            // This is the first request, so an invalid token is reported before anything else.
            let locations = try await api.list(Hetzner.Location.self)
            let types = try await serverTypes()
            var problems = Self.locationProblems(Set(groups.flatMap(\.zones)), among: locations)
            var hint: Advice = "change the zones of the control plane and the pools"
            if problems.isEmpty {
                problems = groups.flatMap { Self.typeProblems($0, among: types) }
                hint =
                    problems.isEmpty
                    ? "set cloud.hetzner.image to a Debian or Ubuntu image, such as \(HetznerCloudSpec.defaultImage), or to a snapshot's ID"
                    : "change the spec; to list the server types: \(slipway: "get instance-types --cloud hetzner")"
            }
            let used = Set(groups.flatMap(\.types))
            let image = spec.spec.cloud.hetzner?.image ?? HetznerCloudSpec.defaultImage
            for architecture in Set(types.filter { used.contains($0.name) }.map(\.architecture)).sorted() {
                if try await !hasImage(image, for: architecture) {
                    problems.append("the project has no image \(image) for \(architecture)")
                }
            }
            guard problems.isEmpty else {
                throw SlipwayError(.refused, doing: doing, cause: Set(problems).sorted().joined(separator: "; "), hint: hint)
            }
        }
    }

    /// Refuses to resize a running server to a sold-out type. Hetzner would refuse too, but only after the server has stopped.
    public func preflight(_ machines: [DesiredMachine], of spec: Cluster) async throws {
        guard !machines.isEmpty else { return }
        let doing = "checking what Hetzner Cloud has to offer"
        try await at(Address(.cluster, spec.name), doing: doing) { () async throws -> Void in
            let types = try await serverTypes()
            let groups = ServerGroup.all(of: spec.spec)
            for machine in machines {
                guard let type = types.first(where: { $0.name == machine.instanceType }), !type.isAvailable(in: machine.zone) else {
                    continue
                }
                // An interrupted run may have created a new machine's server already, with any of its pool's types.
                let accepted: [String] = [type.name] + (groups.first { $0.name == machine.pool }?.fallbackTypes ?? [])
                guard let server = try await api.find(Hetzner.Server.self, named: machine.name), server.machineStatus == .running,
                    server.tags[Tag.cluster] == spec.name, !accepted.contains(server.type.name)
                else { continue }
                let example: String = Self.substitute(for: type, in: [machine.zone], among: types).map { ", such as \($0)" } ?? ""
                throw SlipwayError(
                    .refused, doing: doing,
                    cause: "\(type.name) is sold out in \(machine.zone), so \(machine.name) can't change to it, and keeps running",
                    hint: "try again later, or choose another instanceType\(example)")
            }
        }
    }

    private static func locationProblems(_ zones: Set<String>, among locations: [Hetzner.Location]) -> [String] {
        let names = locations.map(\.name).sorted()
        var problems = zones.subtracting(names).map { "there is no location \($0) (there are \(names.joined(separator: ", ")))" }
        let used = locations.filter { zones.contains($0.name) }
        if Set(used.map(\.networkZone)).count > 1 {
            let list = used.map { "\($0.name) is in \($0.networkZone)" }.joined(separator: ", ")
            problems.append("a cluster's locations must be in one network zone (\(list))")
        }
        return problems
    }

    private static func typeProblems(_ group: ServerGroup, among types: [Hetzner.ServerType]) -> [String] {
        let used = types.filter { group.types.contains($0.name) }
        var problems = Set(group.types).subtracting(used.map(\.name)).map { "there is no server type \($0)" }
        for type in used {
            for zone in Set(group.zones).subtracting(type.locations.map(\.name)) {
                let other = substitute(for: type, in: [zone], among: types).map { " (it has \($0))" } ?? ""
                problems.append("\(zone) has no \(type.name)\(other)")
            }
        }
        if Set(used.map(\.architecture)).count > 1 {
            let list = used.map { "\($0.name) is \($0.architecture)" }.joined(separator: ", ")
            problems.append("pool '\(group.name)' needs types of one architecture: \(list)")
        }
        return problems
    }

    /// Returns the name of the smallest type that is at least as large as `type`, and in stock in all of the locations. The list of instance
    /// types doesn't tell a user that, because it has no locations.
    private static func substitute(for type: Hetzner.ServerType, in zones: [String], among types: [Hetzner.ServerType]) -> String? {
        let fitting = types.filter { other -> Bool in
            let isAsLarge = other.cores >= type.cores && other.memory >= type.memory
            return isAsLarge && other.architecture == type.architecture && zones.allSatisfy { other.isAvailable(in: $0) }
        }
        return fitting.min { ($0.cores, $0.memory, $0.name) < ($1.cores, $1.memory, $1.name) }?.name
    }

    private func hasImage(_ image: String, for architecture: String) async throws -> Bool {
        if let id = Int(image) { return try await api.find(Hetzner.Image.self, id: id)?.architecture == architecture }
        let query: HetznerAPI.Query = [("name", image), ("architecture", architecture), ("include_deprecated", "true")]
        return try await !api.list(Hetzner.Image.self, query).isEmpty
    }

    /// Reports the locations in which none of a group's types is in stock. This is no refusal, because stock changes within minutes and
    /// doesn't matter for the servers that exist.
    func stockWarnings(_ groups: [ServerGroup]) async throws -> [String] {
        let types = try await serverTypes()
        return groups.filter { $0.count > 0 }.compactMap { group -> String? in
            let own = types.filter { group.types.contains($0.name) }
            let soldOut = group.zones.filter { zone in !own.contains { $0.isAvailable(in: zone) } }
            guard !soldOut.isEmpty else { return nil }
            let other = own.first { $0.name == group.type }.flatMap { Self.substitute(for: $0, in: group.zones, among: types) }
            let example: String = other.map { ", such as \($0)" } ?? ""
            return "\(group.name): \(group.types.joined(separator: ", ")) is sold out in \(soldOut.joined(separator: ", ")), "
                + "so new servers there will fail; choose another type\(example)"
        }
    }

    // MARK: Server types

    public func instanceTypes() async throws -> [InstanceOffer] {
        try await at(nil, doing: "listing Hetzner's server types") { () async throws -> [InstanceOffer] in
            let offers = try await serverTypes().map { type -> InstanceOffer in
                let size = InstanceType(name: type.name, cpus: type.cores, memoryMiB: Int(type.memory * 1024))
                let isInStock = type.locations.contains { $0.available != false }
                return InstanceOffer(size, obstacle: isInStock ? nil : "sold out in every location")
            }
            return offers.sorted { ($0.type.cpus, $0.type.memoryMiB, $0.type.name) < ($1.type.cpus, $1.type.memoryMiB, $1.type.name) }
        }
    }

    public func architecture(of instanceType: String) async throws -> Architecture {
        try await at(nil, doing: "looking up the server type \(instanceType)") { () async throws -> Architecture in
            // Servers outlive a type that Hetzner has withdrawn. So far, the names of all Arm types start with `cax`.
            let type = try await serverTypes().first { $0.name == instanceType }
            let isArm: Bool = type.map { $0.architecture == "arm" } ?? instanceType.hasPrefix("cax")
            return isArm ? .arm64 : .amd64
        }
    }

    private func serverTypes() async throws -> [Hetzner.ServerType] {
        try await sharedLookups.runUnlessCancelled { () async throws -> [Hetzner.ServerType] in
            if let types = self.known.withLock({ $0.serverTypes }) { return types }
            let types = try await self.api.list(Hetzner.ServerType.self)
            self.known.withLock { $0.serverTypes = types }
            return types
        }
    }
}
