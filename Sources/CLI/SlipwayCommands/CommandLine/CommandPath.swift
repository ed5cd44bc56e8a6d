import ArgumentParser
import ClusterModel

/// The subcommand that the first words of a command line select.
struct CommandPath {
    private static let declared = Memo<[String], [HelpDump.Argument]>(limit: 256)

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

    /// The subcommand's arguments.
    var arguments: [HelpDump.Argument] {
        Self.declared.value(for: words) { (try? HelpDump.describing(command))?.arguments ?? [] }
    }

    func accepts(_ option: String) -> Bool { arguments.contains { $0.flags.contains(option) } }

    /// The first long option that the subcommand doesn't have.
    var unknownOption: String? {
        let options = rest.prefix { $0 != "--" }.map { KopsSynonyms.split($0).option }
        return options.first { $0.hasPrefix("--") && !accepts($0) }
    }

    /// Whether the first positional argument is a cluster's name.
    var takesClusterName: Bool { arguments.first { $0.kind == "positional" }?.valueName == "name" }

    /// Returns the command line with the name as its first positional argument.
    func naming(_ cluster: String) -> [String] { words + [cluster] + rest }
}
