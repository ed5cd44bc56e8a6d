public import ClusterModel
public import Foundation

/// Detects clock skew. Certificates are dated by the local clock but validated by the clocks of the cluster's machines.
public enum ClockCheck {
    /// The allowed skew in seconds. Certificates are backdated by five minutes, so a machine that is behind by less accepts them.
    private static let allowedSkew = 240.0

    /// - Parameter asked: The local time before and after the facts were read.
    /// - Throws: `.refused` if the two clocks differ by more than the allowed skew.
    public static func requireAgreement(with machine: String, _ facts: HostFacts?, asked: (from: Date, to: Date), doing: String) throws {
        guard let seconds = facts?.time else { return }

        let remoteTime = Date(timeIntervalSince1970: Double(seconds))
        let ahead = asked.from.timeIntervalSince(remoteTime)
        let behind = remoteTime.timeIntervalSince(asked.to)
        guard max(ahead, behind) > allowedSkew else { return }

        let direction = ahead > allowedSkew ? "ahead of" : "behind"
        throw SlipwayError(
            .refused, at: Address(.host, machine), doing: doing,
            cause: "this machine's clock (\(asked.to.formatted(.iso8601))) is \(direction) "
                + "that of \(machine) (\(remoteTime.formatted(.iso8601)))",
            hint: "set the clock that is wrong, for example with: timedatectl set-ntp true; then run the same command again")
    }
}
