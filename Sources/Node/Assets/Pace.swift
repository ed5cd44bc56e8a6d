import ClusterModel

/// Tells a slow answer, which is waited for, from one that only keeps the connection open. Silence is the connection's own matter.
struct Pace {
    /// In bytes a second. A line of 64 kbit/s gives more to each of the files that come at once.
    static let least = 1000.0

    private let patience: Duration
    private var began = ContinuousClock.now
    private var received = 0

    init(_ patience: Duration) { self.patience = patience }

    /// Throws a `RequestFailure` when what came since `patience` ago was too little.
    mutating func count(_ bytes: Int, from url: String) throws {
        received += bytes
        let time = began.duration(to: .now)
        guard time >= patience else { return }
        guard Self.isEnough(received, in: time) else {
            throw RequestFailure(
                url, "the server is too slow: \(received) bytes in \(Int((time / .seconds(1)).rounded())) seconds", .transient)
        }
        began = .now
        received = 0
    }

    static func isEnough(_ bytes: Int, in time: Duration) -> Bool { Double(bytes) >= least * (time / .seconds(1)) }
}
