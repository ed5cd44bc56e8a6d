import ClusterModel

/// Converts instance groups: the control plane, the bastion, and settings shared by all machines.
extension Conversion {
    func groups(_ role: KopsObject.Role) -> [KopsObject] { input.all(.group).filter { $0.role == role } }

    /// The groups whose machines become nodes.
    var nodeGroups: [KopsObject] { groups(.controlPlane) + groups(.node) }

    mutating func convertGroups() {
        for group in input.all(.group) where group.role == nil {
            ledger.lose(all: group.root, "there are no machines of this role: the control plane runs all of its components")
        }
        for label in input.all(.group).flatMap({ $0.root["metadata.labels"].children }) where label.key.hasPrefix("spotinst.io/") {
            ledger.record(label, .lost("Spotinst does not manage the machines: set each pool's count, instanceType and spot"))
        }
        convertTopology()
        convertControlPlane()
        cluster.spec.pools = []
        for group in groups(.node) { convertPool(group) }
        convertBastion()
        convertImage()
        convertVolumeSize()
    }

    private mutating func convertControlPlane() {
        let groups = self.groups(.controlPlane)
        let etcd = old["etcdClusters"].children
        let main = etcd.first { $0["name"].text == "main" } ?? etcd.first
        let listed = main?["etcdMembers"].children.count ?? 0
        let members = listed > 0 ? listed : groups.count
        let count = min(members.isMultiple(of: 2) ? members + 1 : members, 7)
        let counted: Verdict =
            count == members ? .carried("controlPlane.count") : .changed("controlPlane.count is \(count): it is odd, and at most 7")
        for member in etcd.flatMap({ $0["etcdMembers"].children }) { ledger.record(member["instanceGroup"], counted) }

        let types = groups.compactMap { Self.instanceTypes(of: $0).first }
        let type = types.max { Self.size(of: $0) < Self.size(of: $1) } ?? Self.defaultType
        var zones: Set<String> = []
        for group in groups {
            zones.formUnion(convertZones(of: group, to: "controlPlane.zones"))
            convertType(of: group, to: type, at: "controlPlane.instanceType")
            ledger.record(group.spec["role"], .carried("controlPlane"))
            for key in ["minSize", "maxSize"] where group.spec[key].number != nil { ledger.record(group.spec[key], counted) }
        }
        cluster.spec.controlPlane = ControlPlaneSpec(count: count, zones: zones.sorted(), instanceType: type)
        aws.region = zones.min().flatMap { AWSZone.region(of: $0) } ?? ""
        notes.append("kops copied etcd's backups to its state store. Here they stay on the machines, until you set backups.store")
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
        if !others.isEmpty, !given.isEmpty, Set(given).isSubset(of: [type] + others) {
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

    /// Ranks a type by the size in its name. Differences between families are ignored, because only AWS knows them.
    private static func size(of type: String) -> Int {
        let name = String(type.split(separator: ".").last ?? "")
        let small = ["nano", "micro", "small", "medium", "large", "xlarge"]
        if let place = small.firstIndex(of: name) { return place }
        guard let factor = UInt16(name.prefix(while: \.isNumber)) else { return name.hasPrefix("metal") ? Int.max : 0 }
        return small.count + Int(factor)
    }

    // MARK: Settings shared by all machines

    private mutating func convertImage() {
        let images = nodeGroups.map { $0.spec["image"] }
        let names = Set(images.map { $0.text ?? "" })
        if names.count == 1, let name = names.first, name.hasPrefix("ami-") { aws.image = AWSImage(name) }
        let debian = "Debian \(AWSImage.debianRelease)"
        for image in images {
            guard let name = image.text else { continue }
            if aws.image != nil {
                ledger.record(image, .carried("aws.image: it needs apt, or all packages that Slipway installs"))
            } else if Self.stockImages.contains(where: { name.hasPrefix($0) }) {
                ledger.record(image, .changed("machines run \(debian): set aws.image to use another image"))
            } else {
                ledger.record(image, .lost("all machines run \(debian): aws.image can set one Debian or Ubuntu image for all of them"))
            }
        }
        if aws.image == nil, AWSPartition(assumedFor: aws.region) != .standard {
            notes.append("create finds no default image in China and GovCloud: set aws.image")
        }
    }

    /// Prefixes of the official and kops' Debian and Ubuntu images. Any other image may contain something that users depend on.
    private static let stockImages = [
        "099720109477/", "136693071363/", "ubuntu/", "debian10/", "debian11/", "kope.io/", "ssm:/aws/service/canonical/",
        "ssm:/aws/service/debian/",
    ]

    private mutating func convertVolumeSize() {
        // Keep kops' defaults, which are far larger than Slipway's, because images and pods may rely on the space.
        let sizes: [Int] = nodeGroups.map { group in
            let given = group.spec["rootVolumeSize"].number ?? 0
            if given > 0 { return given }
            return group.role == .node ? 128 : 64
        }
        let size = min(max(sizes.max() ?? 0, 8), 16_384)
        aws.volumeSize = size
        for group in nodeGroups {
            let field = group.spec["rootVolumeSize"]
            guard let given = field.number else { continue }
            ledger.record(field, given == size ? .carried("aws.volumeSize") : .changed("aws.volumeSize is \(size), for all machines"))
        }
    }
}
