import ArgumentParser
import Assets
import ClusterModel
import Foundation
import Operations
import SpecFormat
import TerminalLayout

struct Doctor: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Check this computer, the credentials and the asset source.",
        usage: "slipway doctor [-f <file> | --cloud <cloud>] [options]",
        discussion: """
            Runs the checks that come before a create, and changes nothing. Without -f, it checks for the spec that slipway init writes. \
            Exits with 2 if a check fails. For the health of a running cluster, use slipway validate.
            """)

    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Option(help: "The cloud provider. Default: local.") var cloud: OfferedCloud?
    @Option(help: ArgumentHelp("official, or a mirror's folder or URL (or $SLIPWAY_ASSETS).", valueName: "source")) var assets: String?
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    private static let programs = [
        (name: "kubectl", remedy: "install it to use the cluster: https://kubernetes.io/docs/tasks/tools/"),
        (name: "ssh", remedy: "install OpenSSH's client to log in to machines"),
    ]

    func validate() throws {
        if cloud != nil, !file.isEmpty { throw ValidationError("--cloud can't be used with -f") }
        if cloud?.provider.traits.listsHosts == true { throw ValidationError("Only a spec lists the hosts: specify it with -f") }
        if store.recover { throw ValidationError("--recover changes the store, and doctor changes nothing") }
    }

    func run() async throws {
        let environment = CommandEnvironment.current
        let console = Console.current
        let isSample = file.isEmpty
        let spec =
            if isSample { try StarterSpec(name: "sample", provider: cloud?.provider ?? .byDefault).sample() } else {
                try await SpecFile.read(file, console: console)
            }
        let key = try store.access.key()
        let cache = FileManager.default.temporaryDirectory.appending(path: "slipway-doctor-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: cache) }
        // The source is opened apart from the cloud, so that it is checked even without credentials.
        let source = try AssetSources.resolve(
            assets ?? (isSample ? environment.variable("SLIPWAY_ASSETS") : nil) ?? spec.spec.assets.source, architecture: .host,
            cacheRoot: cache.path, environment: environment.environment
        ) { _ in }
        var checks = try await CommandContext.with(store) { context in
            try await RunContext.waiting { try await CheckSetup(context)(spec, isSample: isSample, key: key, source: source) }
        }
        await source.close()
        checks += Self.programs.map { Self.find($0.name, remedy: "\($0.remedy)") }
        console.print(
            try Render.document("SetupCheckList", Render.List(items: checks), as: output) { Self.text(checks, page: console.output) })
        if checks.contains(where: { $0.status == .failed }) { throw SilentExit.no }
    }

    private static func find(_ program: String, remedy: Advice) -> SetupCheck {
        let paths = (CommandEnvironment.current.variable("PATH") ?? "").split(separator: ":").map { "\($0)/\(program)" }
        guard let path = paths.first(where: FileManager.default.isExecutableFile) else {
            return SetupCheck(program, .warning, "it is not on PATH", remedy: remedy)
        }
        return SetupCheck(program, .ok, path)
    }

    private static func text(_ checks: [SetupCheck], page: Page) -> String {
        var table = Table("CHECK", "STATUS", "FOUND")
        // The first two columns take up to 20 characters.
        func lines(_ text: String) -> [String] { wrap(text, width: max(30, page.textWidth - 20)).components(separatedBy: "\n") }
        for check in checks.completed() {
            let all = lines(check.detail) + (check.remedy.map { lines("try: \($0.text)") } ?? [])
            table.add(check.name, check.status == .failed ? "FAILED" : check.status.rawValue, all[0])
            for line in all.dropFirst() { table.add("", "", line) }
        }
        return table.text
    }
}
