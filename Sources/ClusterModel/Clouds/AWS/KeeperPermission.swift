/// What the keeper on the control plane machines is permitted, as the kinds of items in `AWSNetworkDesign.permitted`.
public enum KeeperPermission: String, Sendable, CaseIterable {
    /// Workers and their routes, and the cluster's part of the store that follows the colon.
    case cluster = "keeper"
    /// The KMS key that follows.
    case key = "keeper-key"
    /// Subnets, groups and route tables that are not the cluster's own, in the VPC that follows.
    case sharedVPC = "keeper-vpc"
    /// A look at the API's record.
    case record = "keeper-record"

    static func items(for spec: ClusterSpec) -> [String] {
        guard let keeper = spec.keeper, let folder = keeper.folder, let aws = spec.cloud.aws else { return [] }
        var items: [String] = ["\(cluster.rawValue):\(folder.path)"]
        if let arn = keeper.kmsKey { items.append("\(key.rawValue):\(arn)") }
        if let id = aws.vpcID, aws.subnets != nil || !aws.securityGroups(of: .worker).isEmpty {
            items.append("\(sharedVPC.rawValue):\(id)")
        }
        if aws.dnsName != nil { items.append(record.rawValue) }
        return items
    }
}
