import ArgumentParser
import Foundation

/// The subcommand that the first words of a command line select.
struct CommandPath {
    /// An option, flag or positional argument in ArgumentParser's help dump.
    struct Argument: Decodable {
        struct Name: Decodable {
            var kind: String
            var name: String
            var word: String { kind == "short" ? "-\(name)" : "--\(name)" }
        }

        var kind: String
        var names: [Name]?
        var isRepeating: Bool
        var valueName: String?
        /// Whether the option's value is a comma-separated list.
        var takesList: Bool { valueName?.contains(",") == true }
    }

    private struct Dump: Decodable { var command: Command }
    private struct Command: Decodable {
        var commandName: String
        var subcommands: [Command]?
        var arguments: [Argument]?
    }

    private static let dump: Dump? = try? JSONDecoder().decode(Dump.self, from: Data(Slipway._dumpHelp().utf8))

    /// The words that name the subcommand, such as `get` and `machines`.
    private(set) var words: [String] = []
    private(set) var command: any ParsableCommand.Type = Slipway.self
    /// The rest of the command line.
    let rest: [String]

    init(_ arguments: [String]) {
        for word in arguments {
            guard let next = command.configuration.subcommands.first(where: { $0._commandName == word }) else { break }
            command = next
            words.append(word)
        }
        rest = Array(arguments.dropFirst(words.count))
    }

    var text: String { words.joined(separator: " ") }
    var subcommands: [String] { command.configuration.subcommands.map { $0._commandName } }

    /// The subcommand's arguments. The first use is slow, because it describes all commands.
    var arguments: [Argument] {
        words.reduce(Self.dump?.command) { command, word in command?.subcommands?.first { $0.commandName == word } }?.arguments ?? []
    }

    func accepts(_ option: String) -> Bool { arguments.contains { $0.names?.contains { $0.word == option } == true } }

    /// Whether the first positional argument is a cluster's name.
    var takesClusterName: Bool { arguments.first { $0.kind == "positional" }?.valueName == "name" }

    /// Returns the command line with the name as its first positional argument.
    func naming(_ cluster: String) -> [String] { words + [cluster] + rest }
}
