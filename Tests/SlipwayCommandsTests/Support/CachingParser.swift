import ArgumentParser
import Synchronization

@testable import SlipwayCommands

/// Parses each command line once. The parser inspects every command by reflection, which can take longer than the command itself.
final class CachingParser: Sendable {
    /// Commands are structs of parsed values, and each caller gets a copy, so no state is shared.
    private struct Parsed: @unchecked Sendable {
        let result: Result<any ParsableCommand, any Error>
    }

    private struct Key: Hashable {
        var arguments: [String]
        /// The only part of the environment that a command's `validate()` reads.
        var defaultCluster = CommandEnvironment.current.variable(DefaultCluster.variable)
    }

    static let shared = CachingParser()

    private let known = Mutex<[Key: Parsed]>([:])

    /// Also accepts requests for completions. Those aren't cached, because parsing them reads the store.
    func asyncParse(_ arguments: [String]) async throws -> any ParsableCommand {
        arguments.first == "---completion" ? try await Slipway.asyncParseAsRoot(arguments) : try parse(arguments)
    }

    func parse(_ arguments: [String]) throws -> any ParsableCommand {
        let key = Key(arguments: arguments)
        let parsed = known.withLock { $0[key] } ?? Parsed(result: Result { try Slipway.parseAsRoot(arguments) })
        known.withLock { $0[key] = parsed }
        return try parsed.result.get()
    }
}
