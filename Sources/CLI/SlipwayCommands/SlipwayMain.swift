import ArgumentParser
public import ClusterModel
import Engine
import Foundation
import HostFiles
import SpecFormat

/// The entry point: parses and runs a command, and maps every failure to a documented exit code.
public enum SlipwayMain {
    /// Runs the program. Call this before anything else, because the concurrency runtime also opens files.
    /// - Parameter commit: The Git commit that the program was built from.
    public static func start(commit: String? = nil, clock: RunContext = .live, overrides: Overrides.Factory? = nil) -> Never {
        StandardOutputs.reserve()
        Task { await run(overrides ?? Overrides.real, commit: commit, clock: clock) }
        dispatchMain()
    }

    private static func run(_ overrides: @escaping Overrides.Factory, commit: String?, clock: RunContext) async -> Never {
        ProcessMemory.keepPrivate()
        // Capture the environment first, then unset the passphrase so that child processes don't inherit it.
        var commandEnvironment = CommandEnvironment.process
        commandEnvironment.overrides = overrides
        commandEnvironment.commit = commit
        commandEnvironment.run = clock
        unsetenv(CommandEnvironment.passphraseVariable)
        let code = await main(Array(CommandLine.arguments.dropFirst()), in: commandEnvironment)
        // Avoid `exit`, which tears down OpenSSL while another thread may still be closing a connection. All output is either unbuffered or
        // flushed here.
        fflush(nil)
        _exit(code)
    }

    /// Runs one command line and returns its exit code, without exiting the process.
    static func main(
        _ arguments: [String], in commandEnvironment: CommandEnvironment,
        parse: ([String]) async throws -> any ParsableCommand = { try await Slipway.asyncParseAsRoot($0) }
    ) async -> Int32 {
        // Don't die in the middle of a write when the reader closes the pipe, as in `slipway get ... | head`.
        signal(SIGPIPE, SIG_IGN)
        var commandEnvironment = commandEnvironment
        commandEnvironment.startFiltering()
        commandEnvironment.console.invocation = Invocation(arguments)
        if JSONLines.isRequested(by: arguments) { commandEnvironment.console.json = JSONLines() }
        if JSONLines.isOutputFormat(of: arguments) { commandEnvironment.console.specJSON = JSONLines() }
        return await CommandEnvironment.$current.withValue(commandEnvironment) {
            do {
                let arguments = try await execute(arguments, parse: parse)
                // Truncated output is a failure, unless the command applied a plan: its changes were still made.
                let isTruncated = commandEnvironment.console.outputs?.hasTruncatedOutput == true && !arguments.contains("--yes")
                return isTruncated ? SlipwayExit.code(of: .failed) : SlipwayExit.done
            } catch {
                return report(error, console: commandEnvironment.console)
            }
        }
    }

    /// Parses and runs a command line. If it lacks only the cluster's name, or is in kops' words, it is completed or translated first.
    /// - Returns: the command line that ran.
    private static func execute(
        _ arguments: [String], isNamed: Bool = false, parse: ([String]) async throws -> any ParsableCommand
    ) async throws -> [String] {
        func withDefaultCluster() async throws -> [String] {
            let path = CommandPath(arguments)
            return try await execute(path.naming(DefaultCluster.name(for: path)), isNamed: true, parse: parse)
        }
        if FirstScreen.isRequested(by: arguments) { throw CleanExit.message(FirstScreen.text) }
        if arguments == FirstScreen.fullHelp { throw CleanExit.helpRequest(Slipway.self) }
        var command: any ParsableCommand
        do {
            command = try await StrictParser.command(for: RepeatedOptions.joined(arguments), parse: parse)
        } catch  where !(error is SlipwayError) && Slipway.exitCode(for: error) == .validationFailure {
            let translated = KopsSynonyms.translate(arguments)
            guard translated == arguments else { return try await execute(translated, isNamed: isNamed, parse: parse) }
            if let advice = CommandLineAdvice.error(for: arguments) { throw advice }
            let message = Slipway.message(for: error)
            // With a default cluster, the name that was parsed may be meant as the next argument.
            let mayLackName =
                message == "Missing expected argument '<name>'"
                || message.hasPrefix("Missing expected argument '<") && CommandEnvironment.current.variable(DefaultCluster.variable) != nil
            guard !isNamed, mayLackName, CommandPath(arguments).takesClusterName else { throw error }
            return try await withDefaultCluster()
        }
        do {
            if var asynchronous = command as? any AsyncParsableCommand { try await asynchronous.run() } else { try command.run() }
        } catch is MissingClusterName where !isNamed {
            return try await withDefaultCluster()
        }
        return arguments
    }

    /// Prints the error and returns its exit code.
    static func report(_ error: any Error, console: Console) -> Int32 {
        switch error {
        case let failure as RunFailure:
            console.say(failure)
            return SlipwayExit.code(of: failure)
        case let diagnostics as SpecDiagnostics:
            console.say(diagnostics)
            return SlipwayExit.code(of: .invalidSpec)
        case let answer as SilentExit:
            return answer.code
        case let known as SlipwayError:
            console.say(known)
            return SlipwayExit.code(of: known.code)
        case is CancellationError:
            console.say("interrupted; run the same command again")
            return SlipwayExit.code(of: .tryAgain)
        default:
            switch Slipway.exitCode(for: error) {
            case .success:
                // Help, version, completion scripts.
                console.print(HelpLayout.withCommonOptionsLast(Slipway.fullMessage(for: error, columns: console.output.width)))
                return SlipwayExit.done
            case .validationFailure:
                guard console.json == nil else {
                    return report(
                        SlipwayError(.usage, doing: "reading the command line", cause: explained(Slipway.message(for: error))),
                        console: console)
                }
                console.quote(explained(Slipway.fullMessage(for: error, columns: console.messages.width)))
                return SlipwayExit.code(of: .usage)
            default:
                // Operating system errors aren't bugs.
                let isSystemError = error is UserFile.Problem || error is SystemError
                if let reason = isSystemError ? "\(error)" : SystemErrorText.text(error) {
                    return report(SlipwayError(.failed, doing: "reading and writing files", cause: reason), console: console)
                }
                let unexpected = SlipwayError(
                    .bug, doing: "running the command", cause: "\(error)", hint: "this is a bug in Slipway; please report it")
                return report(unexpected, console: console)
            }
        }
    }

    /// Adds the duration syntax to parser errors, which only name the option. A `transform:` could do this, but hides the default from the
    /// help.
    private static func explained(_ message: String) -> String {
        let rule = "a duration is whole numbers with the units d, h, m and s, in this order, for example 90s, 1h30m or 2d"
        return message.replacingOccurrences(of: " <duration>'", with: " <duration>': \(rule)")
    }
}

/// Exits with a code and no message, because the command has already printed its result.
struct SilentExit: Error {
    let code: Int32

    static let no = SilentExit(code: SlipwayExit.code(of: .no))
}
