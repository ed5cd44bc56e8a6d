import ArgumentParser
import ClusterModel
import Engine
import Foundation
import HostFiles
import SpecFormat

/// Parses, runs, and turns every failure into one of the documented exit codes.
public enum SlipwayMain {
    /// Called before anything else in the process: what runs tasks opens files, too.
    /// - Parameter commit: the Git commit that the program was built from.
    public static func start(commit: String? = nil, stage: Stage.Maker? = nil) -> Never {
        StandardOutputs.reserve()
        Task { await run(stage ?? Stage.real, commit: commit) }
        dispatchMain()
    }

    private static func run(_ stage: @escaping Stage.Maker, commit: String?) async -> Never {
        ProcessMemory.keepPrivate()
        // Read, and then out of what children would inherit.
        var surroundings = Surroundings.process
        surroundings.stage = stage
        surroundings.commit = commit
        unsetenv(Surroundings.passphraseVariable)
        let code = await main(Array(CommandLine.arguments.dropFirst()), in: surroundings)
        // Not `exit`: it takes OpenSSL down while a connection's thread may still be saying goodbye. Everything that is
        // written goes out unbuffered or is flushed here.
        fflush(nil)
        _exit(code)
    }

    /// Runs one command line. Never exits the process: whoever calls does, with the code that comes back.
    static func main(
        _ arguments: [String], in surroundings: Surroundings,
        parse: ([String]) async throws -> any ParsableCommand = { try await Slipway.asyncParseAsRoot($0) }
    ) async -> Int32 {
        // A reader that closed its end, as `slipway get ... | head` does, is no reason to die in mid-write.
        signal(SIGPIPE, SIG_IGN)
        var surroundings = surroundings
        if JSONLines.areWanted(by: arguments) { surroundings.console.json = JSONLines() }
        return await Surroundings.$current.withValue(surroundings) {
            do {
                var command = try await parse(RepeatedOptions.joined(arguments))
                if var asynchronous = command as? any AsyncParsableCommand {
                    try await asynchronous.run()
                } else {
                    try command.run()
                }
                // Data that did not arrive whole is no answer. What a run did, it did all the same.
                let isTruncated = surroundings.console.outputs?.lostWantedData == true && !arguments.contains("--yes")
                return isTruncated ? SlipwayExit.code(of: .failed) : SlipwayExit.done
            } catch {
                return report(error, console: surroundings.console)
            }
        }
    }

    /// Says what went wrong and gives the exit code.
    static func report(_ error: any Error, console: Console) -> Int32 {
        switch error {
        case let failure as RunFailure:
            console.say(failure)
            return SlipwayExit.code(of: failure)
        case let diagnostics as SpecDiagnostics:
            console.say(diagnostics)
            return SlipwayExit.code(of: .invalidSpec)
        case let answer as Answer:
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
                console.say(explained(Slipway.fullMessage(for: error, columns: console.messages.width)))
                return SlipwayExit.code(of: .usage)
            default:
                // What the system refuses is no bug.
                let isOurs = error is UserFile.Problem || error is SystemError
                if let reason = isOurs ? "\(error)" : SystemReason.text(error) {
                    return report(SlipwayError(.failed, doing: "reading and writing files", cause: reason), console: console)
                }
                let unforeseen = SlipwayError(
                    .bug, doing: "running the command", cause: "\(error)", hint: "this is a bug in Slipway; please report it")
                return report(unforeseen, console: console)
            }
        }
    }

    /// The parser only names an option whose value is wrong or missing. A `transform:` could say more, but hides the default from the help.
    private static func explained(_ message: String) -> String {
        let rule = "a duration is whole numbers with the units d, h, m and s, in this order, for example 90s, 1h30m or 2d"
        return message.replacingOccurrences(of: " <duration>'", with: " <duration>': \(rule)")
    }
}

/// An exit code that needs no more words: the command has said everything.
struct Answer: Error {
    let code: Int32

    static let no = Answer(code: SlipwayExit.code(of: .no))
}
