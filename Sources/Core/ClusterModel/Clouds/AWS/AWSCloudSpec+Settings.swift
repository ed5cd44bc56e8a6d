extension AWSCloudSpec: CloudSettings {
    public var cloudRegion: String? { region }
    public var machineRange: IPv4CIDR? { vpcCIDR }
    public var make: MachineTemplate? { MachineTemplate(image: image.map { "\($0)" }, volumeSize: volumeSize) }

    func applying(_ make: MachineTemplate) -> AWSCloudSpec {
        var copy = self
        copy.image = make.image.flatMap { AWSImage($0) }
        copy.volumeSize = make.volumeSize
        return copy
    }

    public func immutableChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
        guard let old = old.aws else { return nil }
        let subnets =
            Self.changedSubnet(old.subnets, subnets, "subnets") ?? Self.changedSubnet(old.publicSubnets, publicSubnets, "publicSubnets")
        let changes: [Reason?] = [
            Self.change("region", old.region, region),
            Self.change("vpcID", old.vpcID ?? "one of its own", vpcID ?? "one of its own"),
            Self.change("vpcCIDR", "\(old.vpcCIDR)", "\(vpcCIDR)"),
            subnets,
            Self.change("topology", (old.topology ?? .public).rawValue, (topology ?? .public).rawValue),
            old.isPrivate ? Self.change("natGateways", (old.natGateways ?? .perZone).rawValue, (natGateways ?? .perZone).rawValue) : nil,
            Self.change("apiExposure", old.apiExposure.rawValue, apiExposure.rawValue),
            // Running pods keep their MTU.
            Self.change("podMTU", "\(old.podMTU ?? Self.defaultPodMTU)", "\(podMTU ?? Self.defaultPodMTU)"),
            // IAM can't move a role to another path.
            Self.change("rolePath", old.rolePath ?? "/", rolePath ?? "/"),
            // The key of a volume or a storage class can't be changed.
            Self.change("volumeKey", old.volumeKey ?? "the default", volumeKey ?? "the default"),
            // If the name stays and the zone changes, there is no telling which zone holds the record.
            old.dnsName != nil && old.dnsName == dnsName ? Self.change("hostedZone", old.hostedZone ?? "none", hostedZone ?? "none") : nil,
        ]
        return changes.lazy.compactMap { $0 }.first
    }

    private static func change(_ field: String, _ old: String, _ new: String) -> Reason? {
        old == new ? nil : Reason("spec.cloud.aws.\(field)", old: old, new: new)
    }

    /// Returns the first subnet that was changed or removed. Adding a subnet for a new zone is allowed.
    private static func changedSubnet(_ old: [String: String]?, _ new: [String: String]?, _ field: String) -> Reason? {
        change(field, old == nil ? "none" : "some", new == nil ? "none" : "some")
            ?? (old ?? [:]).sorted { $0.key < $1.key }.lazy.compactMap { zone, id in
                change("\(field)[\(zone)]", id, new?[zone] ?? "none")
            }.first
    }

    public func networkSummary(_ spec: ClusterSpec) throws -> String? { try DesiredAWSNetwork(spec).summary }
    public func networkParts(_ spec: ClusterSpec) throws -> [String: String]? { try DesiredAWSNetwork(spec).parts }
}

extension CloudTraits {
    static let aws = CloudTraits(
        settingsField: "aws", instanceTypes: [], defaultInstanceType: "t3.medium", defaultZones: [], zoneExample: "us-east-1a",
        // A zone's subnet has a prefix 4 bits longer, and the smallest subnet on AWS is a /28.
        machineRangePrefixes: 16...24, reservedAddresses: nil, sharesAPIAddress: false,
        // User data is readable by anyone who may describe instances, and by every process on the instance.
        hostKeysAreSeeds: true, sharesHost: false, alwaysHasEgress: true, usesExistingHosts: false,
        hasSpotInstances: true, machinesHaveRoles: true, isCheckedInPreview: true,
        cloudController: "aws", accessWarning: nil,
        changesNetworkPart: { name, desired, observed in
            if AWSNetworkPart.isOwn(name) { return true }
            // A leftover record misleads users. A leftover subnet does no harm, and may still contain machines.
            guard AWSNetworkPart.isRule(name) else { return desired != nil || AWSNetworkPart.isRecord(name) }
            // A rule works whatever its description says. Rules that others added are left alone.
            return observed == nil || (desired == nil && observed != AWSNetworkPart.foreignRule)
        }, title: "AWS", hasAccounts: true, hasPoolLaunchSettings: true, hasSubnetTopology: true, metadataAddress: "169.254.169.254",
        sellsOutOnDemand: true, rentsMachines: true,
        outdatedNetworkParts: [
            AWSNetworkPart.outdatedPolicies: Reason("IAM policies of the machines", old: "another release's", new: "this release's")
        ])
}
