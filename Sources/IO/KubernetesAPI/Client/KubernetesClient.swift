public import ClusterModel
import Synchronization

/// A Kubernetes API client with one connection pool and one client certificate.
///
/// Every call times out after `Limits.call` and throws `SlipwayError`, or `CancellationError` if its task is cancelled. All calls are
/// idempotent, so transient failures (no connection, a broken connection, 429 and 5xx) are retried a few times within that limit. A
/// write that times out on a ready server gets one more attempt.
///
/// Works with Kubernetes 1.20 and later.
public final class KubernetesClient: ClusterAccess {
    /// The name under which Slipway owns fields of objects.
    public static let fieldManager = "slipway"

    let transport: APITransport
    let discovery: Discovery
    let knownVolumes = Mutex<VolumeList?>(nil)
    let limits: Limits
    let context: RunContext

    /// Creates a client without connecting. Throws if the endpoint's URL, certificates or key are unusable.
    public init(endpoint: APIEndpoint, limits: Limits = Limits(), context: RunContext = .live) throws {
        do {
            transport = try APITransport(endpoint: endpoint, limits: limits)
        } catch let error as KubernetesAPIError {
            throw error.report(doing: "preparing to reach the Kubernetes API", at: nil, server: endpoint.url)
        }
        discovery = Discovery()
        self.limits = limits
        self.context = context
    }

    /// Closes the connections, which fails all pending and later calls. Closing twice is harmless.
    public func close() async { await transport.close() }
}

extension KubernetesClient {
    /// Timeouts, retry count and response size limit.
    public struct Limits: Sendable {
        /// The timeout for connecting, including the TLS handshake.
        public var connect: Duration
        /// The timeout for one API call or one page of a list, including retries.
        public var call: Duration
        /// The total number of attempts, at least 1.
        public var attempts: Int
        /// The maximum response size in bytes.
        public var maxResponseSize: Int

        public init(
            connect: Duration = .seconds(5), call: Duration = .seconds(10), attempts: Int = 3, maxResponseSize: Int = 64 << 20
        ) {
            self.connect = connect
            self.call = call
            self.attempts = attempts
            self.maxResponseSize = maxResponseSize
        }
    }
}
