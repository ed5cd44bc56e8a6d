public import ClusterModel
public import Foundation

/// Decides when Slipway's certificates and certificate authorities are due for renewal.
public enum CertificateRenewal {
    private static let secondsPerDay = 86_400
    /// The remaining lifetime below which certificates are reissued and authorities need rotating.
    public static let margin: Duration = .seconds(90 * secondsPerDay)
    /// The minimum extra lifetime that makes a new certificate worth a restart.
    private static let minimumGain: Duration = .seconds(secondsPerDay)

    /// Returns why a machine's certificates are due, or nil if they aren't or their expiry is unknown.
    /// - Parameter until: The earliest expiry, in seconds since 1970.
    public static func reason(_ until: Int?, now: Date) -> Reason? {
        guard let until, isNear(date(until), now) else { return nil }
        let days = daysLeft(date(until), now)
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

        let cause =
            "the cluster has certificate authorities that are not valid before \(from.formatted(.iso8601)): "
            + "the clock was ahead when they were created, or this machine's is behind"
        let command: Advice =
            if state.etcd.isInitialised {
                "\(slipway: "rotate cluster \(state.name) --authorities --yes")"
            } else {
                "\(slipway: "update cluster \(state.name) --yes")"
            }
        return (cause, command)
    }

    static func hasEnded(_ until: Int?, now: Date) -> Bool {
        guard let until else { return false }
        return date(until) <= now
    }

    /// Returns whether to reissue a certificate that expires at `until`. No certificate outlives its authority, so a new one may gain
    /// nothing.
    public static func isDue(_ until: Date, authorityUntil: Date, now: Date) -> Bool {
        let expiresSoon = until.timeIntervalSince(now) <= margin / .seconds(1)
        let wouldLastLonger = authorityUntil.timeIntervalSince(until) > minimumGain / .seconds(1)
        return expiresSoon && wouldLastLonger
    }

    public static func isDue(_ until: Int?, authorityUntil: Date, now: Date) -> Bool {
        guard let until else { return false }
        return isDue(date(until), authorityUntil: authorityUntil, now: now)
    }

    /// Returns the problem and its fix if the authorities have expired or will soon, and nil otherwise.
    public static func end(ofCAs until: Date?, of cluster: String, now: Date) -> (cause: String, command: Advice)? {
        guard let until, isNear(until, now) else { return nil }

        let days = daysLeft(until, now)
        let expiry = days < 0 ? "have expired" : "expire in \(days) days"
        return (
            cause: "the cluster's certificate authorities \(expiry), and all certificates with them",
            command: "\(slipway: "rotate cluster \(cluster) --authorities --yes")"
        )
    }

    private static func date(_ seconds: Int) -> Date {
        Date(timeIntervalSince1970: Double(seconds))
    }

    private static func isNear(_ end: Date, _ now: Date) -> Bool {
        end.timeIntervalSince(now) < margin / .seconds(1)
    }

    private static func daysLeft(_ end: Date, _ now: Date) -> Int {
        let days = end.timeIntervalSince(now) / Double(secondsPerDay)
        return Int(days.rounded(.down))
    }
}

extension Observation {
    /// Returns a copy without the expiry dates of certificates that expire soon but wouldn't last longer if reissued.
    public func withoutUnrenewableCertificates(caExpiry: Date, now: Date) -> Observation {
        var copy = self
        copy.hosts = hosts.mapValues { host in
            guard case .reached(var facts) = host else { return host }
            let expiresSoon = CertificateRenewal.reason(facts.certificatesUntil, now: now) != nil
            guard expiresSoon, !CertificateRenewal.isDue(facts.certificatesUntil, authorityUntil: caExpiry, now: now) else { return host }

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

        let problem = Problem(address: Address(.secrets, cluster), cause: end.cause, remedy: "run: \(end.command)")
        var report = self
        report.isHealthy = false
        report.conditions[index].passed = false
        report.conditions[index].problems.insert(problem, at: 0)
        return report
    }
}
