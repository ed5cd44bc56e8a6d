// Made by scripts/generate/aws-requests from the model of Elastic Load Balancing, version 2012-06-01, of
// botocore 1.44.8, for what scripts/generate/aws-operations.toml lists. Not to be edited: change the list,
// and run the script.
// swift-format-ignore-file

public import AWSAPI

extension ELB {
    /// A part of answers.
    public struct Instance: Equatable, AWSDecodableShape {
        public var instanceId: String?

        public init(
            instanceId: String? = nil
        ) {
            self.instanceId = instanceId
        }

        public init(_ node: AWSNode) {
            instanceId = node.read("InstanceId")
        }
    }

    /// A part of requests.
    public struct Listener: Equatable, AWSEncodableShape {
        public var instancePort: Int?
        public var instanceProtocol: String?
        public var loadBalancerPort: Int?
        public var `protocol`: String?
        public var sslCertificateId: String?

        public init(
            instancePort: Int? = nil,
            instanceProtocol: String? = nil,
            loadBalancerPort: Int? = nil,
            `protocol`: String? = nil,
            sslCertificateId: String? = nil
        ) {
            self.instancePort = instancePort
            self.instanceProtocol = instanceProtocol
            self.loadBalancerPort = loadBalancerPort
            self.protocol = `protocol`
            self.sslCertificateId = sslCertificateId
        }

        public func encode(into fields: inout AWSFields) {
            fields.put("InstancePort", instancePort)
            fields.put("InstanceProtocol", instanceProtocol)
            fields.put("LoadBalancerPort", loadBalancerPort)
            fields.put("Protocol", `protocol`)
            fields.put("SSLCertificateId", sslCertificateId)
        }
    }

    /// A part of answers. 5 of its 16 members.
    public struct LoadBalancerDescription: Equatable, AWSDecodableShape {
        public var instances: [Instance]
        public var loadBalancerName: String?
        public var securityGroups: [String]
        public var subnets: [String]
        public var vpcId: String?

        public init(
            instances: [Instance] = [],
            loadBalancerName: String? = nil,
            securityGroups: [String] = [],
            subnets: [String] = [],
            vpcId: String? = nil
        ) {
            self.instances = instances
            self.loadBalancerName = loadBalancerName
            self.securityGroups = securityGroups
            self.subnets = subnets
            self.vpcId = vpcId
        }

        public init(_ node: AWSNode) {
            instances = node.list("Instances", item: "member")
            loadBalancerName = node.read("LoadBalancerName")
            securityGroups = node.list("SecurityGroups", item: "member")
            subnets = node.list("Subnets", item: "member")
            vpcId = node.read("VPCId")
        }
    }

    /// A part of requests and answers.
    public struct Tag: Equatable, AWSEncodableShape, AWSDecodableShape {
        public var key: String?
        public var value: String?

        public init(
            key: String? = nil,
            value: String? = nil
        ) {
            self.key = key
            self.value = value
        }

        public func encode(into fields: inout AWSFields) {
            fields.put("Key", key)
            fields.put("Value", value)
        }

        public init(_ node: AWSNode) {
            key = node.read("Key")
            value = node.read("Value")
        }
    }

    /// A part of answers.
    public struct TagDescription: Equatable, AWSDecodableShape {
        public var loadBalancerName: String?
        public var tags: [Tag]

        public init(
            loadBalancerName: String? = nil,
            tags: [Tag] = []
        ) {
            self.loadBalancerName = loadBalancerName
            self.tags = tags
        }

        public init(_ node: AWSNode) {
            loadBalancerName = node.read("LoadBalancerName")
            tags = node.list("Tags", item: "member")
        }
    }
}
