import AWSRequests
import ClusterModel

/// Tags as AWS holds them: values have at most 256 characters, so a longer one goes on in `KEY~2`, `KEY~3` and so on. EC2 takes any
/// character; IAM and load balancers take letters, digits, blanks and `_.:/=+-@`, so there it is `KEY+2`.
enum AWSTags {
    /// On machines: the name that Slipway knows it by.
    static let machine = "slipway.dev/machine"
    /// On subnets and route tables where there are several kinds (`AWSSubnetUse`, `AWSRouteTable`), and on NAT gateways and their
    /// addresses the zone.
    static let subnet = "slipway.dev/subnet"
    static let routeTable = "slipway.dev/route-table"
    static let nat = "slipway.dev/nat-gateway"
    /// On the control plane's group of a cluster whose subnets are shared: which these are (`SharedSubnets`).
    static let sharedSubnets = "slipway.dev/shared-subnets"
    /// On the control plane's instance profile: the add-ons that it has permissions for, with a blank between them.
    static let permissions = "slipway.dev/permissions"
    /// On the workers' group, as the network has no tag to spare: the release of Debian that machines get if the spec names no image.
    static let debian = "slipway.dev/debian"
    /// On the workers' group: the keys of the user's own tags (`TagNote`).
    static let ownKeys = "slipway.dev/own-tags"
    /// On instance profiles, which do not show it themselves: the permissions boundary that Slipway has given the role.
    static let boundary = "slipway.dev/boundary"
    /// On the workers' group: the user's security groups that machines of a role are in (`TagNote`).
    static func ownGroups(_ role: MachineRole) -> String { "slipway.dev/own-groups-\(role.groupName)" }
    /// On instance profiles: the user's managed policies that are attached to the role (`TagNote`).
    static let ownPolicies = "slipway.dev/own-policies"
    /// On instance profiles: those of `AWSNetworkDesign.nodeRights` that the role has (`TagNote`).
    static let nodeRights = "slipway.dev/node-rights"
    /// Code points of a value.
    static let limit = 256
    /// Of one thing.
    static let mostTags = 50

    /// On what belongs to a cluster of that name, as Kubernetes' own parts write and look for it.
    static func ofKubernetes(_ cluster: String) -> String { "kubernetes.io/cluster/\(cluster)" }

    /// Whether tags say that a thing was made for a cluster of this name, as the cloud controller or the Load Balancer Controller say it.
    static func claim(_ tags: [String: String], for cluster: String) -> Bool {
        tags[ofKubernetes(cluster)] == "owned" || tags["elbv2.k8s.aws/cluster"] == cluster
    }

    /// Tags of Slipway's and those that Kubernetes' own parts look for.
    static func owned(_ tags: [String: String], cluster: ClusterIdentity, name: String) -> [String: String] {
        tags.merging([
            ofKubernetes(cluster.name): "owned", "Name": name, ClusterModel.Tag.cluster: cluster.name,
            ClusterModel.Tag.clusterUID: cluster.uid,
        ]) { _, ours in ours }
    }

    private static let ec2Mark: Character = "~"
    private static let plainMark: Character = "+"

    static func pieces(_ tags: [String: String]) -> [(key: String, value: String)] { pieces(tags, mark: ec2Mark) }

    private static func pieces(_ tags: [String: String], mark: Character) -> [(key: String, value: String)] {
        tags.sorted { $0.key < $1.key }.flatMap { key, value -> [(key: String, value: String)] in
            var pieces: [(key: String, value: String)] = []
            var rest = value.unicodeScalars[...]
            repeat {
                pieces.append((pieces.isEmpty ? key : "\(key)\(mark)\(pieces.count + 1)", String(rest.prefix(limit))))
                rest = rest.dropFirst(limit)
                // A full piece is followed by another, if only an empty one: else what a longer value has left would be read as its end.
            } while pieces.last?.value.unicodeScalars.count == limit
            return pieces
        }
    }

    static func ec2(_ tags: [String: String]) -> [EC2.Tag] { pieces(tags).map { EC2.Tag(key: $0.key, value: $0.value) } }
    static func elb(_ tags: [String: String]) -> [ELBv2.Tag] { plain(tags).map { ELBv2.Tag(key: $0.key, value: $0.value) } }
    static func iam(_ tags: [String: String]) -> [IAM.Tag] { plain(tags).map { IAM.Tag(key: $0.key, value: $0.value) } }

    /// Without the store: a URL holds what only EC2 takes, and it is read there alone.
    private static func plain(_ tags: [String: String]) -> [(key: String, value: String)] {
        pieces(tags.filter { $0.key != ClusterModel.Tag.store }, mark: plainMark)
    }

    static func spec(_ resourceType: String, _ tags: [String: String]) -> EC2.TagSpecification {
        EC2.TagSpecification(resourceType: resourceType, tags: ec2(tags))
    }

    /// The values whole again.
    static func read(_ tags: [EC2.Tag]) -> [String: String] {
        var raw: [String: String] = [:]
        for tag in tags { if let key = tag.key { raw[key] = tag.value ?? "" } }
        return joined(raw, mark: ec2Mark)
    }

    static func read(iam tags: [IAM.Tag]) -> [String: String] {
        var raw: [String: String] = [:]
        for tag in tags { if let key = tag.key { raw[key] = tag.value ?? "" } }
        return joined(raw, mark: plainMark)
    }

    private static func joined(_ raw: [String: String], mark: Character) -> [String: String] {
        var whole: [String: String] = [:]
        for (key, value) in raw where !isContinuation(key, after: mark) {
            var text = value
            var number = 2
            // A shorter value may have been written over a longer one: what is left of that one is no part of it.
            while text.unicodeScalars.count == limit * (number - 1), let more = raw["\(key)\(mark)\(number)"] {
                text += more
                number += 1
            }
            whole[key] = text
        }
        return whole
    }

    private static func isContinuation(_ key: String, after sign: Character) -> Bool {
        guard let mark = key.lastIndex(of: sign), mark != key.startIndex else { return false }
        let digits = key[key.index(after: mark)...]
        return !digits.isEmpty && digits.allSatisfy(\.isNumber)
    }
}
