import ClusterModel

/// The keeper's subset of a run's permissions. It may change only resources with the cluster's uid, and by default only workers.
extension RolePermissions {
    /// Returns the policy statements for a keeper permission, or nil for any other permission.
    /// - Parameter arn: the ARN prefix of the region's partition.
    static func keeperStatements(_ permission: String, cluster: ClusterIdentity, arn: String) throws -> [JSONValue]? {
        let name = String(permission.prefix { $0 != ":" })
        let value = String(permission.dropFirst(name.count + 1))
        guard let kind = KeeperPermission(rawValue: name) else { return nil }
        switch kind {
        case .cluster:
            let store = try S3Folder("s3://\(value)")
            return observing(cluster, arn: arn) + repairing(cluster, arn: arn) + keeping(cluster, in: store, arn: arn)
        case .key:
            return [allow(["kms:Decrypt"], on: value, where: equal(["kms:EncryptionContext:slipway:cluster": cluster.name]))]
        case .sharedVPC:
            let ids: [String] = value.split(separator: "+").map { String($0) }
            let subnets: [String] = ids.filter { $0.hasPrefix("subnet-") }.map { "\(arn):ec2:*:*:subnet/\($0)" }
            let groups: [String] = ids.filter { $0.hasPrefix("sg-") }.map { "\(arn):ec2:*:*:security-group/\($0)" }
            let launching: JSONValue = allow(["ec2:RunInstances"], on: subnets + groups)
            guard !subnets.isEmpty, let vpc = ids.first else { return [launching] }
            // The spec doesn't name those subnets' route tables.
            let inside: JSONValue = ["ArnLike": ["ec2:Vpc": .string("\(arn):ec2:*:*:vpc/\(vpc)")]]
            return [launching, allow(routing, on: ec2(["route-table"], arn), where: inside)]
        case .record:
            return [allow(["route53:ListHostedZonesByName", "route53:ListResourceRecordSets"])]
        case .controlPlane:
            let targets = ["DeregisterTargets", "ModifyTargetGroupAttributes", "RegisterTargets"].map { "elasticloadbalancing:\($0)" }
            return managing(.controlPlane, of: cluster, arn: arn)
                + [allow(targets, where: tagged("ResourceTag", for: cluster))]
        }
    }

    private static let routing = ["ec2:CreateRoute", "ec2:DeleteRoute", "ec2:ReplaceRoute"]

    /// Lists actions individually, because `ec2:Describe*` would also expose the user data of every instance in the account.
    private static func observing(_ cluster: ClusterIdentity, arn: String) -> [JSONValue] {
        let described: [String] = [
            "Addresses", "AvailabilityZones", "Images", "InstanceTypeOfferings", "InstanceTypes", "Instances", "InternetGateways",
            "ManagedPrefixLists", "NatGateways", "RouteTables", "SecurityGroups", "Subnets", "Tags", "Vpcs",
        ]
        let others: [String] = [
            "ec2:GetEbsDefaultKmsKeyId", "elasticloadbalancing:Describe*", "kms:DescribeKey", "servicequotas:GetAWSDefaultServiceQuota",
            "servicequotas:GetServiceQuota",
        ]
        let own: [String] = [
            "instance-profile/*slipway-\(cluster.uid)-*", "oidc-provider/*/\(cluster.uid)",
        ]
        return [
            allow(described.map { "ec2:Describe\($0)" } + others),
            allow(["ssm:GetParameter"], on: "\(arn):ssm:*:*:parameter/aws/service/*"),
            allow(
                ["iam:GetInstanceProfile", "iam:GetOpenIDConnectProvider"],
                on: own.map { "\(arn):iam::*:\($0)" }),
        ]
    }

    /// Returns the statements for launching, changing and terminating the machines of one role.
    private static func managing(_ role: MachineRole, of cluster: ClusterIdentity, arn: String) -> [JSONValue] {
        // Access to the control plane is access to all of the cluster, and IAM limits the size of a role's policies.
        let only: MachineRole? = role == .controlPlane ? nil : role
        let changing: [String] = [
            "ec2:CreateTags", "ec2:GetConsoleOutput", "ec2:ModifyInstanceAttribute", "ec2:StartInstances", "ec2:StopInstances",
            "ec2:TerminateInstances",
        ]
        return [
            allow(
                ["ec2:RunInstances"], on: ec2(["instance", "network-interface", "volume"], arn),
                where: tagged("RequestTag", for: cluster, role: only)),
            allow(changing, where: tagged("ResourceTag", for: cluster, role: only)),
            allow(["iam:PassRole"], on: "\(arn):iam::*:role/*\(AWSNames(cluster: cluster).profile(role))"),
        ]
    }

    private static func repairing(_ cluster: ClusterIdentity, arn: String) -> [JSONValue] {
        let own: JSONValue = tagged("ResourceTag", for: cluster)
        let throughEC2: JSONValue = ["StringLike": ["kms:ViaService": "ec2.*.amazonaws.com"]]
        return managing(.worker, of: cluster, arn: arn) + [
            allow(["ec2:RunInstances"], on: ec2(["image", "spot-instances-request"], arn)),
            // The network's tags store the highest machine ordinals.
            allow(["ec2:CreateTags", "ec2:RunInstances"], on: ec2(["security-group", "subnet", "vpc"], arn), where: own),
            allow(["ec2:CreateTags"], where: equal(["ec2:CreateAction": "RunInstances"])),
            allow(routing, where: own),
            allow(["iam:CreateServiceLinkedRole"], where: equal(["iam:AWSServiceName": "spot.amazonaws.com"])),
            allow(AWSCloud.keyActions, where: throughEC2),
        ]
    }

    /// Returns the state store's statements. S3 reports a missing object as missing only to callers who may list the bucket.
    private static func keeping(_ cluster: ClusterIdentity, in store: S3Folder, arn: String) -> [JSONValue] {
        let bucket = "\(arn):s3:::\(store.bucket)"
        let root: String = store.prefix.isEmpty ? bucket : "\(bucket)/\(store.prefix)"
        let throughS3: JSONValue = ["StringLike": ["kms:ViaService": "s3.*.amazonaws.com"]]
        let written: [String] = ["\(root)/\(cluster.name)/*", "\(root)/.keepers/\(cluster.name)/*"]
        return [
            allow(["s3:DeleteObject", "s3:GetObject", "s3:PutObject"], on: written),
            allow(["s3:GetObject"], on: "\(root)/.images/\(cluster.name)/*"),
            allow(["s3:ListBucket"], on: bucket),
            // Needed if the bucket is encrypted with a customer-managed key.
            allow(["kms:Decrypt", "kms:GenerateDataKey"], where: throughS3),
        ]
    }

    private static func ec2(_ types: [String], _ arn: String) -> [String] { types.map { "\(arn):ec2:*:*:\($0)/*" } }

    /// Returns the condition that a request or a resource has the cluster's uid and, if one is given, the role.
    /// - Parameter source: `RequestTag` or `ResourceTag`.
    static func tagged(_ source: String, for cluster: ClusterIdentity, role: MachineRole? = nil) -> JSONValue {
        var tags = ["aws:\(source)/\(Tag.clusterUID)": cluster.uid]
        tags["aws:\(source)/\(Tag.role)"] = role?.rawValue
        return equal(tags)
    }

    static func equal(_ values: [String: String]) -> JSONValue {
        .object(["StringEquals": .object(values.mapValues { JSONValue.string($0) })])
    }
}
