import ArgumentParser
import ClusterModel
import Operations
import SpecFormat
import StateStore

struct Replace: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Replace a cluster's stored spec.",
        usage: "slipway replace -f <file> [options]",
        discussion: "Touches no machine: slipway update cluster NAME shows what follows from it.")

    @Option(name: .shortAndLong, help: ArgumentHelp("The spec, a YAML file; - for standard input.", valueName: "file"), completion: .file())
    var file: String
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let cluster = try await SpecFile.read(file, console: console)
        try await CommandContext.with(store) { context in
            StoredSpec.say(try await ReplaceSpec(context)(cluster, opensToWorld: openToWorld), of: cluster.name, console: console)
        }
    }
}

/// What is said of a spec that is stored, or is to be.
enum StoredSpec {
    /// What a file would change in the stored spec: the plan shows only what comes of it on machines and in the cluster.
    static func sayChanges(by file: Cluster?, context: OperationContext, console: Console) async {
        // What is rebuilt first has nothing to compare with yet.
        guard context.recovery == nil, let file, let state = try? await context.store.readState(file.name) else { return }
        let differences = SpecDiff.differences(old: state.desired, new: file.resolved(as: state.desired).keepingHostKeys(of: state))
        guard !differences.isEmpty else { return }
        console.say((["the file changes the spec:"] + differences.map { "  \($0)" }).joined(separator: "\n"))
    }

    static func say(_ differences: [Reason], of cluster: String, console: Console) {
        guard !differences.isEmpty else { return console.say("no changes: this is the stored spec of cluster \(cluster)") }
        for difference in differences { console.say("  \(difference)") }
        console.say("stored the spec of cluster \(cluster); next: slipway update cluster \(cluster)")
    }
}
