import ArgumentParser

@testable import SlipwayCommands

/// Every command and the words that select it, except ArgumentParser's own `help`.
let allCommands = commands(from: Slipway.self, path: [])

private func commands(from command: any ParsableCommand.Type, path: [String]) -> [(type: any ParsableCommand.Type, path: [String])] {
    [(command, path)] + command.configuration.subcommands.flatMap { commands(from: $0, path: path + [$0._commandName]) }
}
