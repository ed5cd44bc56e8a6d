import ArgumentParser
import ClusterModel
import Operations
import SpecFormat
import StateStore

struct Replace: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Replace a cluster's stored spec.",
        usage: "slipway replace -f <file> [options]",
        discussion: "No machines are changed: slipway update cluster NAME previews the effect.")

    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String]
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

/// Prints changes to the stored spec.
enum StoredSpec {
    /// Prints how a file differs from the stored spec. The plan shows only the effects on machines and in the cluster.
    static func printChanges(by file: Cluster?, context: OperationContext, console: Console) async {
        // With --recover, there is no state to compare with yet.
        guard context.recovery == nil, let file, let state = try? await context.store.readState(file.name) else { return }
        // The command itself reports missing content.
        guard let wanted = try? await context.versioningSecretFiles(in: file.resolved(as: state.desired)) else { return }
        let differences = SpecDiff.differences(old: state.desired, new: wanted.keepingHostKeys(of: state))
        guard !differences.isEmpty else { return }
        console.say((["the file changes the spec:"] + differences.map { "  \($0)" }).joined(separator: "\n"))
    }

    static func say(_ differences: [Reason], of cluster: String, console: Console) {
        guard !differences.isEmpty else { return console.say("no changes: this is the stored spec of cluster \(cluster)") }
        for difference in differences { console.say("  \(difference)") }
        console.say("stored the spec of cluster \(cluster); next: slipway update cluster \(cluster)")
    }
}
