import ArgumentParser
import ClusterModel
import Operations
import Planning

struct Validate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check a cluster's health, a spec, hosts, or a backup.",
        subcommands: [ValidateClusterCommand.self, ValidateSpecCommand.self, ValidateHostsCommand.self, ValidateBackupCommand.self])
}

struct ValidateClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Check a cluster's health and report each condition.",
        usage: "slipway validate cluster [<name>] [--wait <duration>] [options]",
        discussion:
            "Exits with 0 if the cluster is healthy, and 2 if it is unhealthy or unreachable. Warnings don't change the exit code."
    )

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(help: ArgumentHelp("Wait this long for it to become healthy, for example 10m.", valueName: "duration")) var wait: Seconds?
    @Option(help: ArgumentHelp("Require this many healthy rounds in a row.", valueName: "number")) var count = 1
    @Option(help: ArgumentHelp("The pause between the rounds of --count.", valueName: "duration")) var interval = Seconds(10)
    @Flag(help: "Treat warnings as failures.") var strict = false
    @Flag(help: "Also send traffic to temporary pods, and mount a volume.") var deep = false
    @Option(help: ArgumentHelp("A label for the pods of --deep. Repeatable.", valueName: "k=v")) var deepLabel: [String] = []
    @Option(help: ArgumentHelp("The namespace for the pods of --deep.", valueName: "ns")) var deepNamespace: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("Compare with this spec. Repeatable.", valueName: "file"), completion: .file())
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        guard count >= 1 else { throw ValidationError("--count must be at least 1") }
        guard deep || (deepLabel.isEmpty && deepNamespace == nil) else {
            throw ValidationError("--deep-label and --deep-namespace need --deep")
        }
        _ = try testPods()
    }

    private func testPods() throws -> TestPodOptions {
        var options = TestPodOptions()
        options.namespace = deepNamespace ?? options.namespace
        guard options.namespace.wholeMatch(of: /[a-z0-9-]{1,63}/) != nil else {
            throw ValidationError("--deep-namespace must be the name of a namespace")
        }
        for label in deepLabel {
            guard let match = label.wholeMatch(of: /([\w.\/-]+)=([\w.-]*)/) else {
                throw ValidationError("--deep-label must be KEY=VALUE, such as team=platform")
            }
            options.labels[String(match.1)] = String(match.2)
        }
        return options
    }

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let reminder = WaitReminder()
        let reminding =
            wait != nil && console.messages.height == nil
            ? reminder.start(every: CommandEnvironment.current.reminderInterval) { console.quote($0.message) } : nil
        defer { reminding?.cancel() }
        let report = try await CommandContext.with(store) { context in
            try await ValidateCluster(context, isDeep: deep, isStrict: strict, testPods: testPods()).waiting(
                name, spec: spec, timeout: wait?.duration ?? .zero, count: count, interval: interval.duration,
                passed: { round in
                    console.say("healthy in round \(round) of \(count)")
                    reminder.record(waitingFor: "round \(round + 1) of \(count)")
                },
                changed: { report in
                    let problem = ReportText.firstProblem(report)
                    console.quote("not healthy yet: \(problem)")
                    reminder.record(waitingFor: problem)
                })
        }
        console.print(try Render.document("ValidationReport", report, as: output) { ReportText.text(report, page: console.output) })
        if !report.isHealthy { throw SilentExit.no }
    }
}

struct ValidateSpecCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "spec", abstract: "Check a spec. Downloads the manifests it names, and changes nothing.",
        usage: "slipway validate spec [-f] <file>",
        discussion: "Prints every error with file, line and column. Exits with 65 when there is one.")

    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Argument(help: ArgumentHelp("The same as -f.", valueName: "file"), completion: .file()) var path: String?

    func run() async throws {
        guard file.isEmpty != (path == nil) else {
            throw SlipwayError(
                .usage, doing: "reading the command line", cause: "name the spec either with -f or as an argument",
                hint: "for example: \(slipway: "validate spec cluster.yaml")")
        }
        let console = Console.current
        let cluster = try await SpecFile.read(path.map { [$0] } ?? file, console: console)
        for warning in try await cluster.checkManifests(filter: console.filter) { console.say("warning: \(warning)") }
        console.say("the spec of cluster \(cluster.name) is valid")
    }
}

struct ValidateHostsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hosts", abstract: "Check the hosts of a spec without changing them.",
        usage: "slipway validate hosts -f <file> [options]",
        discussion: """
            Logs in to every host, including spares, and tests the required ports between each pair. Prints problems and fixes. \
            Exits with 2 when a host cannot be used.

            Unknown host keys are shown with their fingerprints. After comparing them, run the command again with --accept-host-keys. \
            A key that has changed is never accepted.
            """)

    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String]
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "Add the keys of unknown hosts to your known_hosts file.") var acceptHostKeys = false
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let cluster = try await SpecFile.read(file, console: console)
        var report = try await CommandContext.with(store) { try await ValidateHosts($0)(cluster) }
        // The keys of hosts behind a jump host become visible only once its key is accepted.
        var accepted: Set<String> = []
        while acceptHostKeys, case let keys = report.unknownHostKeys.filter({ accepted.insert($0.name).inserted }), !keys.isEmpty {
            try KnownHostsFile.add(keys)
            for key in keys { console.say("added \(key.name) (\(key.fingerprint)) to \(key.file)") }
            report = try await CommandContext.with(store) { try await ValidateHosts($0)(cluster) }
        }
        console.print(try Render.document("HostReport", report, as: output) { HostReportText.text(report) })
        if !report.isReady { throw SilentExit.no }
    }
}
