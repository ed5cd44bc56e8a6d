import ArgumentParser
import ClusterModel
import Operations
import StateStore

struct StateMove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Move a cluster's state to another store.",
        usage: "slipway state move <name> --to <url> [options]",
        discussion: """
            Moves the state, secrets, backups and loaded images, keeping the same key. Run logs stay behind. If interrupted, run \
            the same command again; until then no other command works on the cluster. As long as the new store has no state yet, \
            --to with the old store cancels the move. The network and machines are tagged with the new store, in case \
            the state is ever lost, so the command needs access to the cloud.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(help: ArgumentHelp("The destination store, in the same form as --state.", valueName: "url")) var to: String
    @Option(name: .long, help: .lockTimeout) var lockTimeout = Seconds(0)
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let destination = try store.access.store(at: to)
        try await CommandContext.with(store, lockTimeout: lockTimeout) { context in
            if destination.location == context.store.location, try await Inspect(context).state(name, serial: nil).movingTo != nil {
                try await MoveState.undoMove(name, context) { try store.access.store(at: $0) }
                console.say("cancelled the move; cluster \(name) is in \(destination.location)")
                return
            }
            let key = try await MoveState(context, to: destination)(name)
            console.say("moved cluster \(name) to \(destination.location); from now on: \(command: "--state \(destination.location)")")
            if let key { console.say("its secrets are encrypted with the key \(key.id) of \(key.path)") }
        }
    }
}
