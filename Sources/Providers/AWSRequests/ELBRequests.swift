// Made by scripts/generate/aws-requests from the model of Elastic Load Balancing, version 2012-06-01, of
// botocore 1.44.8, for what scripts/generate/aws-operations.toml lists. Not to be edited: change the list,
// and run the script.
// swift-format-ignore-file

public import AWSAPI

/// Elastic Load Balancing.
public enum ELB {
    public static let service = AWSService(name: "ELB", id: "Elastic Load Balancing", endpointPrefix: "elasticloadbalancing",
        signingName: "elasticloadbalancing", version: "2012-06-01", wire: .query, isGlobal: false)
}

extension ELB {
    /// Asks for DescribeLoadBalancers.
    public struct DescribeLoadBalancersRequest: AWSPagedOperation, Equatable {
        public var loadBalancerNames: [String]
        public var marker: String?
        public var pageSize: Int?

        public init(
            loadBalancerNames: [String] = [],
            marker: String? = nil,
            pageSize: Int? = nil
        ) {
            self.loadBalancerNames = loadBalancerNames
            self.marker = marker
            self.pageSize = pageSize
        }

        public typealias Output = DescribeLoadBalancersResponse
        public static var service: AWSService { ELB.service }
        public static let name = "DescribeLoadBalancers"
        public static let isReadOnly = true

        public func encode(into fields: inout AWSFields) {
            fields.put("LoadBalancerNames", loadBalancerNames, item: "member")
            fields.put("Marker", marker)
            fields.put("PageSize", pageSize)
        }

        public func next(after output: DescribeLoadBalancersResponse) -> Self? {
            guard let token = output.nextMarker, !token.isEmpty else { return nil }
            var next = self
            next.marker = token
            return next
        }
    }

    /// The answer to DescribeLoadBalancers.
    public struct DescribeLoadBalancersResponse: Equatable, AWSDecodableShape {
        public var loadBalancerDescriptions: [LoadBalancerDescription]
        public var nextMarker: String?

        public init(
            loadBalancerDescriptions: [LoadBalancerDescription] = [],
            nextMarker: String? = nil
        ) {
            self.loadBalancerDescriptions = loadBalancerDescriptions
            self.nextMarker = nextMarker
        }

        public init(_ node: AWSNode) {
            loadBalancerDescriptions = node.list("LoadBalancerDescriptions", item: "member")
            nextMarker = node.read("NextMarker")
        }
    }

    /// Asks for DescribeTags.
    public struct DescribeTagsRequest: AWSOperation, Equatable {
        public var loadBalancerNames: [String]

        public init(
            loadBalancerNames: [String] = []
        ) {
            self.loadBalancerNames = loadBalancerNames
        }

        public typealias Output = DescribeTagsResponse
        public static var service: AWSService { ELB.service }
        public static let name = "DescribeTags"
        public static let isReadOnly = true

        public func encode(into fields: inout AWSFields) {
            fields.put("LoadBalancerNames", loadBalancerNames, item: "member")
        }
    }

    /// The answer to DescribeTags.
    public struct DescribeTagsResponse: Equatable, AWSDecodableShape {
        public var tagDescriptions: [TagDescription]

        public init(
            tagDescriptions: [TagDescription] = []
        ) {
            self.tagDescriptions = tagDescriptions
        }

        public init(_ node: AWSNode) {
            tagDescriptions = node.list("TagDescriptions", item: "member")
        }
    }

    /// Asks for DeleteLoadBalancer.
    public struct DeleteLoadBalancerRequest: AWSOperation, Equatable {
        public var loadBalancerName: String?

        public init(
            loadBalancerName: String? = nil
        ) {
            self.loadBalancerName = loadBalancerName
        }

        public typealias Output = AWSNoOutput
        public static var service: AWSService { ELB.service }
        public static let name = "DeleteLoadBalancer"
        public static let isReadOnly = false

        public func encode(into fields: inout AWSFields) {
            fields.put("LoadBalancerName", loadBalancerName)
        }
    }

    /// Asks for CreateLoadBalancer.
    public struct CreateLoadBalancerRequest: AWSOperation, Equatable {
        public var availabilityZones: [String]
        public var listeners: [Listener]
        public var loadBalancerName: String?
        public var scheme: String?
        public var securityGroups: [String]
        public var subnets: [String]
        public var tags: [Tag]

        public init(
            availabilityZones: [String] = [],
            listeners: [Listener] = [],
            loadBalancerName: String? = nil,
            scheme: String? = nil,
            securityGroups: [String] = [],
            subnets: [String] = [],
            tags: [Tag] = []
        ) {
            self.availabilityZones = availabilityZones
            self.listeners = listeners
            self.loadBalancerName = loadBalancerName
            self.scheme = scheme
            self.securityGroups = securityGroups
            self.subnets = subnets
            self.tags = tags
        }

        public typealias Output = CreateLoadBalancerResponse
        public static var service: AWSService { ELB.service }
        public static let name = "CreateLoadBalancer"
        public static let isReadOnly = false

        public func encode(into fields: inout AWSFields) {
            fields.put("AvailabilityZones", availabilityZones, item: "member")
            fields.put("Listeners", listeners, item: "member")
            fields.put("LoadBalancerName", loadBalancerName)
            fields.put("Scheme", scheme)
            fields.put("SecurityGroups", securityGroups, item: "member")
            fields.put("Subnets", subnets, item: "member")
            fields.put("Tags", tags, item: "member")
        }
    }

    /// The answer to CreateLoadBalancer.
    public struct CreateLoadBalancerResponse: Equatable, AWSDecodableShape {
        public var dnsName: String?

        public init(
            dnsName: String? = nil
        ) {
            self.dnsName = dnsName
        }

        public init(_ node: AWSNode) {
            dnsName = node.read("DNSName")
        }
    }
}
