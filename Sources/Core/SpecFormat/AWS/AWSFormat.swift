import ClusterModel

/// The spec format for clusters on AWS.
struct AWSFormat: CloudFormat {
    /// The allowed sizes in GiB, from the minimum for a root volume to the maximum of gp3.
    static let volumeSizes = 8...16_384
    static let podMTUs = 1280...9001

    var field: SpecField<CloudSpec> {
        SpecField("aws", \.aws, blank: AWSCloudSpec(region: ""), AWSCloudSpec.fields, example: "{region: us-east-1}")
    }

    var starter: StarterSpec.Cloud {
        StarterSpec.Cloud(
            note: "Credentials come from the same places as the AWS CLI's. The zones select the region.",
            zones: ["us-east-1a", "us-east-1b", "us-east-1c"], needsAccess: true, zonesInRegion: AWSZone.usualZones)
    }

    var machineRange: (path: FieldPath, what: String, title: String) { (.vpcCIDR, "the VPC", "the VPC's range") }

    func filled(_ spec: ClusterSpec, given: Set<FieldPath>) -> CloudSpec {
        var aws = spec.cloud.aws ?? AWSCloudSpec(region: "")
        if !given.contains(.awsRegion) { aws.region = spec.controlPlane.zones.first.flatMap { AWSZone.region(of: $0) } ?? "" }
        return CloudSpec(provider: .aws, aws: aws)
    }

    func check(_ rules: inout SpecRules) { rules.checkAWS() }

    func zoneProblem(_ zone: String, in spec: ClusterSpec) -> SpecTextProblem? {
        let region = spec.cloud.aws?.region ?? ""
        guard let own = AWSZone.region(of: zone) else {
            return SpecTextProblem("\(TerminalText.quoted(zone)) is not a valid availability zone name", "for example us-east-1a")
        }
        guard AWSZone.isRegion(region), own != region else { return nil }
        return SpecTextProblem("the zone \(TerminalText.quoted(zone)) is not in the region \(region)", "zones of one region")
    }

    func instanceTypeProblem(_ type: String) -> SpecTextProblem? {
        let parts = type.split(separator: ".", omittingEmptySubsequences: false)
        let isName =
            parts.count == 2
            && parts.allSatisfy { !$0.isEmpty && $0.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") } }
        return isName ? nil : SpecTextProblem("\(TerminalText.quoted(type)) is not a valid instance type name", "for example t3.medium")
    }
}

extension SpecRules {
    fileprivate mutating func checkAWS() {
        guard let aws = spec.cloud.aws else { return }
        // An omitted region is derived from the zones. Invalid zones are reported at their own location.
        let followsFromZones = spec.controlPlane.zones.first.flatMap { AWSZone.region(of: $0) } != nil
        if isWritten(.awsRegion) || followsFromZones, !AWSZone.isRegion(aws.region) {
            error(
                .awsRegion, "\(TerminalText.quoted(aws.region)) is not a valid region name", "for example us-east-1",
                related: [.controlPlaneZones])
        }
        let sizes: [(Int?, FieldPath)] =
            [(aws.volumeSize, FieldPath.volumeSize)] + groups.map { ($0.group.volumeSize, $0.path.field("volumeSize")) }
        for case (let size?, let path) in sizes where !AWSFormat.volumeSizes.contains(size) {
            error(
                path, "a root volume of \(size) GiB is out of range",
                "\(AWSFormat.volumeSizes.lowerBound) to \(AWSFormat.volumeSizes.upperBound)")
        }
        if let mtu = aws.podMTU, !AWSFormat.podMTUs.contains(mtu) {
            error(
                FieldPath.aws.field("podMTU"), "an MTU of \(mtu) is out of range",
                "\(AWSFormat.podMTUs.lowerBound) to \(AWSFormat.podMTUs.upperBound)")
        }
        for (group, path) in groups { checkLaunchSettings(of: group, volumeSize: group.volumeSize ?? aws.volumeSize, at: path) }
        if (spec.controlPlane.metadataHopLimit ?? 1) > 1 {
            warning(
                .controlPlane.field("metadataHopLimit"), "every pod on the control plane can use its IAM role",
                "leave it out: Slipway's add-ons don't need it")
        }
        if spec.network.egress == false {
            error(
                .egress, "machines on AWS always have internet access: the network is created with it", "set egress: true, or leave it out")
        }
        checkTopology(aws)
        checkRecord(aws)
        checkEnterpriseRules(aws)
        checkTokenIssuer(aws)
        let count = spec.access.api.count + spec.access.ssh.count + 2
        if count > 50 {
            error(.access, "\(count) ranges exceed a security group's limit on rules", "fewer, wider ranges")
        }
    }

    /// Checks EC2's limits. A gp3 volume has at most 500 IOPS per GiB, and 1 MiB/s per four IOPS.
    private mutating func checkLaunchSettings(of group: any MachineGroupSpec, volumeSize: Int, at path: FieldPath) {
        let iops = MachineTemplate.baselineIOPS
        let throughput = MachineTemplate.baselineThroughput
        let limits: [(name: String, value: Int?, least: Int, most: Int, bound: String)] = [
            ("volumeIOPS", group.volumeIOPS, iops, min(max(volumeSize, 8), 160) * 500, " for a volume of \(volumeSize) GiB"),
            (
                "volumeThroughput", group.volumeThroughput, throughput, min(max(group.volumeIOPS ?? iops, iops) / 4, 2000),
                " with these IOPS"
            ),
            ("metadataHopLimit", group.metadataHopLimit, 1, 64, ""),
        ]
        for case (let name, let value?, let least, let most, let bound) in limits where value < least || value > most {
            error(path.field(name), "\(name) is out of range", "\(least) to \(most)\(bound)")
        }
    }
}

extension FieldPath {
    static let aws = cloud.field("aws")
}
