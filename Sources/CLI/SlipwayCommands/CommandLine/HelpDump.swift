import ArgumentParser
import Foundation

/// A command in ArgumentParser's description of all commands and their arguments.
struct HelpDump: Decodable {
    /// An option, flag or positional argument.
    struct Argument: Decodable {
        struct Name: Decodable {
            var kind: String
            var name: String
            var word: String { kind == "short" ? "-\(name)" : "--\(name)" }
        }

        var kind: String
        var names: [Name]?
        var isOptional: Bool
        var isRepeating: Bool
        var valueName: String?
        var abstract: String?
        var shouldDisplay: Bool?

        /// The names as a user types them, such as `-f` and `--file`.
        var flags: [String] { (names ?? []).map(\.word) }
        /// Whether the option's value is a comma-separated list.
        var takesList: Bool { valueName?.contains(",") == true }
    }

    var commandName: String
    var subcommands: [HelpDump]?
    var arguments: [Argument]?

    func subcommand(_ name: String) -> HelpDump? { subcommands?.first { $0.commandName == name } }

    /// Describes the root command, which is slow.
    static func root() throws -> HelpDump { try describing(Slipway.self) }

    /// Describes a command and its subcommands, without the `--version` that they inherit from the root command.
    static func describing(_ command: any ParsableCommand.Type) throws -> HelpDump {
        struct Tool: Decodable { var command: HelpDump }
        return try JSONDecoder().decode(Tool.self, from: Data(command._dumpHelp().utf8)).command
    }
}
