import AWSAPI
public import ArgumentParser
public import ClusterModel
public import Operations
import StateStore

/// Options shared by all commands that work on a store and then exit.
///
/// Don't nest option groups: on every start of a debug build, ArgumentParser validates a group four times for each level above it.
struct StoreOptions: ParsableArguments {
    /// The heading of these options in help pages.
    static let title = "Common options"

    @Option(name: .long, help: StoreAccess.Help.state) var state: String?
    @Option(name: .long, help: StoreAccess.Help.keyFile) var keyFile: String?
    @Option(name: .long, help: StoreAccess.Help.passphraseFile) var passphraseFile: String?
    @Option(name: .long, help: StoreAccess.Help.kmsKey) var kmsKey: String?

    @Option(
        name: .long,
        help: ArgumentHelp("Stop gracefully and exit with 75 after this long, for example 30m.", valueName: "duration"))
    var timeout: Seconds?

    @Option(name: .long, help: ArgumentHelp("Log level.", valueName: "level"))
    var logLevel: LogLevel = .info

    @Flag(
        name: .long,
        help: "First rebuild lost state from the cluster's tags and control plane nodes.")
    var recover = false

    @Option(
        name: .long,
        help: ArgumentHelp(
            "A private key for access.sshPublicKeys, for --recover if the secrets are also lost.", valueName: "file"),
        completion: .file())
    var sshKey: String?

    mutating func validate() throws {
        if sshKey != nil, !recover { throw ValidationError("--ssh-key needs --recover") }
        if let timeout, timeout.duration <= .zero { throw ValidationError("--timeout must be longer than 0s") }
    }

    var access: StoreAccess { StoreAccess(state: state, keyFile: keyFile, passphraseFile: passphraseFile, kmsKey: kmsKey) }

    func store(successor: SecretsKey.Successor? = nil) throws -> any StateStore { try access.store(successor: successor) }

    /// - Parameter mayStart: Whether recovery may start stopped machines.
    /// - Throws: `.notFound` or `.refused` if the SSH key file can't be used.
    func recovery(mayStart: Bool) throws -> RecoveryRequest? {
        guard recover else { return nil }
        let places = CloudProvider.offered.filter(Infrastructure.isConfigured).map { CloudLocation($0) }
        return RecoveryRequest(
            sshKey: try sshKey.map { try PrivateKeyFile.read($0) }, places: places, mayStart: mayStart)
    }
}

extension ArgumentHelp {
    static var lockTimeout: ArgumentHelp {
        ArgumentHelp("Wait this long for another process's lock, for example 30s or 5m.", valueName: "duration")
    }

    static let releaseExamples = "\(SupportedVersions.example), or 1.\(SupportedVersions.example.minor) for its newest patch"

    static var kubernetesVersion: ArgumentHelp {
        ArgumentHelp(
            "For example \(releaseExamples). Default: the newest 1.\(SupportedVersions.example.minor), or a mirror's newest release.",
            valueName: "version")
    }

    static var interactive: ArgumentHelp {
        "Ask before replacing, changing or removing each machine. If you decline, run the command again to resume."
    }
}

/// Options that control how a plan is applied and reported.
struct RunOptions: ParsableArguments {
    @Flag(name: .long, help: "Apply the plan. Without --yes, only show it.")
    var yes = false

    @Option(name: .long, help: .lockTimeout) var lockTimeout = Seconds(0)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "How many machines to work on at once, 1 to 256. Default: 16, or more if pools allow a larger surge.", valueName: "n"))
    var parallelism: Int?

    @Option(
        name: .shortAndLong, help: "Format of the plan: table, json or yaml. With json, events are JSON lines on standard error."
    )
    var output: OutputFormat = .table

    @Flag(name: .shortAndLong, help: "Show every step of the plan.")
    var verbose = false

    @Flag(name: .long, help: "In a preview, exit with 2 if there are changes.")
    var detailedExitCode = false

    mutating func validate() throws {
        guard (1...256).contains(parallelism ?? 1) else { throw ValidationError("--parallelism must be between 1 and 256") }
        if yes, detailedExitCode { throw ValidationError("--detailed-exit-code is only for previews and can't be used with --yes") }
    }
}

extension Seconds: ExpressibleByArgument {
    /// Parses a duration as in a spec, with optional leading days: `2d12h`.
    public init?(argument: String) {
        var days: Seconds? = Seconds(0)
        var rest: Seconds? = Seconds(text: argument)
        if let unit = argument.firstIndex(of: "d") {
            let after = String(argument[argument.index(after: unit)...])
            days = Seconds(text: "\(argument[..<unit])h").map { Seconds($0.value * 24) }
            rest = after.isEmpty ? Seconds(0) : Seconds(text: after)
        }
        guard let days, let rest else { return nil }
        self.init(days.value + rest.value)
    }
}

extension ReleaseChoice: ExpressibleByArgument {
    public init?(argument: String) { self.init(argument) }
}
