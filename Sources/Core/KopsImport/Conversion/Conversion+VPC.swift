import ClusterModel

/// An item of kops' `subnets`.
private struct Subnet {
    let fields: KopsValue
    let zone: String?

    /// - Parameter zones: The zones of all subnets. kops asks AWS for the zone of an existing subnet, so the files may lack it. Its
    ///   name then usually ends with the zone, and `create` checks the guess before it builds anything.
    init(fields: KopsValue, zones: [String]) {
        self.fields = fields
        let name = fields["id"].exists ? fields["name"].text ?? "" : ""
        zone = fields["zone"].text ?? zones.first { name.hasSuffix($0) }
    }

    var name: String? { fields["name"].text }
    var range: IPv4CIDR? { fields["cidr"].range }
    var isPrivate: Bool { fields["type"].text == "Private" || fields["type"].text == "DualStack" }
    /// The ID of a pre-existing subnet, which kops didn't create and won't delete.
    var id: String? { fields["id"].text.flatMap { AWSID.isSubnet($0) ? $0 : nil } }
}

/// Chooses where the new machines go: in the old subnets, in new subnets of the old VPC, or in a new VPC.
extension Conversion {
    private var allSubnets: [Subnet] {
        let items = old["subnets"].children
        let zones = items.compactMap { $0["zone"].text }
        return items.map { Subnet(fields: $0, zones: zones) }
    }

    /// The old VPC's ranges that appear in the input.
    var oldRanges: [IPv4CIDR] { vpcRanges + allSubnets.compactMap(\.range) }

    private var vpcRangeFields: [KopsValue] { ([old["networkCIDR"]] + old["additionalNetworkCIDRs"].children).filter { $0.range != nil } }
    private var vpcRanges: [IPv4CIDR] { vpcRangeFields.compactMap(\.range) }

    /// Returns a group's subnets. A group that lists none uses all non-utility subnets, limited to its zones if it has any.
    private func subnets(of group: KopsObject) -> [Subnet] {
        let names = group.spec["subnets"].children.compactMap(\.text)
        guard names.isEmpty else { return allSubnets.filter { names.contains($0.name ?? "") } }
        let zones = group.spec["zones"].children.compactMap(\.text)
        return allSubnets.filter { $0.fields["type"].text != "Utility" && (zones.isEmpty || zones.contains($0.zone ?? "")) }
    }

    mutating func convertZones(of group: KopsObject, to place: String) throws -> [String] {
        if input.isOnHetzner { return [try convertLocation(of: group, to: place)] }
        let own = subnets(of: group).filter { $0.zone != nil }
        for item in group.spec["subnets"].children {
            guard let subnet = own.first(where: { $0.name == item.text }) else {
                let flaw = allSubnets.contains { $0.name == item.text } ? "has no zone" : "is not among the cluster's subnets"
                guard own.isEmpty else {
                    ledger.record(item, .lost("this subnet \(flaw): add its zone to \(place)"))
                    continue
                }
                throw ImportError(
                    .refused, "\(group.title) is in the subnet \(TerminalText.quoted(item.text ?? "")), which \(flaw)",
                    hint: "list it with its zone in the Cluster's subnets, or correct the group")
            }
            let mixed = Verdict.lost("all machines are in private subnets, as some were: reach these through a load balancer")
            ledger.record(item, subnet.isPrivate == aws.isPrivate ? .carried(place) : mixed)
        }
        let zones = Set(own.compactMap(\.zone))
        for item in group.spec["zones"].children where zones.contains(item.text ?? "") { ledger.record(item, .carried(place)) }
        guard !zones.isEmpty else {
            throw ImportError(
                .refused, "the cluster has no subnet for \(group.title)", hint: "list one with its zone in the Cluster's subnets")
        }
        if group.spec["subnets"].children.isEmpty, group.spec["zones"].children.isEmpty {
            ledger.choose("\(place) has the zones of all subnets", for: group.spec["subnets"], of: group)
        }
        return zones.sorted()
    }

    /// Converts the topology. A mix of public and private subnets becomes private, which exposes nothing new.
    mutating func convertTopology() {
        let isPrivate = nodeGroups.contains { subnets(of: $0).contains(where: \.isPrivate) }
        if isPrivate { aws.topology = .private }
        for group in nodeGroups {
            let field = group.spec["associatePublicIp"]
            guard let isWanted = field.flag else { continue }
            if isWanted != isPrivate {
                ledger.record(field, .carried("aws.topology"))
            } else if isPrivate {
                ledger.record(field, .changed("machines in private subnets have no public addresses"))
            } else {
                ledger.record(field, .lost("machines in public subnets have public addresses: set aws.topology to private"))
            }
        }
        // Without a load balancer, the API's name pointed to the machines' own addresses.
        let isHidden = groups(.controlPlane).flatMap { subnets(of: $0) }.allSatisfy { $0.isPrivate }
        if isPrivate, isHidden, old["api.dns"].exists, !old["api.loadBalancer"].exists {
            aws.apiExposure = .internal
            ledger.record(old["api.dns"], .changed("the API is behind an internal load balancer: it had no public address"))
        }
        let exposure = old["api.loadBalancer.type"]
        if exposure.text == "Internal" { aws.apiExposure = .internal }
        if exposure.text == "Internal" || exposure.text == "Public" {
            ledger.record(exposure, .carried("aws.apiExposure"))
        } else if aws.apiExposure != .internal {
            choose("aws.apiExposure is internetFacing, for the ranges in access.api", for: "api.loadBalancer.type")
        }
    }

    mutating func convertVPC(given: String?) throws {
        let named = old["networkID"].text.flatMap { AWSID.isVPC($0) ? $0 : nil }
        if let given, !AWSID.isVPC(given) {
            throw ImportError(
                .usage, "\(TerminalText.quoted(given)) is not a valid VPC id", hint: "for example --vpc vpc-0123456789abcdef0")
        }
        if let given, let named, given != named {
            throw ImportError(.usage, "the cluster is in \(named), not in \(given)", hint: "leave out --vpc")
        }
        if let vpc = given ?? named {
            if shareSubnets() || useFreeRange() {
                aws.vpcID = vpc
                if named != nil { ledger.record(old["networkID"], .carried("aws.vpcID")) } else { warnAboutSharedVPC(vpc) }
            } else {
                useNewVPC()
                let note = "the files show no free range in \(vpc), so the VPC is new: peer the two, or set aws.vpcID and aws.vpcCIDR"
                if named != nil { ledger.record(old["networkID"], .lost(note)) } else { notes.append(note) }
            }
        } else {
            useNewVPC()
            notes.append("the cluster gets a new VPC. To put it beside the old one and its databases, pass that VPC's id with --vpc")
        }
        recordSubnets()
    }

    private mutating func warnAboutSharedVPC(_ vpc: String) {
        let tag = "kubernetes.io/cluster/\(TerminalText.clean(input.cluster.name))"
        notes.append(
            "kops created \(vpc), and would try to delete it under the new cluster: first change the tag \(tag) from owned to shared, "
                + "on the VPC, its internet gateway and its DHCP options")
    }

    /// Reuses the old subnets if every zone has the ones that the new cluster needs and kops owns none of them. Returns whether it did.
    private mutating func shareSubnets() -> Bool {
        let isPrivate = aws.isPrivate
        let used = nodeGroups.flatMap { subnets(of: $0) }
        let machines = Self.firstOfEachZone(used.filter { $0.isPrivate == isPrivate })
        guard !used.isEmpty, used.allSatisfy({ machines[$0.zone ?? ""] != nil }) else { return false }
        let zones = cluster.spec.controlPlane.zones
        let needsEdge = isPrivate && (aws.apiExposure == .internetFacing || aws.bastionType != nil)
        let edge = Self.firstOfEachZone(allSubnets.filter { needsEdge && !$0.isPrivate && zones.contains($0.zone ?? "") })
        guard !needsEdge || edge.count == zones.count else { return false }
        let ranges = machines.values.compactMap(\.range) + edge.values.compactMap(\.range)
        var candidates = vpcRanges
        if let base = ranges.map(\.base).min() {
            for prefix in Self.vpcPrefixes.reversed() {
                let start = IPv4Address(rawValue: base.rawValue & IPv4CIDR.mask(prefix))
                if let range = IPv4CIDR(base: start, prefix: prefix) { candidates.append(range) }
            }
        }
        let fitting = candidates.filter { Self.vpcPrefixes.contains($0.prefix) }
        guard let range = fitting.first(where: { whole in ranges.allSatisfy { whole.contains($0) } }) else { return false }
        aws.vpcCIDR = range
        aws.subnets = machines.compactMapValues(\.id)
        if needsEdge { aws.publicSubnets = edge.compactMapValues(\.id) }
        // The cloud controller skips subnets that have only another cluster's tag, and kops tags the subnets that it shares.
        notes.append("tag the subnets kubernetes.io/cluster/\(cluster.name)=shared, or Services' load balancers may not find them")
        return true
    }

    private static let vpcPrefixes: ClosedRange<Int> = CloudProvider.aws.traits.machineRangePrefixes

    private static func firstOfEachZone(_ subnets: [Subnet]) -> [String: Subnet] {
        var found: [String: Subnet] = [:]
        for subnet in subnets where subnet.id != nil {
            if let zone = subnet.zone, found[zone] == nil { found[zone] = subnet }
        }
        return found
    }

    /// Picks the largest range in the VPC that the old cluster's subnets don't use. Returns false if there is none.
    private mutating func useFreeRange() -> Bool {
        let used = allSubnets.compactMap(\.range)
        // A subnet without a range could be anywhere.
        guard used.count == allSubnets.count else { return false }
        let smallest = aws.isPrivate ? DesiredAWSNetwork.smallestPrivateVPC : Self.vpcPrefixes.upperBound
        for prefix in Self.vpcPrefixes.lowerBound...smallest {
            // Skip ranges wider than a /8: no VPC is that wide, and the search would be slow.
            for whole in vpcRanges where (8...prefix).contains(whole.prefix) {
                for index in 0..<(1 << (prefix - whole.prefix)) {
                    guard let part = whole.subrange(prefix: prefix, at: index), !used.contains(where: { $0.overlaps(part) }) else {
                        continue
                    }
                    aws.vpcCIDR = part
                    notes.append("aws.vpcCIDR is \(part), which the old cluster's files do not use: check that no other subnet does")
                    return true
                }
            }
        }
        return false
    }

    /// Picks a range for a new VPC that can be peered with the old one.
    private mutating func useNewVPC() {
        let others = ["172.21.0.0/16", "10.20.0.0/16", "192.168.0.0/16"].compactMap { IPv4CIDR($0) }
        aws.vpcCIDR = Self.first(of: [SpecDefaults.vpcCIDR] + others, outside: oldRanges)
    }

    /// Returns the first candidate that overlaps nothing, or else the first candidate.
    static func first(of candidates: [IPv4CIDR], outside taken: [IPv4CIDR]) -> IPv4CIDR {
        candidates.first { range in !taken.contains { $0.overlaps(range) } } ?? candidates[0]
    }

    private mutating func recordSubnets() {
        let range = aws.vpcCIDR
        for field in vpcRangeFields {
            let isKept = aws.vpcID != nil && field.range == range
            ledger.record(field, isKept ? .carried("aws.vpcCIDR") : .changed("aws.vpcCIDR is \(range)"))
        }
        if old["networkCIDR"].range == nil { choose("aws.vpcCIDR is \(range)", for: "networkCIDR") }
        let shared: [String] = Array((aws.subnets ?? [:]).values) + Array((aws.publicSubnets ?? [:]).values)
        let own = Verdict.changed("the cluster gets its own subnets in \(range), in the zones of its machines")
        let unused = Verdict.changed("the cluster does not use this subnet: it takes at most one of each kind in a zone")
        for subnet in allSubnets {
            let isShared = shared.contains(subnet.id ?? "")
            let verdict: Verdict = isShared ? .carried("aws.subnets, aws.publicSubnets") : shared.isEmpty ? own : unused
            for key in ["name", "zone", "type", "cidr", "id", "egress", "publicIP"] where subnet.fields[key].text != nil {
                ledger.record(subnet.fields[key], verdict)
            }
            if subnet.fields["zone"].text == nil, let zone = subnet.zone {
                ledger.choose("the subnet is taken to be in \(TerminalText.clean(zone))", for: subnet.fields["zone"], of: input.cluster)
            }
            guard shared.isEmpty else { continue }
            if subnet.fields["id"].text != nil {
                ledger.record(subnet.fields["id"], .lost("existing subnets are used only if all zones have them: see aws.subnets"))
            }
            for key in ["egress", "publicIP"] where subnet.fields[key].text != nil {
                ledger.record(subnet.fields[key], .lost("traffic to the internet comes from new addresses: have partners allow them"))
            }
        }
    }
}
