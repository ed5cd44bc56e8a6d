import ClusterModel

/// Distinguishes a slow response from one that only keeps the connection open. Total silence is left to the connection's read timeout.
struct TransferRateMonitor {
    /// The minimum rate in bytes per second. Even a 64 kbit/s link exceeds it for each concurrent download.
    static let least = 1000.0

    private let slowTimeout: Duration
    private var began = ContinuousClock.now
    private var received = 0

    init(_ slowTimeout: Duration) { self.slowTimeout = slowTimeout }

    /// Counts received bytes, and throws `RequestFailure` if too few arrived during the last measuring window.
    mutating func count(_ bytes: Int, from url: String) throws {
        received += bytes
        let time = began.duration(to: .now)
        guard time >= slowTimeout else { return }
        guard Self.isEnough(received, in: time) else {
            throw RequestFailure(
                url, "the server is too slow: \(received) bytes in \(Int((time / .seconds(1)).rounded())) seconds", .transient)
        }
        began = .now
        received = 0
    }

    static func isEnough(_ bytes: Int, in time: Duration) -> Bool { Double(bytes) >= least * (time / .seconds(1)) }
}
