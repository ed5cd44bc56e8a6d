public import ClusterModel
public import Foundation

/// Decides when Slipway's certificates and certificate authorities are due for renewal.
public enum CertificateRenewal {
    /// The remaining lifetime below which certificates are reissued and authorities need rotating.
    public static let margin: Duration = .seconds(90 * 86_400)
    /// The minimum extra lifetime that makes a new certificate worth a restart.
    private static let gain: Duration = .seconds(86_400)

    /// Returns why a machine's certificates are due, or nil if they aren't or their expiry is unknown.
    /// - Parameter until: The earliest expiry, in seconds since 1970.
    public static func reason(_ until: Int?, now: Date) -> Reason? {
        guard let until, isNear(date(until), now) else { return nil }
        let days = days(date(until), now)
        return Reason("certificates", old: days < 0 ? "expired" : "\(days) days left", new: "renewed")
    }

    /// Returns why a machine's certificates are due, including because they aren't valid yet.
    public static func reason(for facts: HostFacts?, now: Date) -> Reason? {
        guard let from = facts?.certificatesFrom else { return reason(facts?.certificatesUntil, now: now) }
        return Reason("certificates", old: "not valid before \(date(from).formatted(.iso8601))", new: "renewed")
    }

    /// Returns the problem and its fix if the authorities aren't valid yet because a clock was ahead. Returns nil once they are valid.
    public static func start(ofCAs from: Date?, of state: ClusterState, now: Date) -> (cause: String, command: Advice)? {
        guard let from, from > now else { return nil }
        return (
            "the cluster has certificate authorities that are not valid before \(from.formatted(.iso8601)): "
                + "the clock was ahead when they were created, or this machine's is behind",
            state.etcd.isInitialised
                ? "\(slipway: "rotate cluster \(state.name) --authorities --yes")" : "\(slipway: "update cluster \(state.name) --yes")"
        )
    }

    static func hasEnded(_ until: Int?, now: Date) -> Bool { until.map { date($0) <= now } ?? false }

    /// Returns whether to reissue a certificate that expires at `until`. No certificate outlives its authority, so a new one may gain
    /// nothing.
    public static func isDue(_ until: Date, authorityUntil: Date, now: Date) -> Bool {
        until.timeIntervalSince(now) <= margin / .seconds(1) && authorityUntil.timeIntervalSince(until) > gain / .seconds(1)
    }

    public static func isDue(_ until: Int?, authorityUntil: Date, now: Date) -> Bool {
        until.map { isDue(date($0), authorityUntil: authorityUntil, now: now) } ?? false
    }

    /// Returns the problem and its fix if the authorities have expired or will soon, and nil otherwise.
    public static func end(ofCAs until: Date?, of cluster: String, now: Date) -> (cause: String, command: Advice)? {
        guard let until, isNear(until, now) else { return nil }
        let days = days(until, now)
        return (
            "the cluster's certificate authorities \(days < 0 ? "have expired" : "expire in \(days) days"), and all certificates with them",
            "\(slipway: "rotate cluster \(cluster) --authorities --yes")"
        )
    }

    private static func date(_ seconds: Int) -> Date { Date(timeIntervalSince1970: Double(seconds)) }
    private static func isNear(_ end: Date, _ now: Date) -> Bool { end.timeIntervalSince(now) < margin / .seconds(1) }
    private static func days(_ end: Date, _ now: Date) -> Int { Int((end.timeIntervalSince(now) / 86_400).rounded(.down)) }
}

extension Observation {
    /// Returns a copy without the expiry dates of certificates that expire soon but wouldn't last longer if reissued.
    public func withoutUnrenewableCertificates(caExpiry: Date, now: Date) -> Observation {
        var copy = self
        copy.hosts = hosts.mapValues { host in
            guard case .reached(var facts) = host, CertificateRenewal.reason(facts.certificatesUntil, now: now) != nil,
                !CertificateRenewal.isDue(facts.certificatesUntil, authorityUntil: caExpiry, now: now)
            else { return host }
            facts.certificatesUntil = nil
            return .reached(facts)
        }
        return copy
    }
}

extension ValidationReport {
    /// Returns a copy that lists the authorities' expiry as a certificate problem.
    public func with(endOfCAs end: (cause: String, command: Advice)?) -> ValidationReport {
        guard let end, let index = conditions.firstIndex(where: { $0.name == .certificates }) else { return self }
        var report = self
        report.isHealthy = false
        report.conditions[index].passed = false
        report.conditions[index].problems.insert(
            Problem(address: Address(.secrets, cluster), cause: end.cause, remedy: "run: \(end.command)"), at: 0)
        return report
    }
}
