import ArgumentParser
import ClusterModel
import Operations

struct Patch: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "patch",
        abstract: "Update the machines' operating system, one at a time.", subcommands: [PatchClusterCommand.self])
}

struct PatchClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Upgrade packages and reboot, one drained machine at a time.",
        usage: "slipway patch cluster <name> [--yes] [options]",
        discussion: """
            Shows the packages and reboots that are pending on each machine. With --yes: a machine is drained, gets its upgrades \
            from its own package archives, and reboots if they need it. The next machine follows once this one is healthy and its \
            pods run again. No package is removed, and changed configuration files are kept. To change the Kubernetes release, \
            use slipway upgrade.

            If interrupted or killed, run the same command again to resume.

            Examples:
              slipway patch cluster demo
              slipway patch cluster demo --pool nodes --yes
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(name: .long, help: "Patch only this pool, or control-plane.", completion: NameCompletion.pools) var pool: String?
    @Option(name: .long, help: "Patch only this machine.", completion: NameCompletion.machines) var machine: String?
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        guard pool == nil || machine == nil else { throw ValidationError("--pool and --machine can't be combined") }
    }

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.building(name, store, run: run, interactive: interactive, check: check) { context in
            let (result, skipsMachines) = try await PatchCluster(context)(
                name, pool: pool, machine: machine, consents: drain.consents, yes: run.yes
            ) {
                preview.show($0)
            }
            try preview.finish(result)
            if skipsMachines, run.detailedExitCode { throw SilentExit.no }
        }
    }
}
