import AsyncHTTPClient
import ClusterModel
import HostFiles
import NIOCore
import NIOPosix

/// The cause of a failed request, without the context of the operation.
struct RequestFailure: Error {
    var url: String
    var cause: String
    var retry: SlipwayError.Retry
    /// The HTTP status, or nil if there was no response.
    var status: Int?
    /// The delay that the server requests before a retry.
    var pause: Duration?
    /// The `WWW-Authenticate` header, which says where to get a token.
    var challenge: String?

    init(_ url: String, _ cause: String, _ retry: SlipwayError.Retry, status: Int? = nil, pause: Duration? = nil) {
        self.url = url
        self.cause = cause
        self.retry = retry
        self.status = status
        self.pause = pause
    }

    var isMissing: Bool { status == 404 || status == 410 }

    /// Converts the failure to a `SlipwayError` for an operation.
    func error(doing: String, hint: Advice) -> SlipwayError {
        let rateLimit: Advice = "the server limits the rate of downloads: run the same command again later; finished downloads are kept"
        return SlipwayError(.unreachable, doing: doing, cause: "\(url): \(cause)", hint: status == 429 ? rateLimit : hint, retry: retry)
    }

    /// Converts a request's error. Disk errors, `SlipwayError`s and cancellation are rethrown.
    static func of(_ error: any Error, url: String) throws -> RequestFailure {
        try Task.checkCancellation()
        switch error {
        case let failure as RequestFailure: return failure
        case is SystemError, is SlipwayError, is CancellationError: throw error
        case let error as HTTPClientError: return RequestFailure(url, error.shortDescription, .transient)
        case let error as NIOConnectionError where error.connectionErrors.isEmpty:
            return RequestFailure(url, "the name \(error.host) cannot be resolved", .transient)
        case let error as NIOConnectionError:
            // The host may be a proxy's.
            let failure = try of(error.connectionErrors[0].error, url: url)
            return RequestFailure(url, "connecting to \(error.host):\(error.port): \(failure.cause)", failure.retry)
        case let error as IOError: return RequestFailure(url, SystemErrorText.text(errno: error.errnoCode), .transient)
        default:
            return tlsProblem(in: "\(error)").map { RequestFailure(url, $0, .permanent) } ?? RequestFailure(url, "\(error)", .transient)
        }
    }

    /// Translates the TLS library's errors, which arrive wrapped in connection errors and have no public cases for these causes.
    static func tlsProblem(in description: String) -> String? {
        if description.contains("CERTIFICATE_VERIFY_FAILED") {
            return "its certificate is not signed by an authority that this host trusts, or not valid at this time"
        }
        // Loading the system's authorities fails without a reason.
        guard description.contains("BoringSSLError.unknownError([])") else { return nil }
        return "this host has no trusted certificate authorities; install the package ca-certificates"
    }
}

/// Retry state with exponential backoff.
struct RetryBackoff {
    /// The maximum number of consecutive attempts without progress.
    private static let limit = 4
    /// The first delay, which doubles with each retry.
    private static let firstWait = Duration.milliseconds(500)
    /// The cap on a delay that the server requests.
    private static let longestPause = Duration.seconds(120)

    private var failed = 0

    /// Forgets earlier failures after progress was made.
    mutating func reset() { failed = 0 }

    /// Waits before the next attempt, or throws the failure if it is permanent or no attempts remain.
    mutating func wait(after failure: RequestFailure, _ context: RunContext) async throws {
        failed += 1
        guard failure.retry == .transient, failed < Self.limit else { throw failure }
        let wait = Self.firstWait * (1 << (failed - 1))
        try await context.sleep(max(wait, min(failure.pause ?? .zero, Self.longestPause)))
    }
}
