// Made by scripts/generate/aws-requests from the model of Service Quotas, version 2019-06-24, of
// botocore 1.44.8, for what scripts/generate/aws-operations.toml lists. Not to be edited: change the list,
// and run the script.
// swift-format-ignore-file

public import AWSAPI

/// Service Quotas.
public enum ServiceQuotas {
    public static let service = AWSService(name: "ServiceQuotas", id: "Service Quotas", endpointPrefix: "servicequotas",
        signingName: "servicequotas", version: "2019-06-24", wire: .json(prefix: "ServiceQuotasV20190624"), isGlobal: false)
}

extension ServiceQuotas {
    /// Asks for GetServiceQuota.
    public struct GetServiceQuotaRequest: AWSOperation, Equatable {
        public var contextId: String?
        public var quotaCode: String?
        public var serviceCode: String?

        public init(
            contextId: String? = nil,
            quotaCode: String? = nil,
            serviceCode: String? = nil
        ) {
            self.contextId = contextId
            self.quotaCode = quotaCode
            self.serviceCode = serviceCode
        }

        public typealias Output = GetServiceQuotaResponse
        public static var service: AWSService { ServiceQuotas.service }
        public static let name = "GetServiceQuota"
        public static let isReadOnly = true

        public func encode(into fields: inout AWSFields) {
            fields.put("ContextId", contextId)
            fields.put("QuotaCode", quotaCode)
            fields.put("ServiceCode", serviceCode)
        }
    }

    /// The answer to GetServiceQuota.
    public struct GetServiceQuotaResponse: Equatable, AWSDecodableShape {
        public var quota: ServiceQuota?

        public init(
            quota: ServiceQuota? = nil
        ) {
            self.quota = quota
        }

        public init(_ node: AWSNode) {
            quota = node.read("Quota")
        }
    }

    /// Asks for GetAWSDefaultServiceQuota.
    public struct GetAWSDefaultServiceQuotaRequest: AWSOperation, Equatable {
        public var quotaCode: String?
        public var serviceCode: String?

        public init(
            quotaCode: String? = nil,
            serviceCode: String? = nil
        ) {
            self.quotaCode = quotaCode
            self.serviceCode = serviceCode
        }

        public typealias Output = GetAWSDefaultServiceQuotaResponse
        public static var service: AWSService { ServiceQuotas.service }
        public static let name = "GetAWSDefaultServiceQuota"
        public static let isReadOnly = true

        public func encode(into fields: inout AWSFields) {
            fields.put("QuotaCode", quotaCode)
            fields.put("ServiceCode", serviceCode)
        }
    }

    /// The answer to GetAWSDefaultServiceQuota.
    public struct GetAWSDefaultServiceQuotaResponse: Equatable, AWSDecodableShape {
        public var quota: ServiceQuota?

        public init(
            quota: ServiceQuota? = nil
        ) {
            self.quota = quota
        }

        public init(_ node: AWSNode) {
            quota = node.read("Quota")
        }
    }
}
