import ArgumentParser
import ClusterModel
import Operations
import StateStore

struct Unlock: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unlock",
        abstract: "Remove a stale lock.",
        usage: "slipway unlock <name> <id> [options]",
        discussion: """
            Pass the id exactly as the blocked command printed it.

            A store in a folder uses a kernel lock, which is released however its process ends, so the next command works without an \
            unlock. Only a record of the last holder can remain; this command removes it. While the holder is alive, unlock refuses: \
            stop that process instead, and the next run resumes its work.

            A lock on S3 expires some time after its holder last renewed it, or at once if the holder ran on this machine and has died. \
            Unlock removes it sooner. The risk: Slipway cannot tell whether a holder on another machine is alive. Until that holder \
            notices, two commands may change the cluster at once. They cannot overwrite each other's records, but they can create a \
            machine twice. Unlock only if you know that the holder is dead.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The lock's id, exactly as it was printed.") var id: String
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let broken = try await CommandContext.with(store) { try await BreakLock($0)(name, id: id) }
        guard let time = broken.mayActFor else {
            console.say("removed the stale record of lock \(id) on cluster \(name); its process had already exited")
            return
        }
        let seconds = max(1, Int((time / .seconds(1)).rounded(.up)))
        console.say(
            """
            removed lock \(id) on cluster \(name), held by \(broken.holder)
            if that process is still running, it notices when it next renews the lock, and may change the cluster until then \
            (\(seconds) s at most): wait that long before running other commands, unless you know that it is dead
            """)
    }
}
