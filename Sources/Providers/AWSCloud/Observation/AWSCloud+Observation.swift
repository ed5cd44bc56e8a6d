import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation
import Synchronization

extension AWSCloud {
    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        try await at(Address(.cluster, cluster.name), doing: "observing AWS") {
            let inventory = try await inventory(cluster)
            known.withLock {
                $0.observed[cluster.uid] = inventory
                $0.leftovers[cluster.uid] = nil
            }
            var observation = CloudObservation(machines: inventory.machines, routes: inventory.podRoutes)
            if let id = inventory.vpc?.vpcId, let cidr = inventory.vpc?.cidrBlock.flatMap({ IPv4CIDR($0) }) {
                // A partly created network has no endpoint yet. The planner detects that from its parts.
                let record =
                    inventory.record ?? NetworkRecord(id: id, cidr: cidr, gateway: cidr.address(at: 1) ?? cidr.base, apiAddress: "")
                observation.network = CloudObservation.Network(
                    record: record, isUp: true, tags: AWSTags.read(inventory.home?.tags ?? []), parts: inventory.parts)
            }
            observation.endpointMachines = inventory.endpointMachines
            return observation
        }
    }

    public func listMachines(_ cluster: ClusterIdentity) async throws -> [MachineRecord] {
        try await at(Address(.cluster, cluster.name), doing: "listing its machines") {
            var inventory = AWSInventory()
            inventory.instances = try await aws.instances(of: cluster)
            return inventory.machines
        }
    }

    public func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        try await at(machine.map { Address(.machine, $0) } ?? Address(.network, cluster.name), doing: "reading its tags") {
            guard let machine else {
                let owned = [AWSInventory.owned(cluster)]
                if let vpc = try await aws.pages(EC2.DescribeVpcsRequest(filters: owned)).flatMap(\.vpcs).first {
                    return AWSTags.read(vpc.tags)
                }
                // In a shared VPC, the tags are on the control plane's security group.
                let name = AWSNames(cluster: cluster).group(.controlPlane)
                let groups = try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: owned)).flatMap(\.securityGroups)
                return groups.first { $0.groupName == name }.map { AWSTags.read($0.tags) }
            }
            return try await aws.instances(of: cluster, tag: AWSTags.machine, machine).first.map { AWSTags.read($0.tags) }
        }
    }

    public func clusters() async throws -> [ClusterFootprint] {
        try await at(nil, doing: "looking for clusters on AWS") {
            let owned = [AWSInventory.filter("tag-key", Tag.clusterUID)]
            return try await withChildTasks { tasks in
                let vpcs = tasks.start { try await self.aws.pages(EC2.DescribeVpcsRequest(filters: owned)) }
                // A cluster in a shared VPC is found by its security groups.
                let groups = tasks.start { try await self.aws.pages(EC2.DescribeSecurityGroupsRequest(filters: owned)) }
                let instances = tasks.start { try await self.aws.instances(owned) }
                var found: [String: ClusterFootprint] = [:]
                func track(_ tags: [EC2.Tag], machine: String?) {
                    let tags = AWSTags.read(tags)
                    guard let uid = tags[Tag.clusterUID], let name = tags[Tag.cluster] else { return }
                    var footprint =
                        found[uid] ?? ClusterFootprint(identity: ClusterIdentity(name: name, uid: uid), store: nil, machines: [])
                    footprint.store = footprint.store ?? tags[Tag.store]
                    footprint.storeID = footprint.storeID ?? tags[Tag.storeID]
                    if let machine { footprint.machines.append(machine) }
                    found[uid] = footprint
                }
                for vpc in try await vpcs.value.flatMap(\.vpcs) { track(vpc.tags, machine: nil) }
                for group in try await groups.value.flatMap(\.securityGroups) { track(group.tags, machine: nil) }
                for instance in try await instances.value where instance.status != .terminated {
                    track(instance.tags, machine: AWSTags.read(instance.tags)[AWSTags.machine])
                }
                return found.values.sorted { ($0.identity.name, $0.identity.uid) < ($1.identity.name, $1.identity.uid) }
            }
        }
    }
}

extension AWSInventory {
    /// One record per machine name, sorted. Among instances with the same name, the oldest live one wins.
    var machines: [MachineRecord] {
        var best: [String: EC2.Instance] = [:]
        for instance in instances {
            guard let name = instance.machineName else { continue }
            if let known = best[name], !instance.isBetter(than: known) { continue }
            best[name] = instance
        }
        return best.values.compactMap(\.record).sorted { $0.name < $1.name }
    }

    /// Machine name by pod range.
    var podRoutes: [String: String] {
        let names = Dictionary(
            instances.compactMap { instance in instance.instanceId.flatMap { id in instance.machineName.map { (id, $0) } } },
            uniquingKeysWith: { first, _ in first })
        let stopped = Set(instances.filter { $0.status == .stopped }.compactMap(\.instanceId))
        // A route counts only if every machine route table points it to the same machine.
        let tables = machineTables
        var seen: [String: [String]] = [:]
        for route in tables.flatMap(\.routes) {
            // EC2 marks a route as a blackhole when its instance is gone, but also while the instance is merely stopped.
            guard let range = route.destinationCidrBlock, let instance = route.instanceId, let name = names[instance],
                route.state != "blackhole" || stopped.contains(instance)
            else { continue }
            seen[range, default: []].append(name)
        }
        return seen.compactMapValues { $0.count == tables.count && Set($0).count == 1 ? $0[0] : nil }
    }

    /// Sorted names of the machines that are healthy targets of all the cluster's load balancers.
    var endpointMachines: [String] {
        let groups = loadBalancers.values.filter { $0.group != nil }
        return machines.filter { $0.role == .controlPlane }.map(\.name).filter { name in
            guard let id = instances.first(where: { $0.machineName == name && $0.status == .running })?.instanceId else { return false }
            return !groups.isEmpty && groups.allSatisfy { $0.health[id] == "healthy" }
        }
    }
}

extension EC2.Instance {
    var machineName: String? { tags.first { $0.key == AWSTags.machine }?.value }
    var role: MachineRole? { tags.first { $0.key == Tag.role }?.value.flatMap(MachineRole.init(rawValue:)) }

    /// The EC2 state as a machine status. Transitional states map to the state that they lead to.
    var status: MachineRecord.Status {
        switch state?.name {
        case "pending", "running": .running
        case "stopping", "stopped": .stopped
        case "shutting-down", "terminated": .terminated
        default: .unknown
        }
    }

    func isBetter(than other: EC2.Instance) -> Bool {
        guard (status == .terminated) == (other.status == .terminated) else { return other.status == .terminated }
        return (launchTime ?? .distantFuture, instanceId ?? "") < (other.launchTime ?? .distantFuture, other.instanceId ?? "")
    }

    var zone: String { placement?.availabilityZone ?? "" }

    /// The machine's record, or nil if the instance is not a Slipway machine.
    var record: MachineRecord? {
        let tags = AWSTags.read(self.tags)
        guard let name = tags[AWSTags.machine], let id = instanceId, let role else {
            return nil
        }
        return MachineRecord(
            name: name, providerID: "aws:///\(zone)/\(id)", zone: zone, role: role, instanceType: instanceType ?? "",
            market: market,
            address: privateIpAddress.flatMap { IPv4Address($0) } ?? IPv4Address(rawValue: 0),
            accessAddress: publicIpAddress.flatMap { IPv4Address($0) }, status: status, tags: tags)
    }
}
