import ArgumentParser
import ClusterModel
import Operations
import Planning
import Rehearsal

struct Rehearse: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rehearse",
        abstract: "Simulate a plan, or the loss of a zone or machine.",
        subcommands: [RehearseClusterCommand.self])
}

struct RehearseClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Simulate a plan, or the loss of a zone or machine.",
        usage: "slipway rehearse cluster [<name>] [-f <file> | --lose <place>] [options]",
        discussion: """
            Computes the plan that create, update or delete would apply now, and applies it to a simulated copy of the cloud, on a \
            simulated clock. It uses the same engine and drivers as a real run. The real cluster is only read, and nothing is stored.

            Durations are sampled from measurements of local machines; machines do not slow each other down. Steps marked with * are on \
            the critical path: only speeding up one of them shortens the run. A different --seed samples different durations.

            A cluster that is not stored yet needs a spec file, which you can generate from flags:

              slipway create cluster demo --cloud local --node-count 9 --dry-run \\
                -o yaml > demo.yaml
              slipway rehearse cluster demo -f demo.yaml
              slipway rehearse cluster demo --delete

            With --lose, it predicts instead what the loss of a zone or machine would break in the real cluster, and how to prevent \
            it. Exits with 2 if etcd would lose its quorum, the API its address, or an application its last ready pod, \
            and also if that is unknown.

              slipway rehearse cluster demo --lose local-a
              slipway rehearse cluster demo --lose any
            """)

    @Argument(help: "The cluster's name. Optional with -f.") var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("The spec. Default: the stored one. Repeatable.", valueName: "file"))
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(name: .long, help: "Rehearse the delete.") var delete = false
    @Option(help: ArgumentHelp("Rehearse losing a zone, a machine, or any one of them.", valueName: "place")) var lose: String?
    @Option(help: ArgumentHelp("Random seed for durations.", valueName: "n")) var seed: UInt64 = 1
    @Option(
        name: .long,
        help: ArgumentHelp("How many machines to work on at once. Default: 16, or more if pools allow a larger surge.", valueName: "n"))
    var parallelism: Int?
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        guard (1...256).contains(parallelism ?? 1) else { throw ValidationError("--parallelism must be between 1 and 256") }
        if delete, !file.isEmpty { throw ValidationError("-f can't be used with --delete") }
        if lose != nil, delete || !file.isEmpty { throw ValidationError("--lose can't be used with -f or --delete") }
    }

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        if let lose {
            let forecast = try await CommandContext.with(store) { try await RehearseLoss($0)(name, losing: lose) }
            console.print(try Render.document("LossForecast", forecast, as: output) { LossText(forecast, page: console.output).text })
            guard forecast.survives else { throw SilentExit.no }
            return
        }
        try await CommandContext.with(store) { context in
            var context = context
            context.parallelism = parallelism
            let (_, rehearsal) = try await RehearseCluster(context)(name, spec: spec, deleting: delete, seed: seed)
            console.print(
                try Render.document("Rehearsal", rehearsal, as: output) { RehearsalText(rehearsal: rehearsal, page: console.output).text })
        }
    }
}
