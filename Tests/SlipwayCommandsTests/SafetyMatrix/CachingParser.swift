import ArgumentParser
import Synchronization

@testable import SlipwayCommands

/// Parses each command line once. In a debug build, the parser's checks of its own declarations would take a third of the matrix's time.
final class CachingParser: Sendable {
    /// Commands are structs of parsed values, and each caller gets a copy, so no state is shared.
    private struct Parsed: @unchecked Sendable {
        let result: Result<any ParsableCommand, any Error>
    }

    static let shared = CachingParser()

    private let known = Mutex<[[String]: Parsed]>([:])

    func parse(_ arguments: [String]) throws -> any ParsableCommand {
        let parsed = known.withLock { $0[arguments] } ?? Parsed(result: Result { try Slipway.parseAsRoot(arguments) })
        known.withLock { $0[arguments] = parsed }
        return try parsed.result.get()
    }
}
