import Foundation

/// Detects a wrong local clock. Signatures are valid for only a few minutes, so a skewed clock makes every request fail. The date in the
/// service's response provides the correction.
enum ClockSkew {
    /// Error codes that always indicate a wrong time.
    private static let certain: Set<String> = ["RequestTimeTooSkewed", "RequestExpired", "RequestInTheFuture"]
    /// Error codes that may indicate a wrong time.
    private static let possible: Set<String> = ["InvalidSignatureException", "SignatureDoesNotMatch", "AuthFailure"]
    /// The skew that services accept, in seconds.
    private static let tolerance: TimeInterval = 240

    /// Returns the seconds to add to this machine's clock, or nil if skew didn't cause the error.
    /// - Parameter time: the signing time of the rejected request.
    static func correction(_ error: AWSError, _ answer: AWSHTTPResponse, signed time: Date, now: Date) -> TimeInterval? {
        guard certain.contains(error.code) || possible.contains(error.code), let date = answer.header("date").flatMap(HTTPDate.read),
            abs(date.timeIntervalSince(time)) > tolerance
        else { return nil }
        return date.timeIntervalSince(now)
    }
}
