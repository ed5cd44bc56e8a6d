import ArgumentParser
import ClusterModel
import HostFiles
import KopsImport

struct Import: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Convert another tool's files to a spec.", subcommands: [ImportKopsCommand.self])
}

struct ImportKopsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kops", abstract: "Convert a kops cluster's files to a spec.",
        usage: "slipway import kops <path> ... [options] > <file>",
        discussion: """
            Prints the spec, and on standard error a report of every field: carried, changed, lost or ignored. It only reads files, and \
            makes no cloud calls. Exits with 65 if the input isn't a kops spec, or 77 if it can't be converted.

            Examples:
              kops get all old.example.com -o yaml > old.yaml
              slipway import kops old.yaml --name demo > demo.yaml
              slipway import kops cluster.yaml groups/ > demo.yaml
              slipway import kops old.yaml -o json
            """)

    @Argument(
        help: ArgumentHelp("Files, folders of them, a cluster's folder in a state store, or -.", valueName: "path"), completion: .file())
    var paths: [String]
    @Option(help: "The new cluster's name.") var name: String?
    @Option(help: ArgumentHelp("The old cluster's VPC, if kops created it.", valueName: "id")) var vpc: String?
    @Flag(help: "Exit with 2 if anything is lost.") var strict = false
    @Option(name: .shortAndLong, help: "table; or json or yaml, to print only the report.") var output: OutputFormat = .table

    func run() async throws {
        let console = Console.current
        let input = CommandEnvironment.current.input
        let imported = try await BlockingWork.run { [paths, name, vpc] in
            let sources = paths.map { $0 == "-" ? "standard input" : $0 }
            let files = try zip(paths, sources).flatMap { try KopsFiles.read($0, called: $1, input: input, notice: { console.quote($0) }) }
            let source = sources.joined(separator: ", ")
            return try ImportedCluster(files, source: source, name: name, vpc: vpc)
        }
        let rendered = try Render.document("ImportReport", imported.report, as: output) { imported.yaml }
        if output == .table { console.printUnfiltered(rendered.text) } else { console.print(rendered) }
        if output == .table { console.quote(ImportReportText.text(imported.report, page: console.messages)) }
        if strict, !imported.report.lost.isEmpty { throw SilentExit.no }
    }
}
