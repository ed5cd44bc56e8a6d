import ArgumentParser

@testable import SlipwayCommands

/// A command, and the words that select it.
struct DeclaredCommand {
    var command: any ParsableCommand.Type
    var words: [String]

    /// Every command, except ArgumentParser's own `help`.
    static var all: [DeclaredCommand] { DeclaredCommand(command: Slipway.self, words: []).withDescendants }

    private var withDescendants: [DeclaredCommand] {
        let children = command.configuration.subcommands.map { DeclaredCommand(command: $0, words: words + [$0._commandName]) }
        return [self] + children.flatMap(\.withDescendants)
    }
}
