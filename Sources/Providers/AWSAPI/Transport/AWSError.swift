public import ClusterModel
import Foundation

/// An error response from an AWS service.
public struct AWSError: Error, Sendable, Equatable, CustomStringConvertible {
    public var status: Int
    /// The error code, such as `NoSuchBucket`. Derived from the status if the response has none.
    public var code: String
    public var message: String
    public var requestID: String?
    /// The bucket's actual region, if the request went to a different one.
    public var region: String?
    /// The failed operation, such as `EC2.RunInstances`.
    public var operation: String?
    /// The operation's IAM action, such as `ec2:RunInstances`.
    public var permission: String?
    /// How long the client waited in vain for a transient error to clear.
    public var waited: Duration?
    /// A hint that is more specific than the code's default one.
    var advice: Advice?

    public init(
        status: Int, code: String, message: String, requestID: String? = nil, region: String? = nil, operation: String? = nil,
        permission: String? = nil
    ) {
        self.status = status
        self.code = code
        self.message = message
        self.requestID = requestID
        self.region = region
        self.operation = operation
        self.permission = permission
    }

    /// Parses an XML or JSON error response. For any other body, the code is derived from the status.
    init(_ answer: AWSHTTPResponse) {
        status = answer.status
        region = answer.header("x-amz-bucket-region")
        let headerID = answer.header("x-amz-request-id") ?? answer.header("x-amzn-requestid")
        if let root = try? XMLReader.read(answer.body) {
            // `Error` is either the root or nested: EC2 returns a list of them.
            let error = root.descendant { $0.first("Code") != nil }
            code = error?.first("Code")?.text ?? "HTTP\(answer.status)"
            message = error?.first("Message")?.text ?? Self.missingMessage
            requestID = headerID ?? root.first("RequestId")?.text ?? root.first("RequestID")?.text
            region = region ?? error?.first("Region")?.text
            return
        }
        let value = try? JSONDecoder().decode(JSONValue.self, from: Data(answer.body))
        let type = answer.header("x-amzn-errortype") ?? value?["__type"]?.text ?? value?["code"]?.text
        code = type.flatMap(Self.code) ?? "HTTP\(answer.status)"
        message = value?["message"]?.text ?? value?["Message"]?.text ?? Self.missingMessage
        requestID = headerID
    }

    private static let missingMessage = "the response has no error message"

    /// Extracts `ParameterNotFound` from `com.amazonaws.ssm#ParameterNotFound` or `ParameterNotFound:http://...`.
    private static func code(_ type: String) -> String? {
        let code = type.prefix { $0 != ":" }.split(separator: "#").last.map(String.init)
        return code?.isEmpty == false ? code : nil
    }

    /// The missing permission, if this is an access denial.
    public var denial: AWSDenial? { AWSDenial(code: code, message: message, operation: permission) }

    /// True if a dry run would have succeeded.
    public var isDryRunSuccess: Bool { code == "DryRunOperation" }

    /// True for codes such as `InvalidVpcID.NotFound`, `NoSuchEntity` and `LoadBalancerNotFound`.
    public var isNotFound: Bool {
        code.hasSuffix("NotFound") || code.hasSuffix("NotFoundException") || code.hasPrefix("NoSuch")
    }

    private static let encodedMark = "Encoded authorization failure message: "

    /// EC2's encoded authorization failure message, which only AWS can decode.
    private var encoded: String? {
        message.range(of: Self.encodedMark).map { String(message[$0.upperBound...]) }
    }

    public var description: String {
        let text = message.split(separator: " \(Self.encodedMark)", maxSplits: 1).first.map(String.init) ?? message
        let seconds = waited.map { ", after \(Int($0 / .seconds(1))) s" } ?? ""
        return "\(text) (\(code), status \(status)" + (requestID.map { ", request \($0)" } ?? "") + "\(seconds))"
    }

    /// Converts this to a `SlipwayError` for the activity `doing`.
    public func error(doing: String) -> SlipwayError {
        SlipwayError(
            isClientError ? .failed : .unreachable, doing: doing, cause: description, hint: advice ?? denial?.hint ?? hint,
            log: encoded.map { ["aws sts decode-authorization-message --encoded-message \($0)"] } ?? [],
            retry: isTransient ? .transient : .permanent)
    }

    /// True if the same request may succeed later.
    public var isTransient: Bool {
        RetryTable.isTransient(self) || (waited == nil && TransientErrorRule.of(self) != nil)
    }

    /// True if the request itself is wrong, rather than the credentials or the service.
    private var isClientError: Bool {
        operation != nil && (400..<500).contains(status) && denial == nil && !isTransient && !RetryTable.isExpired(self)
            && !Self.authenticationCodes.contains(code)
    }

    /// Error codes for failed authentication.
    private static let authenticationCodes: Set<String> = [
        "AuthFailure", "InvalidClientTokenId", "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidSignatureException",
        "UnrecognizedClientException", "IncompleteSignature", "MissingAuthenticationToken", "OptInRequired", "InvalidToken",
        "RequestTimeTooSkewed", "RequestInTheFuture",
    ]

    private var hint: Advice? {
        switch code {
        case "AccessDenied", "HTTP403": "the credentials have no permission to do this, or belong to another account"
        case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "AuthFailure", "InvalidClientTokenId",
            "UnrecognizedClientException", "InvalidSignatureException":
            "check that the credentials are correct and belong to this endpoint"
        case "OptInRequired": "the region or the service is not enabled in this account"
        case "RegionDisabledException": "activate this region's STS endpoint in IAM's account settings"
        case "ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired", "RequestExpired":
            "the credentials have expired: get new ones"
        case "RequestTimeTooSkewed", "RequestInTheFuture": "this machine's clock is wrong: set it"
        case "NoSuchBucket": "create the bucket, or name another one"
        case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "HTTP301":
            region.map { "the bucket is in another region: AWS_REGION=\($0)" } ?? "is $AWS_REGION the right one?"
        case "NotImplemented": "this endpoint does not support the request; Slipway needs PutObject with If-Match and If-None-Match"
        case "TagLimitExceeded": "AWS allows 50 tags per resource: remove some of your own"
        case _ where code.hasSuffix("LimitExceeded") && !RetryTable.isThrottling(self):
            "the account's quota is used up: ask for more in Service Quotas, or remove something"
        case "InsufficientInstanceCapacity":
            "the zone has no room for this instance type now: try later, another type or another zone; a pool can list otherInstanceTypes"
        default: TransientErrorRule.of(self).map { "\($0.reason)" }
        }
    }
}
