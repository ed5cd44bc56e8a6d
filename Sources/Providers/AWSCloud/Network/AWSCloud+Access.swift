import AWSAPI
import AWSRequests
public import ClusterModel

extension AWSCloud {
    /// Private, shared, link-local, loopback and documentation ranges. No connection from the internet comes from one of them.
    private static let unroutable = [
        "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "127.0.0.0/8", "192.0.2.0/24",
        "198.51.100.0/24", "203.0.113.0/24",
    ].compactMap { IPv4CIDR($0) }

    /// Warns if SSH or the API is reached over the internet, and `access` allows no address that can come from there.
    static func accessWarnings(_ spec: ClusterSpec, _ desired: DesiredAWSNetwork) -> [String] {
        let entrances = [
            ("access.ssh", spec.access.ssh, spec.cloud.aws?.sshPrefixLists, desired.hasPublicSSH),
            ("access.api", spec.access.api, spec.cloud.aws?.apiPrefixLists, desired.hasPublicAPI),
        ]
        return entrances.compactMap { field, ranges, lists, isPublic in
            let isUnroutable = !ranges.isEmpty && ranges.allSatisfy { range in unroutable.contains { $0.contains(range) } }
            guard isPublic, (lists ?? []).isEmpty, isUnroutable else { return nil }
            return "\(field) has only \(ranges.map(\.description).joined(separator: ", ")), which can't connect over the internet: "
                + "use your public address (curl https://checkip.amazonaws.com)"
        }
    }

    /// Warns if VPC Block Public Access would cut a new cluster off. It isn't an error, because the VPC or its subnets may be excluded.
    /// An existing cluster isn't checked: it would repeat the warning in every plan, and its keeper's role lacks the permission.
    public func warnings(onCreating spec: Cluster) async throws -> [String] {
        let desired = try DesiredAWSNetwork(spec.spec)
        let options = try? await aws.send(EC2.DescribeVpcBlockPublicAccessOptionsRequest()).vpcBlockPublicAccessOptions
        guard let mode = options?.internetGatewayBlockMode, mode != "off" else { return [] }
        // block-ingress still lets NAT gateways connect to the internet.
        let blocksNAT = mode == "block-bidirectional" && !desired.natZones.isEmpty
        guard desired.hasPublicSSH || desired.hasPublicAPI || blocksNAT else { return [] }
        return [
            "VPC Block Public Access is set to \(mode) in \(aws.region): the cluster works only if its VPC is excluded "
                + "(aws ec2 create-vpc-block-public-access-exclusion)"
        ]
    }
}

extension DesiredAWSNetwork {
    fileprivate var hasPublicSSH: Bool { !isPrivate || roles.contains(.bastion) }
    fileprivate var hasPublicAPI: Bool { exposure != .internal }
}
