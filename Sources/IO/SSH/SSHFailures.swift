internal import ClusterModel

/// The connection can't be established or used right now. A retry may help.
struct ConnectionFailure: Error {
    let reason: String
}

/// The connection broke, or the host stopped the command, after the script may have started.
struct CommandBroken: Error {
    let reason: String
    let log: [String]
}

/// The command didn't finish in time.
struct CommandTimedOut: Error {
    let log: [String]
}

/// The command's output exceeded the limit.
struct OutputLimitExceeded: Error {
    let log: [String]
}

/// sudo exited without starting the script. This is never retried, because wrong passwords lock accounts.
struct SudoRefused: Error {
    let log: [String]
}

/// The login shell ended without starting the script, as with a forced command or `nologin`.
struct ScriptNotStarted: Error {
    let output: [String]
}

/// The host's key doesn't match the pinned one.
struct HostKeyMismatch: Error {
    let key: PublicKeyBlob

    var presented: String { key.fingerprint }
    var isEd25519: Bool { key.type == "ssh-ed25519" }
}

/// The worker was stopped.
struct WorkerStopped: Error {}

extension RemoteCommand {
    /// Converts any error from running the command into the error that the caller receives.
    func failure(_ error: any Error) -> any Error {
        switch error {
        case let error as SlipwayError:
            return error.at(address)
        case is CancellationError:
            return error
        case let error as CommandBroken:
            return slipway(
                .failed, "the connection broke after the script had started, so its result is unknown: \(error.reason)",
                hint: "run the same command again", log: error.log, retry: .transient)
        case let error as CommandTimedOut:
            return slipway(
                .failed, "timed out after \(timeout.text)",
                hint: "inspect the host: \(slipway: "ssh CLUSTER \(host.machine)")", log: error.log)
        case let error as OutputLimitExceeded:
            return slipway(.failed, "the command exceeded the output limit and was stopped", log: error.log)
        case let error as SudoRefused:
            let words = error.log.isEmpty ? "no reason given" : error.log.suffix(3).joined(separator: "; ")
            return slipway(
                .failed, "sudo refuses to run commands as root for \(host.user): \(words)",
                hint: "check that \(host.user) may run any command with sudo, without a terminal, or set another `login.user` in the spec",
                log: error.log)
        case let error as ScriptNotStarted:
            return scriptNotStarted(error)
        case let error as LocalFileFailure:
            return slipway(.failed, "the local file \(error.path) cannot be used: \(error.reason)", hint: "fetch or build the file again")
        case is WorkerStopped:
            return slipway(.tryAgain, "the SSH connections were closed during the operation", hint: "run the same command again")
        default:
            return slipway(.bug, "\(error)")
        }
    }

    func unreachable(_ reason: String, attempts: Int, within time: Duration) -> SlipwayError {
        let count = attempts == 1 ? "one attempt" : "\(attempts) attempts"
        return slipway(
            .unreachable, "\(host.address) port \(host.port) cannot be reached (\(count) in \(time.text)): \(reason)",
            hint: "check that the machine is running and that its SSH port is reachable from here", retry: .transient)
    }

    func mismatch(_ found: HostKeyMismatch) -> SlipwayError {
        guard host.personal == nil else { return personalMismatch(found) }
        return slipway(
            .refused,
            "the host key is \(found.presented), but the one pinned for this machine is \(host.acceptedFingerprints.joined(separator: " or "))",
            hint: "another machine may be using this address: check what is running at \(host.address); "
                + "if the machine was reinstalled by other means, replace it")
    }

    func slipway(
        _ code: SlipwayError.Code, _ cause: String, hint: Advice? = nil, log: [String] = [], retry: SlipwayError.Retry = .permanent
    ) -> SlipwayError {
        SlipwayError(code, at: address, doing: doing, cause: cause, hint: hint, log: log, retry: retry)
    }
}

extension Duration {
    /// The duration formatted like `15 s` or `0.5 s`.
    var text: String {
        let tenths = (self / .milliseconds(100)).rounded()
        let seconds = Int(tenths / 10)
        let rest = Int(tenths) % 10
        return rest == 0 ? "\(seconds) s" : "\(seconds).\(rest) s"
    }
}
