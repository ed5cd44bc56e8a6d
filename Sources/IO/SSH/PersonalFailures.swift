internal import ClusterModel

/// What people are told when the login to a host of their own fails: the remedy is in their spec, their agent or on the host.
extension RemoteCommand {
    func personalMismatch(_ found: HostKeyMismatch) -> SlipwayError {
        let kind = found.isEd25519 ? "ed25519" : "ecdsa"
        let place = isForJumpHost ? "the jump host" : "the host"
        let line = isForJumpHost ? "its line under `via` in the spec" : "its line in the spec"
        let compare = "compare with `ssh-keygen -lf /etc/ssh/ssh_host_\(kind)_key.pub` on \(place)"
        let field = "`hostKey: \"\(found.presented)\"`"
        guard !host.acceptedFingerprints.isEmpty else {
            return slipway(
                .refused, "\(role)its host key is not known: it shows \(found.presented)",
                hint: "\(compare), and if it is the same, add \(field) to \(line)")
        }
        let known = host.acceptedFingerprints.joined(separator: " or ")
        return slipway(
            .refused, "\(role)its host key is not the known one: it shows \(found.presented), known is \(known)",
            hint: "something else may answer at \(host.address); if \(place) was reinstalled, \(compare) and put \(field) on \(line)")
    }

    /// - Parameter remarks: why other keys were not offered.
    func personalRefusal(offered: [String], remarks: [String]) -> SlipwayError {
        let keys = offered.joined(separator: ", ")
        let what = offered.isEmpty ? "there is no key to log in with as \(host.user)" : "it does not let \(host.user) in with \(keys)"
        let fields = isForJumpHost ? "; a jump host's own `identity` and `user` stand on its line under `via`" : ""
        return slipway(
            .failed, role + ([what] + remarks).joined(separator: "; "),
            hint: "give the agent an ed25519 or ECDSA key that \(host.user) may log in with (`ssh-add`), "
                + "or name the key as `login.identity` or another user as `login.user` in the spec\(fields)")
    }

    private var role: String { isForJumpHost ? "it is a jump host, and " : "" }
}
