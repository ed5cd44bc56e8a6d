// Made by scripts/generate/aws-requests from the model of Service Quotas, version 2019-06-24, of
// botocore 1.44.8, for what scripts/generate/aws-operations.toml lists. Not to be edited: change the list,
// and run the script.
// swift-format-ignore-file

public import AWSAPI

extension ServiceQuotas {
    /// A part of answers. 3 of its 15 members.
    public struct ServiceQuota: Equatable, AWSDecodableShape {
        public var quotaCode: String?
        public var quotaName: String?
        public var value: Double?

        public init(
            quotaCode: String? = nil,
            quotaName: String? = nil,
            value: Double? = nil
        ) {
            self.quotaCode = quotaCode
            self.quotaName = quotaName
            self.value = value
        }

        public init(_ node: AWSNode) {
            quotaCode = node.read("QuotaCode")
            quotaName = node.read("QuotaName")
            value = node.read("Value")
        }
    }
}
