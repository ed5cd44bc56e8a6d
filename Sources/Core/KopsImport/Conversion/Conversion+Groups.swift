import ClusterModel

/// Converts instance groups: the control plane, the bastion, and instance types.
extension Conversion {
    func groups(_ role: KopsObject.Role) -> [KopsObject] { input.all(.group).filter { $0.role == role } }

    /// The groups whose machines become nodes.
    var nodeGroups: [KopsObject] { groups(.controlPlane) + groups(.node) }

    mutating func convertGroups() throws {
        for group in input.all(.group) where group.role == nil {
            ledger.lose(all: group.root, "there are no machines of this role: the control plane runs all of its components")
        }
        for label in input.all(.group).flatMap({ $0.root["metadata.labels"].children }) where label.key.hasPrefix("spotinst.io/") {
            ledger.record(label, .lost("Spotinst does not manage the machines: set each pool's count, instanceType and spot"))
        }
        if !input.isOnHetzner { convertTopology() }
        try convertControlPlane()
        cluster.spec.pools = []
        for group in groups(.node) { try convertPool(group) }
        convertBastion()
    }

    private mutating func convertControlPlane() throws {
        let groups = self.groups(.controlPlane)
        let etcd = old["etcdClusters"].children
        let main = etcd.first { $0["name"].text == "main" } ?? etcd.first
        let listed = main?["etcdMembers"].children.count ?? 0
        let members = listed > 0 ? listed : groups.count
        let count = min(members.isMultiple(of: 2) ? members + 1 : members, 7)
        let counted: Verdict =
            count == members ? .carried("controlPlane.count") : .changed("controlPlane.count is \(count): it is odd, and at most 7")
        for member in etcd.flatMap({ $0["etcdMembers"].children }) { ledger.record(member["instanceGroup"], counted) }
        if listed == 0 { choose("controlPlane.count is \(count)", for: "etcdClusters") }

        let types = groups.compactMap { currentType(of: $0) }
        let type = types.max { Self.size(of: $0) < Self.size(of: $1) } ?? provider.traits.defaultInstanceType
        var zones: Set<String> = []
        for group in groups {
            zones.formUnion(try convertZones(of: group, to: "controlPlane.zones"))
            convertType(of: group, to: type, at: "controlPlane.instanceType")
            ledger.record(group.spec["role"], .carried("controlPlane"))
            convertControlPlaneDefaults(of: group)
            for key in ["minSize", "maxSize"] where group.spec[key].number != nil { ledger.record(group.spec[key], counted) }
        }
        cluster.spec.controlPlane = ControlPlaneSpec(count: count, zones: zones.sorted(), instanceType: type)
        aws.region = zones.min().flatMap { AWSZone.region(of: $0) } ?? ""
        notes.append("kops copied etcd's backups to its state store. Here they stay on the machines, until you set backups.store")
    }

    /// Accounts for the two settings that `kops create cluster` used to write into every control plane group for its own use.
    private mutating func convertControlPlaneDefaults(of group: KopsObject) {
        for label in group.spec["nodeLabels"].children where label.key == "kops.k8s.io/instancegroup" {
            ledger.record(label, .changed("the control plane is one group, whose nodes have the label slipway.dev/pool=control-plane"))
        }
        // More hops let kops' controllers use the machine's role. If the user added permissions to that role, other pods used it too.
        let grants = ["additionalPolicies", "externalPolicies"].flatMap { old[$0].children }
        let hasGrants = group.spec["iam.profile"].exists || grants.contains { KopsObject.Role($0.key) == .controlPlane }
        let hops = group.spec["instanceMetadata.httpPutResponseHopLimit"]
        if (hops.number ?? 0) > 1, !hasGrants {
            ledger.record(hops, .changed("the controllers that use the control plane's role run on the host's network. Other pods cannot"))
        }
    }

    private mutating func convertBastion() {
        for group in groups(.bastion) {
            guard aws.isPrivate else {
                ledger.lose(all: group.spec, "machines in public subnets have no bastion: log in to them from access.ssh")
                continue
            }
            let type = aws.bastionType ?? Self.instanceTypes(of: group).first ?? SpecDefaults.bastionType
            aws.bastionType = type
            convertType(of: group, to: type, at: "aws.bastionType")
            ledger.record(group.spec["role"], .carried("aws.bastionType"))
            let own = ["minSize", "maxSize", "image", "rootVolumeSize", "associatePublicIp"].map { group.spec[$0] }
            for field in own + group.spec["subnets"].children + group.spec["zones"].children {
                ledger.record(field, .changed("there is one bastion, which Slipway places and sets up"))
            }
        }
    }

    // MARK: Instance types

    /// Returns the group's instance types in kops' order of preference.
    static func instanceTypes(of group: KopsObject) -> [String] {
        let mixed = group.spec["mixedInstancesPolicy.instances"].children.compactMap(\.text)
        return mixed.isEmpty ? machineTypes(of: group) : mixed
    }

    private static func machineTypes(of group: KopsObject) -> [String] {
        (group.spec["machineType"].text ?? "").split(whereSeparator: { $0 == "," || $0 == " " }).map { String($0) }
    }

    mutating func convertType(of group: KopsObject, to type: String, others: [String] = [], at place: String) {
        let carried = Verdict.carried(place)
        let changed = Verdict.changed("\(place) is \(TerminalText.clean(type))")
        let given = Self.machineTypes(of: group)
        if Self.instanceTypes(of: group).isEmpty {
            ledger.choose(changed.note, for: group.spec["machineType"], of: group)
        } else if !others.isEmpty, !given.isEmpty, Set(given).isSubset(of: [type] + others) {
            ledger.record(group.spec["machineType"], given.first == type ? carried : changed)
        } else if given.count > 1 {
            ledger.record(group.spec["machineType"], .lost("\(changed.note): for other types, add pools"))
        } else if let only = given.first {
            ledger.record(group.spec["machineType"], only == type ? carried : changed)
        }
        if let first = group.spec["mixedInstancesPolicy.instances"].children.first, let text = first.text {
            ledger.record(first, text == type ? carried : changed)
        }
    }

    /// Ranks a type by the size in its name. Differences between families are ignored, because only the cloud knows them.
    private static func size(of type: String) -> Int {
        // Hetzner's names end with a number that grows with the size, as in cpx32.
        if let number = Int(type.drop(while: \.isLetter)) { return number }
        let name = String(type.split(separator: ".").last ?? "")
        let small = ["nano", "micro", "small", "medium", "large", "xlarge"]
        if let place = small.firstIndex(of: name) { return place }
        guard let factor = UInt16(name.prefix(while: \.isNumber)) else { return name.hasPrefix("metal") ? Int.max : 0 }
        return small.count + Int(factor)
    }
}
