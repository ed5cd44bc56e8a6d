internal import ClusterModel

/// Errors for failed logins to user-provided hosts. The fix is in the user's spec, in their agent or on the host.
extension RemoteCommand {
    func personalMismatch(_ found: HostKeyMismatch) -> SlipwayError {
        let kind = found.isEd25519 ? "ed25519" : "ecdsa"
        let place = isForJumpHost ? "the jump host" : "the host"
        let line = isForJumpHost ? "its line under `via` in the spec" : "its line in the spec"
        let compare = "compare with `ssh-keygen -lf /etc/ssh/ssh_host_\(kind)_key.pub` on \(place)"
        let field = "`hostKey: \"\(found.presented)\"`"
        if let file = host.personal?.revokedKeys[found.presented] {
            return slipway(
                .refused, "\(role)its host key \(found.presented) is revoked in \(file)",
                hint: "another machine may be using \(host.address); otherwise give \(place) new host keys, "
                    + "and put the new fingerprint as `hostKey` on \(line)")
        }
        guard !host.acceptedFingerprints.isEmpty else {
            let entry = host.personal?.knownHosts
            let known = host.personal?.unusableKnownKey.map { "; \($0)" } ?? ""
            let accept: Advice = entry == nil ? "" : ", or accept all new keys: \(slipway: "validate hosts -f FILE --accept-host-keys")"
            var error = slipway(
                .refused, "\(role)its host key is not known: it presents \(found.presented)\(known)",
                hint: "\(compare), and if it is the same, add \(field) to \(line)\(accept)")
            error.unknownHostKey = entry.map {
                UnknownHostKey(file: $0.file, name: $0.name, key: found.key.line, fingerprint: found.presented)
            }
            return error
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
        return loginRefusal(
            role + ([what] + skipReasons).joined(separator: "; "),
            hint: "add a key that is authorized for \(host.user) to the agent (`ssh-add`), or \(Self.otherLogin)\(fields)")
    }

    /// Returns the error for a login whose shell ended without running Slipway's command.
    func scriptNotStarted(_ failure: ScriptNotStarted) -> SlipwayError {
        let cause = "the login as \(host.user) succeeded, but didn't run Slipway's command"
        // Without any output, the host may be shutting down.
        guard !failure.output.isEmpty else { return slipway(.failed, cause, hint: "run the same command again", retry: .transient) }
        let explained = "\(cause); the host says: \(failure.output.suffix(3).joined(separator: " "))"
        guard host.personal != nil else { return slipway(.failed, explained, hint: "run the same command again", retry: .transient) }
        return loginRefusal(explained, hint: Self.otherLogin)
    }

    func loginRefusal(_ cause: String, hint: Advice) -> SlipwayError {
        var error = slipway(.failed, cause, hint: hint)
        error.isLoginRefused = true
        return error
    }

    private static let otherLogin: Advice =
        "choose another login: `login.user` and `login.identity` in the spec, or SLIPWAY_SSH_USER and SLIPWAY_SSH_IDENTITY"

    private var role: String { isForJumpHost ? "it is a jump host, and " : "" }
}
