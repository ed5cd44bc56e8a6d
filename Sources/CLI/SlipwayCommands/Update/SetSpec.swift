import ArgumentParser
import ClusterModel
import HostFiles
import Operations
import SpecFormat

struct SetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change fields of a cluster's spec.", subcommands: [SetClusterCommand.self])
}

struct SetClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Set fields of a cluster's stored spec.",
        usage: "slipway set cluster <name> <path=value> ... [options]",
        discussion: """
            Paths are written as in error messages; 'spec.' is optional, and pools are selected by name. Values are YAML; an empty one \
            restores the default. All are set or none. No machines are changed: slipway update cluster NAME previews the effect.

            PATH=@FILE reads the value from a file, or from standard input for @-. A setupScript, content or certificateAuthority is taken \
            as it is, with its line breaks and comments.

            Examples:
              slipway set cluster demo pools.nodes.count=3
              slipway set cluster demo 'pools.nodes.labels[example.com/tier]=web' \\
                deletionProtection=true
              slipway set cluster demo pools.nodes.setupScript=@setup.sh
              slipway set cluster demo 'pools.nodes.files[/etc/motd].content=@motd'
              slipway set cluster demo 'access.api=[10.0.0.0/8, 192.168.0.0/16]'
              slipway set cluster demo \\
                'manifests=[{name: contour}, {name: shop, files: [shop.yaml]}]'
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(
        help: ArgumentHelp("What to set, for example pools.nodes.count=3.", valueName: "path=value"), completion: NameCompletion.assignments
    )
    var assignments: [String]
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        if name.contains("="), CommandEnvironment.current.variable(DefaultCluster.variable).map({ $0 != name }) == true {
            throw MissingClusterName()
        }
        let console = Console.current
        try await CommandContext.with(store) { context in
            let stored = try await Inspect(context).spec(name)
            let text = try SpecEdit.apply(assignments, to: stored, files: Self.read)
            let changed = try await SpecFile.decode(Array(text.utf8), file: "the changed spec", name: name)
                .tolerating(errorsOf: stored).mapError(SpecEdit.hidingSources).get()
            // Print only new warnings. The others were printed when the spec was stored.
            let known = (try? SpecDecoder.decode(SpecEncoder.yaml(stored), file: "").get())?.warnings.map(\.message) ?? []
            for warning in changed.warnings where !known.contains(warning.message) {
                console.say(warning)
            }
            try await StoredSpec.replace(with: changed.cluster, basis: stored, context: context, console: console)
        }
    }

    private static func read(_ path: String) throws -> [UInt8] {
        do {
            return try path == "-" ? CommandEnvironment.current.input() : UserFile.read(path, limit: .spec)
        } catch let problem as UserFile.Problem {
            throw SlipwayError(
                problem.exceededLimit == nil ? .notFound : .usage, doing: "reading the value @\(path)", cause: problem.readMessage,
                hint: "name a file after the @; for a text that starts with @, write PATH='\"@TEXT\"'")
        }
    }
}
