import ClusterModel

/// One value for the machines of an instance group, with the fields that it came from.
struct GroupSetting<Value: Equatable> {
    let name: String
    let value: Value
    let sources: [KopsValue]
    let verdict: Verdict
}

/// The instance groups that become the control plane or one pool.
struct MachineGroup {
    let groups: [KopsObject]
    /// The group's path in report notes.
    let place: String
}

/// Converts the settings that the control plane and each pool have in common.
extension Conversion {
    mutating func convertMachineGroups() {
        if !input.isOnHetzner { convertCommonImage() }
        let sizes = Set(nodeGroups.map(Self.volumeSize))
        if sizes.count == 1, let size = sizes.first { aws.volumeSize = size }
        let controlPlane = MachineGroup(groups: groups(.controlPlane), place: "controlPlane")
        cluster.spec.controlPlane = converted(cluster.spec.controlPlane, from: controlPlane, hasOwnSize: sizes.count > 1)
        for (index, group) in groups(.node).enumerated() {
            let pool = MachineGroup(groups: [group], place: "pools[]")
            cluster.spec.pools[index] = converted(cluster.spec.pools[index], from: pool, hasOwnSize: sizes.count > 1)
        }
        let all: [any MachineGroupSpec] = [cluster.spec.controlPlane] + cluster.spec.pools
        if !input.isOnHetzner, aws.image == nil, all.contains(where: { $0.image == nil }), AWSPartition(assumedFor: aws.region) != .standard
        {
            notes.append("create finds no default image in China and GovCloud: set aws.image")
        }
        if all.contains(where: { $0.files != nil || $0.setupScript != nil }) {
            notes.append("files and setupScript are stored unencrypted with the spec: take any secrets out of them")
        }
    }

    private mutating func converted<Spec: MachineGroupSpec>(_ spec: Spec, from machines: MachineGroup, hasOwnSize: Bool) -> Spec {
        var spec = spec
        if !input.isOnHetzner {
            let size = convertVolumeSize(of: machines, to: hasOwnSize ? "\(machines.place).volumeSize" : "aws.volumeSize")
            if hasOwnSize { spec.volumeSize = size }
            convertLaunchSettings(of: machines, volumeSize: size, in: &spec)
            if aws.image == nil { spec.image = convertImage(of: machines) }
            spec.tags = convertTags(of: machines)
        }
        spec.kubelet = convertKubelet(of: machines)
        (spec.files, spec.setupScript) = convertFiles(of: machines)
        let staticPods = "/etc/kubernetes/manifests"
        if spec.kubelet?["staticPodPath"] == nil, spec.files?.contains(where: { $0.path.hasPrefix("\(staticPods)/") }) == true,
            let group = machines.groups.first
        {
            spec.kubelet = (spec.kubelet ?? [:]).merging(["staticPodPath": .string(staticPods)]) { $1 }
            ledger.choose(
                "staticPodPath is \(staticPods), so that your static pods run", for: group.spec["kubelet.podManifestPath"], of: group)
        }
        return spec
    }

    /// Returns the settings that all of the groups have, with their sources in every group, and records every setting's verdict.
    mutating func shared<Value>(
        by machines: MachineGroup, _ settings: (inout Conversion, KopsObject) -> [GroupSetting<Value>]
    ) -> [GroupSetting<Value>] {
        let lists = machines.groups.map { settings(&self, $0) }
        func isShared(_ setting: GroupSetting<Value>) -> Bool {
            lists.allSatisfy { list in list.contains { $0.name == setting.name && $0.value == setting.value } }
        }
        let uneven = Verdict.lost("the control plane's groups differ in this: to use it for all of them, add it to controlPlane")
        for setting in lists.joined() { record(setting, isShared(setting) ? setting.verdict : uneven) }
        return (lists.first ?? []).filter(isShared).map { setting in
            let sources = lists.joined().filter { $0.name == setting.name }.flatMap(\.sources)
            return GroupSetting(name: setting.name, value: setting.value, sources: sources, verdict: setting.verdict)
        }
    }

    mutating func record<Value>(_ setting: GroupSetting<Value>, _ verdict: Verdict) {
        for source in setting.sources { ledger.record(all: source, verdict) }
    }

    // MARK: Images

    private static let debian = "Debian \(AWSImage.debianRelease)"
    private static let needsApt = "it must be Debian or Ubuntu"

    /// Prefixes of the official and kops' Debian and Ubuntu images. Any other image may contain something that users depend on.
    private static let stockImages = [
        "099720109477/", "136693071363/", "ubuntu/", "debian10/", "debian11/", "debian12/", "debian13/", "kope.io/",
        "ssm:/aws/service/canonical/", "ssm:/aws/service/debian/",
    ]

    private static func isStock(_ name: String) -> Bool { stockImages.contains { name.hasPrefix($0) } }

    /// Returns the user's own image that all of the groups have. A name must show that the image is Debian or Ubuntu.
    private static func ownImage(of groups: [KopsObject]) -> AWSImage? {
        let names = Set(groups.map { $0.spec["image"].text ?? "" })
        guard names.count == 1, let name = names.first, !isStock(name) else { return nil }
        let isUsable = name.hasPrefix("ami-") || name.contains(/(?i)^([0-9]{12}\/|ssm:).*(debian|ubuntu)/)
        return isUsable ? AWSImage(name) : nil
    }

    private mutating func convertCommonImage() {
        aws.image = Self.ownImage(of: nodeGroups)
        guard aws.image != nil else { return }
        for group in nodeGroups { ledger.record(group.spec["image"], .carried("aws.image: \(Self.needsApt)")) }
    }

    private mutating func convertImage(of machines: MachineGroup) -> AWSImage? {
        let image = Self.ownImage(of: machines.groups)
        let place = "\(machines.place).image"
        for group in machines.groups {
            let field = group.spec["image"]
            if image != nil {
                ledger.record(field, .carried("\(place): \(Self.needsApt)"))
            } else if let name = field.text {
                let note = "the machines run \(Self.debian): set \(place) to use another Debian or Ubuntu image"
                ledger.record(field, Self.isStock(name) ? .changed(note) : .lost(note))
            } else {
                ledger.choose("the machines run \(Self.debian)", for: field, of: group)
            }
        }
        return image
    }

    // MARK: Volumes

    /// Keeps kops' defaults, which are far larger than Slipway's, because images and pods may rely on the space.
    private static func volumeSize(of group: KopsObject) -> Int {
        guard let given = group.spec["rootVolumeSize"].number, given > 0 else { return group.role == .node ? 128 : 64 }
        return min(max(given, 8), 16_384)
    }

    private mutating func convertVolumeSize(of machines: MachineGroup, to place: String) -> Int? {
        guard let size = machines.groups.map(Self.volumeSize).max() else { return nil }
        for group in machines.groups {
            let field = group.spec["rootVolumeSize"]
            if let given = field.number {
                ledger.record(field, given == size ? .carried(place) : .changed("\(place) is \(size) GiB"))
            } else {
                ledger.choose("\(place) is \(size) GiB", for: field, of: group)
            }
        }
        return size
    }

    private mutating func convertLaunchSettings<Spec: MachineGroupSpec>(of machines: MachineGroup, volumeSize: Int?, in spec: inout Spec) {
        var trial = PoolSpec(name: "a", zones: ["us-east-1a"], count: 1, instanceType: Self.defaultType)
        trial.volumeSize = volumeSize
        var fields: [(old: String, name: String, path: WritableKeyPath<PoolSpec, Int?>)] = [
            ("rootVolumeIops", "volumeIOPS", \.volumeIOPS), ("rootVolumeThroughput", "volumeThroughput", \.volumeThroughput),
        ]
        // kops raises the control plane's limit for its own controllers. Slipway's run on the host's network.
        if machines.groups.allSatisfy({ $0.role == .node }) {
            fields.append(("instanceMetadata.httpPutResponseHopLimit", "metadataHopLimit", \.metadataHopLimit))
        }
        for (old, name, path) in fields {
            let settings = shared(by: machines) { _, group -> [GroupSetting<Int>] in
                let field = group.spec[old]
                guard let value = field.number, value > 1 else { return [] }
                return [GroupSetting(name: name, value: value, sources: [field], verdict: .carried("\(machines.place).\(name)"))]
            }
            guard let setting = settings.first else { continue }
            trial[keyPath: path] = setting.value
            if let reason = Self.validationError(to: { $0.spec.pools = [trial] }) {
                trial[keyPath: path] = nil
                record(setting, .lost(reason))
            }
        }
        spec.volumeIOPS = trial.volumeIOPS
        spec.volumeThroughput = trial.volumeThroughput
        spec.metadataHopLimit = trial.metadataHopLimit
    }
}
