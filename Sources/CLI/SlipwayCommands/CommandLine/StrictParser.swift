import ArgumentParser
import ClusterModel

/// Turns ArgumentParser's built-in successes into usage errors, unless the user asked for them. By itself, it prints the version for
/// `--version` anywhere, and help for a verb without its subcommand or for any cluster of letters with an `h`.
enum StrictParser {
    private static let helpFlags: Set = ["-h", "-help", "--help", "--help-hidden", "-help-hidden", "--experimental-dump-help"]
    private static let completionFlags: Set = ["--generate-completion-script", "-generate-completion-script", "---completion"]

    static func command(for arguments: [String], parse: ([String]) async throws -> any ParsableCommand) async throws -> any ParsableCommand
    {
        let path = CommandPath(arguments)
        let options = arguments.prefix { $0 != "--" }.map { KopsSynonyms.split($0).option }
        let asksForHelp = arguments.first == "help" || options.contains(where: helpFlags.contains)
        let isBuiltIn = asksForHelp || path.rest == ["--version"] || options.contains(where: completionFlags.contains)
        if asksForHelp { try checkTopic(CommandPath(arguments.first == "help" ? Array(arguments.dropFirst()) : arguments)) }
        guard !isBuiltIn else { return try await parse(arguments) }
        guard !options.contains("--version") else {
            throw ValidationError("--version prints Slipway's own version, and can't be combined with other arguments")
        }
        let command = try await parse(arguments)
        let subcommands = type(of: command).configuration.subcommands.map { $0._commandName }
        guard subcommands.isEmpty else { throw ValidationError("Add one of these words: \(subcommands.joined(separator: ", "))") }
        guard type(of: command)._commandName != "help" else { throw ValidationError("Unknown option; long options begin with two dashes") }
        return command
    }

    private static func checkTopic(_ path: CommandPath) throws {
        guard path.words.isEmpty, let word = path.rest.first, !word.hasPrefix("-"), word != "help" else { return }
        if let advice = CommandLineAdvice.error(for: path.rest) { throw advice }
    }
}
