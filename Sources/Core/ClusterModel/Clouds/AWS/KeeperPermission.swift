/// What the keeper on the control plane machines is permitted, as the kinds of items in `AWSNetworkDesign.permitted`.
public enum KeeperPermission: String, Sendable, CaseIterable {
    /// Workers and their routes, and the cluster's part of the store that follows the colon.
    case cluster = "keeper"
    /// The KMS key that follows.
    case key = "keeper-key"
    /// The VPC that follows, and after each `+` a subnet or group in it that workers use and that is not the cluster's own.
    case sharedVPC = "keeper-vpc"
    /// A look at the API's record.
    case record = "keeper-record"

    static func items(for spec: ClusterSpec) -> [String] {
        guard let keeper = spec.keeper, let folder = keeper.folder, let aws = spec.cloud.aws else { return [] }
        var items: [String] = ["\(cluster.rawValue):\(folder.path)"]
        if let arn = keeper.kmsKey { items.append("\(key.rawValue):\(arn)") }
        let subnets: [String: String] = aws.subnets ?? [:]
        let borrowed: [String] = subnets.values.sorted() + aws.securityGroups(of: .worker).sorted()
        if let id = aws.vpcID, !borrowed.isEmpty {
            items.append("\(sharedVPC.rawValue):\(id)+\(borrowed.joined(separator: "+"))")
        }
        if aws.dnsName != nil { items.append(record.rawValue) }
        return items
    }
}
