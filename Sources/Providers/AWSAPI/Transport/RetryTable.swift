/// Classifies errors that may clear within seconds, for any operation.
enum RetryTable {
    private static let throttling: Set<String> = [
        "Throttling", "ThrottlingException", "ThrottledException", "RequestThrottledException", "TooManyRequestsException",
        "ProvisionedThroughputExceededException", "TransactionInProgressException", "RequestLimitExceeded", "BandwidthLimitExceeded",
        "LimitExceededException", "RequestThrottled", "SlowDown", "PriorRequestNotComplete", "EC2ThrottledException",
    ]
    private static let transient: Set<String> = [
        "RequestTimeout", "RequestTimeoutException", "InternalError", "ServiceUnavailable", "OperationAborted",
        "ConditionalRequestConflict", "IDPCommunicationError",
    ]
    private static let expired: Set<String> = ["ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired", "RequestExpired"]

    /// Returns true if the credentials have expired. Fresh ones may be available by now.
    static func isExpired(_ error: AWSError) -> Bool { expired.contains(error.code) }

    static func isThrottling(_ error: AWSError) -> Bool { throttling.contains(error.code) }

    static func isTransient(_ error: AWSError) -> Bool {
        [500, 502, 503, 504].contains(error.status) || throttling.contains(error.code) || transient.contains(error.code)
    }
}
