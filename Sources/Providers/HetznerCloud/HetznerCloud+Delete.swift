public import ClusterModel
import Synchronization

extension HetznerCloud {
    /// The servers and load balancers that are attached to a cluster's network.
    private struct Attachments {
        /// The load balancers of the cluster's Services.
        var loadBalancers: [Hetzner.LoadBalancer] = []
        /// Descriptions of everything that isn't the cluster's.
        var foreign: [String] = []
    }

    private func attachments(_ inventory: Inventory) async throws -> Attachments {
        var found = Attachments()
        for id in try await loadBalancers(in: inventory.network) where id != inventory.loadBalancer?.id {
            guard let balancer = try await api.find(Hetzner.LoadBalancer.self, id: id) else { continue }
            if balancer.isOfService {
                found.loadBalancers.append(balancer)
            } else {
                found.foreign.append("load balancer \(balancer.name)")
            }
        }
        for id in Set(inventory.network?.servers ?? []).subtracting(inventory.servers.map(\.id)).sorted() {
            if let server = try await api.find(Hetzner.Server.self, id: id) { found.foreign.append("server \(server.name)") }
        }
        return found
    }

    /// The API's schema doesn't promise that a network lists its load balancers.
    private func loadBalancers(in network: Hetzner.Network?) async throws -> [Int] {
        guard let network else { return [] }
        if let listed = network.loadBalancers { return listed }
        return try await api.list(Hetzner.LoadBalancer.self).filter { $0.isAttached(to: network.id) }.map(\.id)
    }

    /// Returns the names of the servers that use the cluster's firewall, and aren't the cluster's.
    private func foreignUsers(ofFirewallIn inventory: Inventory) async throws -> [String] {
        let others = Set(inventory.firewall?.servers ?? []).subtracting(inventory.servers.map(\.id))
        return try await others.sorted().concurrentMap { try await self.api.find(Hetzner.Server.self, id: $0)?.name }.compactMap(\.self)
    }

    public func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] {
        try await at(Address(.network, cluster.name), doing: "looking for what was created for the cluster") {
            () async throws -> [String] in
            let inventory = try await observedInventory(cluster)
            let found = try await attachments(inventory)
            var warnings: [String] = []
            let parts: [String?] = [
                inventory.floatingIP.map { "floating IP \($0.ip)" }, inventory.loadBalancer.map { "load balancer \($0.name)" },
                inventory.firewall.map { "firewall \($0.name)" },
            ]
            let listed = parts.compactMap(\.self).joined(separator: ", ")
            if !listed.isEmpty { warnings.append("these will be deleted with the network: \(listed)") }
            if !found.loadBalancers.isEmpty {
                let names = found.loadBalancers.map(\.name).joined(separator: ", ")
                warnings.append("these load balancers were created for the cluster's Services, and will be deleted with it: \(names)")
            }
            if !found.foreign.isEmpty {
                warnings.append("the network is kept until you detach what isn't the cluster's: \(found.foreign.joined(separator: ", "))")
            }
            let users = try await foreignUsers(ofFirewallIn: inventory).joined(separator: ", ")
            if !users.isEmpty {
                warnings.append("the firewall and the network are kept until you take the firewall off these servers: \(users)")
            }
            return warnings
        }
    }

    public func obstacles(to deletion: Deletion) async throws -> [Obstacle] {
        let cluster = deletion.cluster
        return try await at(Address(.cluster, cluster.name), doing: "checking for protected resources") { () async throws -> [Obstacle] in
            let found = try await observedInventory(cluster)
            let own = Set(found.servers.map(\.id))
            var resources: [(any ProtectedResource)?] = found.servers.filter { deletion.machines.contains($0.name) }
            var obstacles: [Obstacle] = []
            if deletion.includesNetwork {
                resources += [found.network, found.floatingIP, found.loadBalancer]
                resources += try await attachments(found).loadBalancers
                if let floatingIP = found.floatingIP, let holder = floatingIP.server, !own.contains(holder) {
                    obstacles.append(Self.assignment(of: floatingIP, to: holder))
                }
            }
            let volumes = deletion.volumes.isEmpty ? [] : try await api.list(Hetzner.Volume.self, of: cluster)
            for volume in volumes where deletion.volumes.contains("\(volume.id)") {
                resources.append(volume)
                if let server = volume.server, !own.contains(server) { obstacles.append(Self.attachment(of: volume, to: server)) }
            }
            return resources.compactMap { $0?.protectionObstacle } + obstacles
        }
    }

    private static func assignment(of floatingIP: Hetzner.FloatingIP, to server: Int) -> Obstacle {
        Obstacle(
            "the floating IP \(floatingIP.ip) is assigned to the server with ID \(server), which isn't the cluster's",
            hint: "unassign it in Hetzner Console, or keep it by taking its \(Tag.clusterUID) label off")
    }

    private static func attachment(of volume: Hetzner.Volume, to server: Int) -> Obstacle {
        Obstacle(
            "the volume \(volume.name) is attached to the server with ID \(server)",
            hint: "if its data isn't needed there, detach it in Hetzner Console")
    }

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        let doing = "deleting the network"
        try await changing(Address(.network, cluster.name), doing: doing) { () async throws -> Void in
            let inventory = try await self.inventory(cluster)
            // Hetzner would delete the network anyway, and silently detach everything.
            let living = inventory.servers.filter { $0.machineStatus != .terminated }.map(\.name).sorted()
            guard living.isEmpty else {
                throw SlipwayError(
                    .refused, doing: doing, cause: "the network still has \(living.joined(separator: ", "))",
                    hint: "run the same command again, which deletes the cluster's machines first")
            }
            let attached = try await attachments(inventory)
            try await (attached.loadBalancers + [inventory.loadBalancer].compactMap(\.self)).concurrentForEach { try await self.delete($0) }
            try await deleteParts(of: cluster, inventory)
            guard attached.foreign.isEmpty else {
                throw SlipwayError(
                    .refused, doing: doing, cause: "the network still has \(attached.foreign.joined(separator: ", "))",
                    hint: "Slipway didn't create them: detach them in Hetzner Console, and run the same command again")
            }
            // The network goes last, because a rerun finds the cluster and its load balancers through it.
            if let network = inventory.network { try await delete(network) }
            known.withLock { $0 = Cache(changes: $0.changes, machineChanges: $0.machineChanges) }
        }
    }

    private func deleteParts(of cluster: ClusterIdentity, _ inventory: Inventory) async throws {
        if let floatingIP = inventory.floatingIP {
            if let holder = floatingIP.server {
                guard inventory.servers.contains(where: { $0.id == holder }) else {
                    let obstacle = Self.assignment(of: floatingIP, to: holder)
                    throw SlipwayError(.refused, doing: "deleting the floating IP", cause: obstacle.cause, hint: obstacle.hint)
                }
                try await perform("unassign", on: floatingIP, unless: { $0.server == nil })
            }
            try await delete(floatingIP)
        }
        if let firewall = inventory.firewall { try await deleteOnceUnused(firewall) }
        try await api.list(Hetzner.PlacementGroup.self, of: cluster).concurrentForEach { try await self.deleteOnceUnused($0) }
        try await api.list(Hetzner.SSHKey.self, of: cluster).concurrentForEach { try await self.delete($0) }
    }

    /// Deletes a resource that a deleted server may still refer to for a moment.
    private func deleteOnceUnused<Item: LabeledResource>(_ item: Item) async throws {
        let isGone = try await context.poll(every: .seconds(5), for: .seconds(60), acts: true) { () async throws -> Bool? in
            do {
                try await self.delete(item)
                return true
            } catch let error as HetznerError where error.code == "resource_in_use" {
                return nil
            }
        }
        guard isGone == nil else { return }
        throw SlipwayError(
            .refused, doing: "deleting the \(Item.key) \(item.name)", cause: "it is in use by something that isn't the cluster's",
            hint: "take it off that resource in Hetzner Console, and run the same command again")
    }

    // MARK: Volumes

    /// The CSI driver labels its volumes with the cluster's uid, and with their claim.
    public func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord] {
        try await at(Address(.cluster, cluster.name), doing: "looking for its volumes") { () async throws -> [VolumeRecord] in
            try await api.list(Hetzner.Volume.self, of: cluster).map { volume -> VolumeRecord in
                let claim = [volume.labels["pvc-namespace"], volume.labels["pvc-name"]].compactMap { $0 }.joined(separator: "/")
                return VolumeRecord(id: "\(volume.id)", gibibytes: Int(volume.size), claim: claim.isEmpty ? nil : claim, isOwned: true)
            }
        }
    }

    public func deleteVolume(_ cluster: ClusterIdentity, id: String) async throws {
        let doing = "deleting the volume"
        try await changing(Address(.volume, id), doing: doing) { () async throws -> Void in
            guard let number = Int(id), let volume = try await api.find(Hetzner.Volume.self, id: number) else { return }
            guard volume.belongs(to: cluster) else {
                throw SlipwayError(
                    .refused, doing: doing, cause: "the volume is not labeled with the cluster's uid, \(cluster.uid)",
                    hint: "the volume is left alone; to see who owns it: hcloud volume describe \(number)")
            }
            // Deleting a server detaches its volumes, and the cluster's servers are deleted by now.
            if let server = volume.server {
                let obstacle = Self.attachment(of: volume, to: server)
                throw SlipwayError(.refused, doing: doing, cause: obstacle.cause, hint: obstacle.hint)
            }
            try await delete(volume)
        }
    }
}

extension ProtectedResource {
    fileprivate var protectionObstacle: Obstacle? {
        guard protection?.delete == true else { return nil }
        let kind = Self.key.replacing("_", with: " ").replacing(" ip", with: " IP")
        return Obstacle("the \(kind) \(name) has delete protection", hint: "turn the protection off in Hetzner Console")
    }
}
