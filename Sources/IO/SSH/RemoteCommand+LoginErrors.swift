internal import ClusterModel

/// Errors for failed logins to user-provided hosts. The fix is in the user's spec, in their agent or on the host.
extension RemoteCommand {
    func personalMismatch(_ found: HostKeyMismatch) -> SlipwayError {
        let kind = found.isEd25519 ? "ed25519" : "ecdsa"
        let place = isForJumpHost ? "the jump host" : "the host"
        let line = isForJumpHost ? "its line under `via` in the spec" : "its line in the spec"
        let compare = "compare with `ssh-keygen -lf /etc/ssh/ssh_host_\(kind)_key.pub` on \(place)"
        let field = "`hostKey: \"\(found.presented)\"`"
        guard !host.acceptedFingerprints.isEmpty else {
            return slipway(
                .refused, "\(role)its host key is not known: it presents \(found.presented)",
                hint: "\(compare), and if it is the same, add \(field) to \(line)")
        }
        let known = host.acceptedFingerprints.joined(separator: " or ")
        return slipway(
            .refused, "\(role)its host key does not match: it presents \(found.presented), expected \(known)",
            hint: "another machine may be using \(host.address); if \(place) was reinstalled, \(compare) and put \(field) on \(line)")
    }

    /// - Parameter skipReasons: The reasons why other keys weren't offered.
    func personalLoginError(offered: [String], skipReasons: [String]) -> SlipwayError {
        let keys = offered.joined(separator: ", ")
        let what = offered.isEmpty ? "there is no key to log in with as \(host.user)" : "it rejects the login as \(host.user) with \(keys)"
        let fields = isForJumpHost ? "; for a jump host, set `identity` and `user` on its line under `via`" : ""
        return slipway(
            .failed, role + ([what] + skipReasons).joined(separator: "; "),
            hint: "add an ed25519 or ECDSA key that is authorized for \(host.user) to the agent (`ssh-add`), "
                + "or set `login.identity` or `login.user` in the spec\(fields)")
    }

    private var role: String { isForJumpHost ? "it is a jump host, and " : "" }
}
