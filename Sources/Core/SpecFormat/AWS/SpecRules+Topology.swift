import ClusterModel

/// Rules for subnets, NAT gateways and the bastion.
extension SpecRules {
    mutating func checkTopology(_ aws: AWSCloudSpec) {
        checkSubnets(aws)
        guard aws.isPrivate else {
            let means = "this setting doesn't apply to machines with public addresses"
            for (path, isSet) in [
                (FieldPath.natGateways, aws.natGateways != nil), (.bastionType, aws.bastionType != nil),
                (.publicSubnets, aws.publicSubnets != nil),
            ] where isSet {
                error(path, "there are no private subnets: \(means)", "topology: private, or leave it out", related: [.topology])
            }
            return
        }
        if aws.subnets == nil, aws.vpcCIDR.prefix > DesiredAWSNetwork.smallestPrivateVPC {
            error(
                .vpcCIDR, "\(aws.vpcCIDR) is too small for private and public subnets in each zone",
                "a /16 to a /\(DesiredAWSNetwork.smallestPrivateVPC)", related: [.topology])
        }
        if let type = aws.bastionType {
            checkInstanceType(type, at: .bastionType)
            checkMachineNames(pool: MachineRole.bastionPool, zones: spec.controlPlane.zones, at: .name)
        } else {
            warning(
                .topology, "without a bastion, the machines are only reachable from inside their network",
                "bastionType: t3.micro, or run Slipway inside of the VPC or a network connected to it")
        }
    }

    private mutating func checkSubnets(_ aws: AWSCloudSpec) {
        for (path, subnets) in [(FieldPath.subnets, aws.subnets), (.publicSubnets, aws.publicSubnets)] {
            for (zone, id) in (subnets ?? [:]).sorted(by: { $0.key < $1.key }) where !AWSID.isSubnet(id) {
                error(path.key(zone), "\(TerminalText.quoted(id)) is not a valid subnet id", "for example subnet-0123456789abcdef0")
            }
        }
        guard let subnets = aws.subnets else {
            if aws.isPrivate, aws.publicSubnets != nil {
                error(.publicSubnets, "existing public subnets require existing subnets for the machines", "set subnets, or leave it out")
            }
            return
        }
        if aws.vpcID == nil {
            error(.subnets, "existing subnets require an existing VPC", "set vpcID to their VPC", related: [.vpcID])
        }
        if aws.natGateways != nil {
            error(.natGateways, "existing subnets have their own egress", "leave it out", related: [.subnets])
        }
        let zones = Set(spec.controlPlane.zones + spec.pools.flatMap(\.zones)).sorted()
        for zone in zones where subnets[zone] == nil {
            error(
                .subnets, "no subnet is given for the zone \(TerminalText.quoted(zone))", "\(zone): subnet-ID",
                related: [.controlPlaneZones])
        }
        guard aws.isPrivate, aws.apiExposure == .internetFacing || aws.bastionType != nil else { return }
        let missing = spec.controlPlane.zones.filter { aws.publicSubnets?[$0] == nil }
        guard let zone = missing.first else { return }
        let what = aws.bastionType == nil ? "the internet-facing load balancer" : "the bastion, like any internet-facing load balancer,"
        error(
            aws.publicSubnets == nil ? .subnets : .publicSubnets, "\(what) has no public subnet in \(TerminalText.quoted(zone))",
            "publicSubnets: {\(zone): subnet-ID}, or apiExposure: internal and no bastion", related: [.topology, .apiExposure])
    }
}
