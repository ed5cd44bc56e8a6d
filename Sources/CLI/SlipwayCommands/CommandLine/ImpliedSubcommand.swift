import SpecFormat

/// Supplies the word `cluster` after a verb, where nothing else can be meant.
enum ImpliedSubcommand {
    private static let word = "cluster"

    static func inserted(in arguments: [String]) -> [String] {
        let path = CommandPath(arguments)
        return applies(to: path) ? path.words + [word] + path.rest : arguments
    }

    private static func applies(to path: CommandPath) -> Bool {
        guard path.subcommands.contains(word), path.text != "get" else { return false }
        let first = path.rest.first.flatMap { $0.hasPrefix("-") ? nil : $0 }
        let hasFile = path.rest.contains { ["-f", "--file"].contains(KopsSynonyms.split($0).option) }
        if first == nil, hasFile { return true }
        guard !path.rest.contains(where: path.subcommands.contains) else { return false }
        // With $SLIPWAY_CLUSTER, a forgotten word would otherwise create or delete a whole cluster.
        guard let first else { return !["create", "delete"].contains(path.text) }
        if CommandLineAdvice.explains(first, after: path) || path.subcommands.contains(where: { first == $0 + "s" }) { return false }
        // Other verbs report a mistyped subcommand as an unknown cluster, but this one would create it.
        return path.text != "create" || Suggestion.nearest(to: first, among: path.subcommands) == nil
    }
}
