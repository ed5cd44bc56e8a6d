internal import ClusterModel

/// A script with its input, bound for a host.
struct RemoteCommand: Sendable {
    /// What it is, for errors.
    var doing: String
    var script: String
    var input: CommandInput
    var host: HostEndpoint
    /// Counts from the moment the host's connection is free for it.
    var timeout: Duration
    /// The host is only on the way to the one that was asked for.
    var isForJumpHost = false

    var address: Address { Address(.host, host.machine) }

    /// The script behind its host's precondition, which gets none of the input.
    var guardedScript: String {
        guard let precondition = host.precondition else { return script }
        return "{ :\n\(precondition)\n} </dev/null\n\(script)"
    }

    /// - Throws: `SlipwayError` for what can be known to fail without asking the host.
    func check() throws {
        guard !guardedScript.utf8.contains(0) else {
            throw SlipwayError(.bug, at: address, doing: doing, cause: "the script holds a NUL character, which no shell can read")
        }
        if let personal = host.personal {
            if case .password(let password)? = personal.sudo, password.reveal().contains(where: { [0, 10, 13].contains($0) }) {
                throw slipway(.failed, "the password for sudo holds a line break or a NUL character, so sudo cannot read it")
            }
            // Only the host can tell its key, and only the agent which keys there are to offer.
            return
        }
        guard !host.acceptedFingerprints.isEmpty, host.acceptedFingerprints.allSatisfy({ $0.hasPrefix("SHA256:") }) else {
            throw SlipwayError(
                .refused, at: address, doing: doing, cause: "no host key is pinned for this machine (SHA256:...), so it cannot be known",
                hint: "run the same command again; if that does not help, replace the machine")
        }
        do { _ = try SSHIdentity(host.identity) } catch let error as SlipwayError { throw error.at(address) }
    }
}

/// How a script travels and comes back.
///
/// It goes over standard input, ahead of the command's own input, so it shows in no list of processes and may be as
/// long as it likes. Its end tells whether all of it arrived: a part of a script is never run. What is written before the
/// `begin` marker (by the user's shell profile) is dropped. Its status comes back by an `end` marker on both streams,
/// since the SSH exit status is 0 for a channel that died, and since a child that the script leaves behind would hold
/// the streams open.
struct RemoteScript {
    /// What sshd is asked to run. Standard input must begin with `prologue`.
    let command: String
    /// The script in its travelling form, behind the password if sudo wants one.
    let prologue: [UInt8]
    let markers: ScriptMarkers

    init(_ script: String, timeout: Duration, token: String, sudo: PersonalLogin.Sudo? = nil) {
        markers = ScriptMarkers(token: token)
        let travelling = Array("\(script)\n#\(token)".utf8)
        prologue = (sudo?.input ?? []) + travelling
        // The marker's own status says nothing about how the script's shell is called: `eval` in a subshell keeps an
        // `exit` or a syntax error from taking the marker with it.
        // `timeout` kills only as long as this shell lives. So after SIGTERM it outlasts the script, whose children may still tidy up
        // or ignore the signal, and then kills the group. It also outlasts its own "Terminated" on a connection that is gone. The
        // subshell has none of these traps.
        let inner = """
            trap : PIPE
            trap 'trap "" TERM; sleep \(Self.graceSeconds); kill -KILL 0' TERM
            slipway_token=\(token)
            slipway_script=$(head -c \(travelling.count))
            case $slipway_script in *"#$slipway_token") ;; *) exit 1 ;; esac
            slipway_script=${slipway_script%"#$slipway_token"}
            (eval "$slipway_script")
            slipway_status=$?
            echo "\(ScriptMarkers.end) $slipway_token $slipway_status"
            echo "\(ScriptMarkers.end) $slipway_token $slipway_status" >&2
            """
        // `timeout` ends what is left when nobody is there any more to do it. It leads the process group, so one signal
        // to it ends all of it; it sends SIGKILL to what ignores SIGTERM.
        let outer = """
            PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8
            export PATH LC_ALL
            slipway_token=\(token)
            echo "\(ScriptMarkers.begin) $slipway_token $$"
            echo "\(ScriptMarkers.begin) $slipway_token $$" >&2
            exec timeout -k \(Self.graceSeconds) \(Self.remoteSeconds(timeout)) /bin/sh -c \(inner.shellQuoted)
            """
        command = Self.shell(outer, sudo: sudo)
    }

    /// From SIGTERM to SIGKILL.
    private static let graceSeconds = 5

    /// Longer than the caller waits, so that it is the caller who says that the time is over.
    static func remoteSeconds(_ timeout: Duration) -> Int64 { max(0, timeout.components.seconds) + 10 }

    /// Ends the process group that `timeout` leads. The user cannot signal what runs as root.
    static func termination(of leader: Int32, sudo: PersonalLogin.Sudo? = nil) -> String { shell("kill -TERM \(leader)", sudo: sudo) }

    private static func shell(_ lines: String, sudo: PersonalLogin.Sudo?) -> String {
        let prefix = sudo?.commandPrefix ?? ""
        return "exec \(prefix)/bin/sh -c \(lines.shellQuoted)"
    }
}

/// Lines that frame a script's output. The token is random, so no output holds one by chance; and not even a script that
/// prints the host's list of processes prints one, since word and token stand apart in what the host is asked to run.
struct ScriptMarkers {
    static let begin = "slipway-begin"
    static let end = "slipway-end"

    let beginPrefix: String
    let endPrefix: String

    init(token: String) {
        beginPrefix = "\(Self.begin) \(token) "
        endPrefix = "\(Self.end) \(token) "
    }

    static func newToken() -> String {
        var generator = SystemRandomNumberGenerator()
        return (0..<2).map { _ in
            let digits = String(generator.next() as UInt64, radix: 16)
            return String(repeating: "0", count: 16 - digits.count) + digits
        }.joined()
    }
}
