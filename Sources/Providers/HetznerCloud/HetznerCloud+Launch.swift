public import ClusterModel
import Crypto
import Foundation
import Synchronization

extension HetznerCloud {
    /// Without the parser, containerd runs every pod unconfined although the kernel has AppArmor.
    private static let appArmorCheck = """
        if grep -qs Y /sys/module/apparmor/parameters/enabled && [ ! -x /sbin/apparmor_parser ]; then echo 'apparmor_parser apparmor'; fi

        """

    public func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        let cluster = request.cluster
        let doing = "creating a \(request.instanceType) in \(request.zone)"
        return try await changing(Address(.machine, request.name), doing: doing) { () async throws -> MachineRecord in
            let fields = try await serverFields(request)
            let tags = request.tags.merging([Tag.token: request.token]) { $1 }
            let (server, started) = try await reportingWithdrawal(of: request.definition) {
                try await create(Hetzner.Server.self, named: request.name, of: cluster, tags: tags, fields)
            }
            guard server.tags[Tag.token] == request.token else {
                throw SlipwayError(
                    .refused, doing: doing, cause: "the server with this name (ID \(server.id)) has another \(Tag.token) label",
                    hint: "it is left alone; find out in Hetzner Console where it comes from")
            }
            guard let started else { return try await finishCreating(server, of: cluster) }
            do {
                try await actions.wait(for: started)
                return try await powerOn(server, of: cluster)
            } catch let error as HetznerError where error.isFailedAction || error.lacksCapacity {
                // The server may lack its disk, network, firewall or host, and would block its name. It has never been used.
                try await delete(server)
                throw error
            }
        }
    }

    /// Reports a type that the location no longer has like one that is sold out, so that a pool goes on to its other types.
    private func reportingWithdrawal<Value>(of machine: DesiredMachine, _ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch var error as HetznerError where error.status == 400 || error.status == 422 {
            let type = try await serverTypes().first { $0.name == machine.instanceType }
            if type?.isAvailable(in: machine.zone, at: context.now()) != true { error.isOfWithdrawnType = true }
            throw error
        }
    }

    /// Completes a server whose actions are unknown, and may have failed unseen.
    private func finishCreating(_ server: Hetzner.Server, of cluster: ClusterIdentity) async throws -> MachineRecord {
        let current = try await settled(server)
        let network = try await part("network", of: cluster) { $0.network }
        let status = try await member(server.id, of: network)?.status
        if status == "error" { try await perform("detach_from_network", on: server, ["network": .int(network.id)]) }
        if status == "error" || status == nil {
            try await perform("attach_to_network", on: server, ["network": .int(network.id)], unless: { $0.address(in: network.id) != nil })
        }
        return try await start(current, of: cluster)
    }

    private func serverFields(_ request: MachineRequest) async throws -> JSONValue {
        let cluster = request.cluster
        let network = try await part("network", of: cluster) { $0.network }
        let firewall = try await part("firewall", of: cluster) { $0.firewall }
        let address = try await part("address of the API", of: cluster) { $0.accessAddress }
        var userData = UserData(
            machine: request.name, hostKey: request.hostKey, authorizedKeys: request.authorizedKeys,
            toolsCheck: request.toolsCheck.map { Self.appArmorCheck + $0 },
            proxy: request.proxy)
        userData.addNetwork(network.range, apiAddress: request.role == .controlPlane ? IPv4Address(address) : nil)
        let name = HetznerCloudSpec.resourceName(cluster)
        let key = try await shared(Hetzner.SSHKey.self, named: name, of: cluster, ["public_key": .string(Self.unusableKey())])
        let groupName = "\(name)-\(Self.placementGroup(of: request.definition))"
        let group = try await shared(Hetzner.PlacementGroup.self, named: groupName, of: cluster, ["type": "spread"])
        let image = MachineTemplate(tags: request.tags)?.image ?? HetznerCloudSpec.defaultImage
        let firewalls: JSONValue = [["firewall": .int(firewall.id)]]
        let publicNet: JSONValue = ["enable_ipv4": true, "enable_ipv6": false]
        return [
            "server_type": .string(request.instanceType), "location": .string(request.zone), "image": .string(image),
            "user_data": .string(userData.text), "ssh_keys": .array([.int(key)]), "networks": .array([.int(network.id)]),
            "firewalls": firewalls, "placement_group": .int(group), "public_net": publicNet,
            // An image may miss an interface that is added while it boots.
            "start_after_create": false,
        ]
    }

    /// Returns the name of a machine's placement group, without the cluster's prefix. A group holds ten servers, which is enough for any
    /// control plane. No two machines have the same pod range, so a group for every eight ranges never fills up, and nothing is counted.
    static func placementGroup(of machine: DesiredMachine) -> String {
        guard machine.role != .controlPlane else { return MachineRole.controlPlanePool }
        let index = Int(machine.podCIDR.base.rawValue) / machine.podCIDR.count
        return "workers-\(index / 8 % 32)"
    }

    /// Returns a public key whose private half is discarded. Without any key, Hetzner sets a root password and sends it by email. The real
    /// keys are in the user data, because they are rotated, and because a project accepts each key only once.
    private static func unusableKey() -> String {
        let key = Array(Curve25519.Signing.PrivateKey().publicKey.rawRepresentation)
        let blob: [UInt8] = SSHFields.encode("ssh-ed25519") + SSHFields.encode(number: 32) + key
        return "ssh-ed25519 \(Data(blob).base64EncodedString())"
    }

    /// Returns the ID of a resource that several servers refer to, and creates it for the first one.
    private func shared<Item: LabeledResource>(
        _ kind: Item.Type, named name: String, of cluster: ClusterIdentity, _ fields: JSONValue
    ) async throws -> Int {
        try await sharedLookups.runUnlessCancelled { () async throws -> Int in
            if let id = self.known.withLock({ $0.ids[name] }) { return id }
            let created = try await self.create(Item.self, named: name, of: cluster, fields)
            try await self.actions.wait(for: created.actions ?? [])
            self.known.withLock { $0.ids[name] = created.item.id }
            return created.item.id
        }
    }

    /// Starts a server once it has joined the network, and returns its record.
    /// - Parameter isOff: False for a server that runs already.
    func powerOn(_ server: Hetzner.Server, of cluster: ClusterIdentity, isOff: Bool = true) async throws -> MachineRecord {
        let network = try await part("network", of: cluster) { $0.network }
        let address = try await attachedAddress(of: server, in: network)
        if isOff { try await perform("poweron", on: server, unless: { $0.status == "starting" || $0.status == "running" }) }
        guard var record = server.record(address: address) else { throw Self.missing("server \(server.name)", of: cluster) }
        record.status = .running
        known.withLock { known in
            known.servers[cluster.token(of: server.name)] = (server.id, address)
            known.names[cluster.uid, default: [:]][server.id] = server.name
        }
        return record
    }

    /// Waits until the network has attached the server, and returns its address.
    func attachedAddress(of server: Hetzner.Server, in network: Hetzner.Network) async throws -> IPv4Address {
        let address = try await context.poll(every: .seconds(3), for: .seconds(300)) { () async throws -> IPv4Address? in
            let member = try await self.member(server.id, of: network)
            guard let member, member.status != "error" else {
                throw SlipwayError(
                    .failed, doing: "waiting for its private address", cause: "the server isn't attached to the network \(network.name)",
                    hint: "attach it in Hetzner Console with the address that it had, or replace the machine")
            }
            return member.status == "ok" ? member.ip : nil
        }
        guard let address else {
            throw HetznerError(operation: "attach_to_network", code: "timeout", message: "the server isn't attached after five minutes")
        }
        return address
    }

    /// Returns a server's membership of a network. One list serves all servers that are attached by then.
    private func member(_ server: Int, of network: Hetzner.Network) async throws -> Hetzner.Member? {
        try await sharedLookups.runUnlessCancelled { () async throws -> Hetzner.Member? in
            if let ip = self.known.withLock({ $0.attached[server] }) {
                return Hetzner.Member(id: server, type: "server", ip: ip, status: "ok")
            }
            let members = try await self.api.list(Hetzner.Member.self, at: "\(network.path)/members").filter { $0.type == "server" }
            self.known.withLock { known in
                for member in members where member.status == "ok" { known.attached[member.id] = member.ip }
            }
            return members.first { $0.id == server }
        }
    }
}
