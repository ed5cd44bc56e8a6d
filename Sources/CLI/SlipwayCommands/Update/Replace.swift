import ArgumentParser

struct Replace: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace",
        abstract: "Replace a cluster's stored spec.",
        usage: "slipway replace -f <file> [options]",
        discussion: "No machines are changed: slipway update cluster NAME previews the effect.")

    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String]
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let cluster = try await SpecFile.read(file, console: console)
        try await CommandContext.with(store) { context in
            try await StoredSpec.replace(with: cluster, opensToWorld: openToWorld, context: context, console: console)
        }
    }
}
