/// The keeper's permissions. Each is an item in `DesiredAWSNetwork.permitted`, with its argument after a colon.
public enum KeeperPermission: String, Sendable, CaseIterable {
    /// Access to workers, their routes, and the cluster's part of the given state store.
    case cluster = "keeper"
    /// Use of the given KMS key.
    case key = "keeper-key"
    /// Use of the given VPC. Each `+` is followed by a subnet or security group that repaired machines use and the cluster doesn't own.
    case sharedVPC = "keeper-vpc"
    /// Read access to the API's DNS record.
    case record = "keeper-record"
    /// Access to control plane machines and the API's target groups.
    case controlPlane = "keeper-control-plane"

    static func items(for spec: ClusterSpec) -> [String] {
        guard let keeper = spec.keeper, let folder = keeper.folder, let aws = spec.cloud.aws else { return [] }
        var items: [String] = ["\(cluster.rawValue):\(folder.path)"]
        if let arn = keeper.kmsKey { items.append("\(key.rawValue):\(arn)") }
        let subnets: [String: String] = aws.subnets ?? [:]
        let roles: [MachineRole] = spec.repair?.controlPlane == true ? MachineRole.nodeRoles : [.worker]
        let borrowed: [String] = subnets.values.sorted() + Set(roles.flatMap(aws.securityGroups)).sorted()
        if let id = aws.vpcID, !borrowed.isEmpty {
            items.append("\(sharedVPC.rawValue):\(id)+\(borrowed.joined(separator: "+"))")
        }
        if aws.dnsName != nil { items.append(record.rawValue) }
        if roles.contains(.controlPlane) { items.append(controlPlane.rawValue) }
        return items
    }
}
