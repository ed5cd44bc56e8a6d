import ArgumentParser
import ClusterModel
import Foundation
import Operations

struct PlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Show what an update would do.", subcommands: [PlanClusterCommand.self])
}

/// An external tool that can create part of a cluster.
enum PlanTarget: String, ExpressibleByArgument, CaseIterable {
    case terraform
}

struct PlanClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster", abstract: "Show what an update would do, and change no machine.",
        usage: "slipway plan cluster [<name>] [-f <file>] [--out <file>] [options]",
        discussion: """
            The same as update without --yes. With --reconcile the plan also covers rolling updates and upgrades. With --out it is \
            saved to a file, which slipway apply accepts as long as the cluster has not changed. The spec of -f isn't stored, unless \
            --create finds that the cluster is new.

            --target terraform writes the network of a cluster on AWS to the folder --out, for Terraform to create. Terraform's output is \
            then the spec of the cluster in that network.

            Examples:
              slipway plan cluster demo --graph | dot -Tsvg > demo.svg
              slipway plan cluster demo -f demo.yaml --reconcile --out demo.plan
              slipway plan cluster demo -f demo.yaml --target terraform --out network
            """)

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("Plan for this spec. Repeatable.", valueName: "file"), completion: .file()) var file:
        [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "If the store doesn't have the cluster of -f, store its spec and plan its creation.") var create = false
    @Flag(help: "With --create, let the file open the API or SSH to everyone.") var openToWorld = false
    @Flag(help: "Also plan the replacement and upgrade of machines that differ from the spec.") var reconcile = false
    @Flag(help: "With --reconcile, install a new release even if clients use APIs that it has removed.") var breakClients = false
    @Flag(help: "Print the plan as a Graphviz graph.") var graph = false
    @Option(help: ArgumentHelp("Write the plan to this file, for slipway apply.", valueName: "file"), completion: .file()) var out: String?
    @Option(help: ArgumentHelp("terraform: write the network's configuration to --out.", valueName: "program")) var target: PlanTarget?
    @Option(name: .shortAndLong, help: "table, json, yaml or markdown.") var output: PlanFormat = .table
    @Flag(name: .shortAndLong, help: "Show every step of the plan.") var verbose = false
    @Flag(name: .long, help: "Exit with 2 if there are changes, including a pending rolling update.") var detailedExitCode = false
    @Option(name: .long, help: .lockTimeout) var lockTimeout = Seconds(0)
    @OptionGroup var resets: AddonResets
    @OptionGroup var drain: DrainLimits
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        if graph, output != .table { throw ValidationError("-o can't be used with --graph") }
        if create, file.isEmpty { throw ValidationError("--create needs a spec: specify it with -f") }
        if breakClients, !reconcile { throw ValidationError("--break-clients needs --reconcile") }
        if reconcile, !resets.names.isEmpty { throw ValidationError("--reset-addon can't be used with --reconcile") }
        guard target != nil else { return }
        if out == nil { throw ValidationError("--target needs an output folder: specify it with --out") }
        if graph || create || reconcile || output != .table || detailedExitCode {
            throw ValidationError("--target can't be used with --graph, --create, --reconcile, -o or --detailed-exit-code")
        }
    }

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        if target == .terraform, let out {
            let text = try await CommandContext.with(store, lockTimeout: lockTimeout) { try await PlanNetwork($0)(name, spec: spec) }
            return try TerraformFolder(path: out).write(text, cluster: name, console: console)
        }
        let preview = Preview(console: console, output: output, detailedExitCode: detailedExitCode, isVerbose: verbose).withLimits
        let source = file.flatMap { ["-f", $0] } + resets.words
        let verb = reconcile ? "reconcile" : "update"
        let options: [String] = source + (breakClients ? ["--break-clients"] : []) + drain.words
        // Any other command could do more than this plan shows.
        let applying: ShellCommand = if let out { "apply \(out) --yes" } else { "\(verb) cluster \(name) \(words: options) --yes" }
        let next: Advice = "\(slipway: applying, isLiteral: true)"
        try await CommandContext.with(store, lockTimeout: lockTimeout) { context in
            if create, let spec,
                try await CreateCluster(context).ifNeeded(spec, opensToWorld: openToWorld, yes: false, preview: { _ in }) != nil
            {
                console.say("cluster \(name) is new: stored its spec")
            }
            await StoredSpec.printChanges(of: name, by: spec, context: context, console: console)
            var created = try await ApplyPlan(context).plan(
                name, spec: spec, scope: reconcile ? .reconcile(breaksClients: breakClients) : .update,
                consents: resets.adding(to: drain.consents))
            if !options.isEmpty { created.options = options + (create ? ["--create"] : []) }
            if graph { console.print(PlanGraph.dot(created.plan)) } else { preview.show(created.plan) }
            if let out { try write(created, to: out, console: console) }
            if out != nil, !reconcile, created.plan.needsRoll == true {
                console.say("warning: this plan leaves out the rolling update; add --reconcile to include it")
            }
            var result = OperationResult(plan: created.plan, report: nil)
            result.missingConsents = created.missingConsents ?? []
            try preview.finish(result, next: next)
        }
    }

    private func write(_ plan: PlanFile, to path: String, console: Console) throws {
        do {
            try UserFile.write([UInt8](plan.encoded()), to: path, mode: 0o600)
        } catch let error where !(error is SlipwayError) {
            throw SlipwayError(
                .failed, doing: "writing the plan to \(path)",
                cause: (error as? UserFile.Problem)?.writeMessage ?? SystemErrorText.of(error),
                hint: "choose another file with --out")
        }
        console.say("wrote the plan to \(path)")
    }
}
