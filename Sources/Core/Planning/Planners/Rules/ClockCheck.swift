public import ClusterModel
public import Foundation

/// Detects clock skew. Certificates are dated by the local clock but validated by the clocks of the cluster's machines.
public enum ClockCheck {
    /// The allowed skew in seconds. Certificates are backdated by five minutes, so a machine that is behind by less accepts them.
    private static let limit = 240.0

    /// - Parameter asked: The local time before and after the facts were read.
    /// - Throws: `.refused` if the two clocks differ by more than the limit.
    public static func requireAgreement(with machine: String, _ facts: HostFacts?, asked: (from: Date, to: Date), doing: String) throws {
        guard let time = facts?.time.map({ Date(timeIntervalSince1970: Double($0)) }) else { return }
        let ahead = asked.from.timeIntervalSince(time)
        let behind = time.timeIntervalSince(asked.to)
        guard max(ahead, behind) > limit else { return }
        throw SlipwayError(
            .refused, at: Address(.host, machine), doing: doing,
            cause: "this machine's clock (\(asked.to.formatted(.iso8601))) is \(ahead > limit ? "ahead of" : "behind") "
                + "that of \(machine) (\(time.formatted(.iso8601)))",
            hint: "set the clock that is wrong, for example with: timedatectl set-ntp true; then run the same command again")
    }
}
