public import ClusterModel
public import Foundation

/// When certificates that Slipway issued are due, and the authorities that issued them.
public enum CertificateRenewal {
    /// Certificates with less left than this are issued again, and authorities exchanged.
    public static let margin: Duration = .seconds(90 * 86_400)
    /// What a new certificate has to last longer than the old one to be worth a restart.
    private static let gain: Duration = .seconds(86_400)

    /// Why a machine's certificates are due; nil when they are not, or when nothing is known of them.
    /// - Parameter until: when the first of them expires, in seconds since 1970.
    public static func reason(_ until: Int?, now: Date) -> Reason? {
        guard let until, isNear(date(until), now) else { return nil }
        let days = days(date(until), now)
        return Reason("certificates", old: days < 0 ? "expired" : "\(days) days left", new: "renewed")
    }

    /// The same for certificates that aren't valid yet, too.
    public static func reason(for facts: HostFacts?, now: Date) -> Reason? {
        guard let from = facts?.certificatesFrom else { return reason(facts?.certificatesUntil, now: now) }
        return Reason("certificates", old: "not valid before \(date(from).formatted(.iso8601))", new: "renewed")
    }

    /// What is wrong with authorities that were made by a clock that was ahead, and the command that helps. Nil once they are valid.
    public static func start(ofCAs from: Date?, of state: ClusterState, now: Date) -> (cause: String, command: String)? {
        guard let from, from > now else { return nil }
        return (
            "the cluster has certificate authorities that are not valid before \(from.formatted(.iso8601)): "
                + "the clock was ahead when they were created, or this machine's is behind",
            state.etcd.isInitialised
                ? "slipway rotate cluster \(state.name) --authorities --yes" : "slipway update cluster \(state.name) --yes"
        )
    }

    static func hasEnded(_ until: Int?, now: Date) -> Bool { until.map { date($0) <= now } ?? false }

    /// Whether a certificate that ends then is to be issued again. None outlives its authority: a new one may end at the same time.
    public static func isDue(_ until: Date, authorityUntil: Date, now: Date) -> Bool {
        until.timeIntervalSince(now) <= margin / .seconds(1) && authorityUntil.timeIntervalSince(until) > gain / .seconds(1)
    }

    public static func isDue(_ until: Int?, authorityUntil: Date, now: Date) -> Bool {
        until.map { isDue(date($0), authorityUntil: authorityUntil, now: now) } ?? false
    }

    /// What is to be said of authorities, and the command that helps; nil while they have time.
    public static func end(ofCAs until: Date?, of cluster: String, now: Date) -> (cause: String, command: String)? {
        guard let until, isNear(until, now) else { return nil }
        let days = days(until, now)
        return (
            "the cluster's certificate authorities \(days < 0 ? "have expired" : "expire in \(days) days"), and all certificates with them",
            "slipway rotate cluster \(cluster) --authorities --yes"
        )
    }

    private static func date(_ seconds: Int) -> Date { Date(timeIntervalSince1970: Double(seconds)) }
    private static func isNear(_ end: Date, _ now: Date) -> Bool { end.timeIntervalSince(now) < margin / .seconds(1) }
    private static func days(_ end: Date, _ now: Date) -> Int { Int((end.timeIntervalSince(now) / 86_400).rounded(.down)) }
}

extension Observation {
    /// Without the dates of certificates that are near their end and would have no other if they were issued again.
    public func withoutLastCertificates(caExpiry: Date, now: Date) -> Observation {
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
    /// With the end of the cluster's authorities among its certificates.
    public func with(endOfCAs end: (cause: String, command: String)?) -> ValidationReport {
        guard let end, let index = conditions.firstIndex(where: { $0.name == "certificates" }) else { return self }
        var report = self
        report.isHealthy = false
        report.conditions[index].passed = false
        report.conditions[index].problems.insert(
            Problem(address: "\(Address(.secrets, cluster))", cause: end.cause, remedy: "run: \(end.command)"), at: 0)
        return report
    }
}
