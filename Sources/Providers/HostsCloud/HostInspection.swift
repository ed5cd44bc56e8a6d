import Bootstrap
import ClusterModel

/// The facts that determine whether a host can become a node (`templates/host/inspect.sh`).
struct HostInspection: Sendable {
    var lines: HostLines
    var survey: HostSurvey
    /// Programs that a node needs and the host lacks.
    var missing: [RequiredTools.Missing]
    /// Bounds on how many seconds the host's clock is ahead of this machine's. The range reflects the round-trip time.
    var clockOffset: ClosedRange<Double>

    /// - Parameter asked: the interval from request to response, in seconds since 1970.
    init(_ output: String, survey: HostSurvey, asked: ClosedRange<Double>) {
        lines = HostLines(output)
        self.survey = survey
        missing = RequiredTools.missing(in: lines.all("missing").joined(separator: "\n"))
        let time = lines.first("time").flatMap { Double($0) }.flatMap { abs($0) < 1e12 ? $0 : nil } ?? asked.lowerBound
        clockOffset = (time - asked.upperBound)...(time - asked.lowerBound)
    }

    /// The host keys' `SHA256:...` fingerprints, starting with the one that a login would see.
    var hostKeys: [String] { lines.all("key") }
    var addresses: [IPv4Address] { lines.rows("address").compactMap { $0.first.flatMap { IPv4Address($0) } } }

    func has(_ program: String) -> Bool { lines.all("program").contains(program) }
}
