import AWSAPI
public import ArgumentParser
public import ClusterModel
import Operations
import StateStore

/// What every command takes that works on a store and then ends.
///
/// No group of options holds another: in a debug build the parser checks a group four times for each level above it, on every start.
struct StoreOptions: ParsableArguments {
    /// Their heading in help pages.
    static let title = "Common options"

    @Option(name: .long, help: StoreAccess.Help.state) var state: String?
    @Option(name: .long, help: StoreAccess.Help.keyFile) var keyFile: String?
    @Option(name: .long, help: StoreAccess.Help.passphraseFile) var passphraseFile: String?
    @Option(name: .long, help: StoreAccess.Help.kmsKey) var kmsKey: String?

    @Option(
        name: .long,
        help: ArgumentHelp("Stop after this long: start nothing new, save, exit with 75. For example 30m.", valueName: "duration"))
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
            "With --recover, when the secrets are lost, too: the private key of one of access.sshPublicKeys.", valueName: "file"),
        completion: .file())
    var sshKey: String?

    mutating func validate() throws {
        if sshKey != nil, !recover { throw ValidationError("--ssh-key belongs to --recover") }
        if let timeout, timeout.duration <= .zero { throw ValidationError("--timeout is longer than 0s") }
    }

    var access: StoreAccess { StoreAccess(state: state, keyFile: keyFile, passphraseFile: passphraseFile, kmsKey: kmsKey) }

    func store(successor: SecretsKey.Successor? = nil) throws -> any StateStore { try access.store(successor: successor) }

    /// - Parameter mayStart: whether machines may be started for it.
    /// - Throws: `.notFound`, `.refused` for a key file that cannot be used.
    func recovery(mayStart: Bool) throws -> RecoveryRequest? {
        guard recover else { return nil }
        let places = CloudProvider.offered.filter(Infrastructure.isConfigured).map { CloudPlace($0) }
        return RecoveryRequest(
            sshKey: try sshKey.map { try PrivateKeyFile.read($0) }, places: places, mayStart: mayStart)
    }
}

extension ArgumentHelp {
    static var lockTimeout: ArgumentHelp {
        ArgumentHelp("Wait this long for a lock that somebody else holds, for example 30s or 5m.", valueName: "duration")
    }

    static var interactive: ArgumentHelp {
        "Ask before each machine is replaced, changed or removed; any answer but yes stops; run the command again to resume."
    }
}

/// How a run is applied and told.
struct RunOptions: ParsableArguments {
    @Flag(name: .long, help: "Apply the plan. Without --yes, only show it.")
    var yes = false

    @Option(name: .long, help: .lockTimeout) var lockTimeout = Seconds(0)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "How many machines are worked on at once, from 1 to 256. Default: 16, or more where pools may surge by more.", valueName: "n"))
    var parallelism: Int?

    @Option(
        name: .shortAndLong, help: "Format of the plan: table, json or yaml. With json, events are JSON lines on standard error."
    )
    var output: OutputFormat = .table

    @Flag(name: .shortAndLong, help: "Show every step of the plan.")
    var verbose = false

    @Flag(name: .long, help: "In a preview, exit with 2 when there is something to do.")
    var detailedExitCode = false

    mutating func validate() throws {
        guard (1...256).contains(parallelism ?? 1) else { throw ValidationError("--parallelism is a number from 1 to 256") }
        if yes, detailedExitCode { throw ValidationError("--detailed-exit-code belongs to a preview: leave --yes out") }
    }
}

extension Seconds: ExpressibleByArgument {
    /// As in a spec, and with days in front: `2d12h`.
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

extension KubernetesVersion: ExpressibleByArgument {
    public init?(argument: String) { self.init(argument) }
}
