import ArgumentParser
import ClusterModel

/// Turns ArgumentParser's built-in successes into usage errors, unless the user asked for them. By itself, it prints the version for
/// `--version` anywhere, and help for a verb without its subcommand or for any cluster of letters with an `h`.
enum StrictParser {
    private static let helpFlags: Set = ["-h", "-help", "--help"]
    private static let toolFlags: Set = [
        "--help-hidden", "--experimental-dump-help", "--generate-completion-script", "-generate-completion-script", "---completion",
    ]

    static func command(for arguments: [String], parse: ([String]) async throws -> any ParsableCommand) async throws -> any ParsableCommand
    {
        let path = CommandPath(arguments)
        let options = arguments.prefix { $0 != "--" }.map { KopsSynonyms.split($0).option }
        if arguments.first == "help" || options.contains(where: helpFlags.contains) { return try await parse(helpRequest(arguments)) }
        if path.rest == ["--version"] || options.contains(where: toolFlags.contains) { return try await parse(arguments) }
        guard !options.contains("--version") else {
            throw ValidationError("--version prints Slipway's own version, and can't be combined with other arguments")
        }
        let command = try await parse(arguments)
        let subcommands = type(of: command).configuration.subcommands.map { $0._commandName }
        guard subcommands.isEmpty else { throw ValidationError("Add one of these words: \(subcommands.joined(separator: ", "))") }
        guard type(of: command)._commandName != "help" else { throw ValidationError("Unknown option; long options begin with two dashes") }
        return command
    }

    /// Returns the command line that shows the most useful page. That of a verb with one subcommand would only name it.
    /// - Throws: `.usage` for an unknown command.
    private static func helpRequest(_ arguments: [String]) throws -> [String] {
        let topic = Array(arguments.drop { $0 == "help" }.filter { !helpFlags.contains($0) })
        let typed = CommandPath(topic)
        let path = typed.rest.isEmpty && typed.subcommands.count > 1 ? typed : CommandPath(KopsSynonyms.translate(topic))
        if !path.subcommands.isEmpty, path.rest.first?.hasPrefix("-") == false, let advice = CommandLineAdvice.error(for: topic) {
            throw advice
        }
        return path.words + ["--help"]
    }
}
