import AWSAPI
import ClusterModel
import Foundation

/// IAM policies for control plane machines (`DesiredAWSNetwork.permitted`). Add-ons may change only resources tagged as the cluster's, and
/// backups are limited to the cluster's folder. Workers also get the policies in `DesiredAWSNetwork.nodePermissions`.
enum RolePermissions {
    /// Returns the name of the inline policy for a permission.
    static func name(_ permission: String) -> String { "slipway-\(permission.prefix { $0 != ":" })" }

    /// Returns the JSON policy document for a permission.
    static func document(for permission: String, cluster: ClusterIdentity, region: String) throws -> String {
        let backups = "\(DesiredAWSNetwork.backups):"
        let arn = "arn:\(partition(region))"
        let allowed: [JSONValue]
        if permission.hasPrefix(backups) {
            allowed = sending(to: try S3Folder("s3://\(permission.dropFirst(backups.count))"), of: cluster, region: region)
        } else if permission == AddonSpec.loadBalancerController {
            allowed = loadBalancerControllerStatements(cluster: cluster, arn: arn)
        } else {
            allowed =
                try keeperStatements(permission, cluster: cluster, arn: arn)
                ?? statements(permission, cluster: cluster, region: region, arn: arn)
        }
        return try document(allowed)
    }

    /// Returns a policy with the statements of both, or nil if `other` has none of its own.
    static func extending(_ policy: String, with other: String) throws -> String? {
        func statements(_ text: String) throws -> [JSONValue] {
            try JSONDecoder().decode(JSONValue.self, from: Data(text.utf8))["Statement"]?.elements ?? []
        }
        let own = try statements(policy)
        let more = try statements(other).filter { $0["Effect"] == "Allow" && !own.contains($0) }
        return more.isEmpty ? nil : try document(own + more)
    }

    private static func document(_ statements: [JSONValue]) throws -> String {
        let policy: JSONValue = ["Version": "2012-10-17", "Statement": .array(statements)]
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(policy), as: UTF8.self)
    }

    /// Returns a short value that changes with the text of the permissions' policies.
    static func fingerprint(of permissions: [String], cluster: ClusterIdentity, region: String) throws -> String {
        var documents: [String: String] = [:]
        for permission in permissions { documents[permission] = try document(for: permission, cluster: cluster, region: region) }
        return AWSNetworkPart.fingerprint(of: documents)
    }

    /// IAM's limit on the total size of a role's inline policies, in characters.
    static let sizeLimit = 10_240

    /// Returns the total size of the permissions' policies.
    /// - Parameter extended: documents to count in place of this release's, by permission.
    static func size(of permissions: [String], extended: [String: String] = [:], cluster: ClusterIdentity, region: String) throws -> Int {
        try permissions.map { try (extended[$0] ?? document(for: $0, cluster: cluster, region: region)).count }.reduce(0, +)
    }

    private static func statements(_ addon: String, cluster: ClusterIdentity, region: String, arn: String) -> [JSONValue] {
        let key = AWSTags.kubernetesClusterKey(cluster.name)
        // The add-ons tag what they create only with the cluster's name, which a cluster in another region may have too.
        let own: JSONValue = equal(["aws:ResourceTag/\(key)": "owned", "aws:RequestedRegion": region])
        let made: JSONValue = equal(["aws:RequestTag/\(key)": "owned"])
        // A namesake's API load balancer and security groups have its uid.
        let notOfNamesake: JSONValue = ["StringEqualsIfExists": ["aws:ResourceTag/\(Tag.clusterUID)": .string(cluster.uid)]]
        return switch addon {
        case "load-balancer":
            [allow(describeActions + ["ec2:CreateSecurityGroup"]), allow(createActions, where: made)] + taggingOnCreation
                + [allow(modifyActions, where: own.merging(notOfNamesake))]
        case "storage":
            [
                allow(describeVolumeActions),
                allow(["ec2:CreateVolume"], where: made),
                allow(["ec2:CreateTags"], where: ["StringEquals": ["ec2:CreateAction": "CreateVolume"]]),
                allow(["ec2:AttachVolume", "ec2:DeleteVolume", "ec2:DetachVolume", "ec2:ModifyVolume"], where: own),
                // Needed if the account's default EBS key is customer-managed.
                allow(AWSCloud.keyActions, where: ["StringLike": ["kms:ViaService": "ec2.*.amazonaws.com"]]),
            ]
        case "snapshots":
            // AWS authorizes the volume and the snapshot separately.
            [
                allow(describeVolumeActions), allow(["ec2:CreateSnapshot"], on: "\(arn):ec2:*:*:volume/*", where: own),
                allow(["ec2:CreateSnapshot"], on: "\(arn):ec2:*:*:snapshot/*", where: made),
                allow(["ec2:CreateTags"], where: ["StringEquals": ["ec2:CreateAction": "CreateSnapshot"]]),
                allow(["ec2:CreateVolume", "ec2:DeleteSnapshot"], on: "\(arn):ec2:*:*:snapshot/*", where: own),
            ]
        case DesiredAWSNetwork.ecr:
            // Allow all repositories. Those in other accounts apply their own policies.
            [allow(["ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:GetAuthorizationToken", "ecr:GetDownloadUrlForLayer"])]
        default: []
        }
    }

    /// Returns the statements for uploading backups. Machines don't need to read them back.
    private static func sending(to folder: S3Folder, of cluster: ClusterIdentity, region: String) -> [JSONValue] {
        let bucket = "arn:\(partition(region)):s3:::\(folder.bucket)"
        let objects = "\(folder.backups(of: cluster))*"
        return [
            allow(["s3:DeleteObject", "s3:PutObject"], on: "\(bucket)/\(objects)"),
            allow(["s3:ListBucket"], on: bucket, where: ["StringLike": ["s3:prefix": .string(objects)]]),
        ]
    }

    private static func partition(_ region: String) -> String { AWSPartition(assumedFor: region).rawValue }

    static func allow(_ actions: [String], on resource: String = "*", where condition: JSONValue? = nil) -> JSONValue {
        statement(actions, resource: .string(resource), condition)
    }

    static func allow(_ actions: [String], on resources: [String], where condition: JSONValue? = nil) -> JSONValue {
        statement(actions, resource: .array(resources.map { JSONValue.string($0) }), condition)
    }

    private static func statement(_ actions: [String], resource: JSONValue, _ condition: JSONValue?) -> JSONValue {
        var statement: [String: JSONValue] = ["Effect": "Allow", "Action": .array(actions.map { .string($0) }), "Resource": resource]
        statement["Condition"] = condition
        return .object(statement)
    }

    private static let describeActions = [
        "ec2:DescribeAvailabilityZones", "ec2:DescribeInstances", "ec2:DescribeRegions", "ec2:DescribeRouteTables",
        "ec2:DescribeSecurityGroups", "ec2:DescribeSubnets", "ec2:DescribeVpcs", "elasticloadbalancing:Describe*",
    ]
    private static let describeVolumeActions = [
        "AvailabilityZones", "Instances", "InstanceTypes", "Snapshots", "Tags", "Volumes", "VolumesModifications", "VolumeStatus",
    ].map { "ec2:Describe\($0)" }
    static let createActions = ["elasticloadbalancing:CreateLoadBalancer", "elasticloadbalancing:CreateTargetGroup"]
    /// A role that could tag an existing resource could make it its own, and so undo the conditions of all its policies.
    static let taggingOnCreation: [JSONValue] = [
        allow(["ec2:CreateTags"], where: equal(["ec2:CreateAction": "CreateSecurityGroup"])),
        allow(["elasticloadbalancing:AddTags"], where: ["Null": ["elasticloadbalancing:CreateAction": "false"]]),
    ]
    /// Applies only to the cluster's own resources. A list of the actions on load balancers would take a tenth of a role's size limit.
    static let modifyActions = [
        "ec2:AuthorizeSecurityGroupIngress", "ec2:DeleteSecurityGroup", "ec2:RevokeSecurityGroupIngress", "elasticloadbalancing:*",
    ]
}
