import ArgumentParser
import ClusterModel
import Operations

struct ReportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Write an archive to attach to a bug report.",
        usage: "slipway report <name> [--out <file>] [options]",
        discussion: """
            The archive contains the spec, the state, a validation, recent run logs, the machines' journals, and an overview in \
            report.html. It leaves out the cluster's keys, and any value in manifests and settings that isn't known to be safe. Names, \
            labels and IP addresses remain, and logs may hold other secrets, so review the archive before you publish it.

            The command takes no lock and changes nothing. It also works on a broken cluster, and lists what it couldn't collect.

            Examples:
              slipway report demo
              slipway report demo --out demo.tar.gz --max-journals 50
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(
        help: ArgumentHelp("The file to create. Default: slipway-report-NAME-TIME.tar.gz", valueName: "file"), completion: .file())
    var out: String?
    @Option(help: ArgumentHelp("Collect the journals of at most this many machines, unhealthy ones first.", valueName: "n"))
    var maxJournals = CollectReport.Limits().journals
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    private struct Summary: Encodable {
        var path: String
        var files: [String]
        var notCollected: [ClusterReport.Omission]
    }

    func validate() throws {
        guard (0...500).contains(maxJournals) else { throw ValidationError("--max-journals must be between 0 and 500") }
        if out == "" || out == "-" { throw ValidationError("--out needs the name of a file") }
    }

    func run() async throws {
        let console = Console.current
        let commandEnvironment = CommandEnvironment.current
        let folder = ReportArchive.name(cluster: name, time: commandEnvironment.run.now())
        let file = ReportFile(path: out ?? "\(folder).tar.gz")
        try file.checkAvailable()
        var limits = CollectReport.Limits()
        limits.journals = maxJournals

        try await CommandContext.with(store) { context in
            let report = try await CollectReport(context, limits: limits)(name)
            let archive = try ReportArchive(report)
            try file.write(archive.compressed(folder: folder))

            for omission in report.omissions { console.say("not collected: \(omission.item): \(omission.reason)") }
            let summary = Summary(path: file.path, files: archive.files.map(\.path), notCollected: report.omissions)
            console.print(try Render.document("Report", summary, as: output) { file.path })
            guard !context.interrupt.isRequested else {
                throw SlipwayError(
                    .tryAgain, at: Address(.cluster, name), doing: "collecting the report",
                    cause: "interrupted; \(file.path) has what was collected so far",
                    hint: "for a complete report, run the command again" + (out == nil ? "" : " with another --out"))
            }
            console.quote(ReportArchive.privacyNote)
        }
    }
}
