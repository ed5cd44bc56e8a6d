import ArgumentParser
import Bootstrap
import ClusterModel
import Foundation
import Operations
import SimulatedCloud
import SimulatedProgram
import Synchronization
import TestSupport
import Testing

@testable import SlipwayCommands

/// Runs command lines in-process, with a temporary folder and an in-memory simulator.
struct Shell: Sendable {
    let folder: String
    let simulator: Simulator
    let clock: TestClock
    var width = 80
    var color = false
    /// The terminal's height, or nil if there is no terminal.
    var height: Int?
    var environment: [String: String]
    /// The folder of the default store. Tests share the process's own.
    var workingDirectory: String?
    /// Replaces the simulator's access to machines.
    var hosts: (any HostAccess)?
    /// Replaces the simulator's cloud. It gets the command's environment.
    var cloud: (@Sendable (CloudLocation, [String: String]) throws -> any Cloud)?
    /// Whether a firewall keeps this computer from every API server.
    var isAPIBlocked = false
    /// The user's replies to prompts. Once they run out, prompts behave as without a terminal.
    var answers: [String] = []
    /// The user's replies to password prompts.
    var secretAnswers: [String] = []

    struct Run: Sendable {
        var code: Int32
        /// Standard output.
        var output: String
        /// Standard error.
        var messages: String
    }

    /// - Parameter simulator: the simulator that the shell starts with a copy of.
    static func with<Result>(simulator: Simulator = Simulator(), _ body: (Shell) async throws -> Result) async throws -> Result {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-commands-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let clock = TestClock()
        let monitor = SafetyMonitor()
        defer { #expect(monitor.violations == []) }
        return try await body(
            Shell(folder: folder, simulator: Simulator(copying: simulator, run: clock.context, monitor: monitor), clock: clock))
    }

    /// Runs `body` with the cluster demo, of one control plane node and one worker. `LifecycleTests.create` creates it once, and each test gets
    /// a copy.
    static func withCluster<Result>(_ body: (Shell) async throws -> Result) async throws -> Result {
        let created = try await created.value
        return try await with(simulator: Simulator(copying: created.simulator)) { shell in
            try created.files.write(to: shell.folder)
            return try await body(shell)
        }
    }

    /// Most tests have the same machines, so all commands share their rendered content.
    static let digests = NodeDigests()

    private static let created = Task {
        try await with { shell in
            let run = await shell.run(LifecycleTests.create + ["--yes"])
            try #require(run.code == 0, "\(run.messages)")
            return (simulator: Simulator(copying: shell.simulator), files: try FolderCopy(of: shell.folder))
        }
    }

    init(folder: String, simulator: Simulator, clock: TestClock) {
        self.folder = folder
        self.clock = clock
        self.simulator = simulator
        environment = [
            "HOME": folder, "SLIPWAY_STATE": "\(folder)/state", "SLIPWAY_KEY_FILE": "\(folder)/key", "KUBECONFIG": "\(folder)/kube/config",
        ]
    }

    @discardableResult
    func run(_ arguments: String..., input: String = "", sourceLocation: SourceLocation = #_sourceLocation) async -> Run {
        await run(arguments, input: input, sourceLocation: sourceLocation)
    }

    func run(_ arguments: [String], input: String = "", sourceLocation: SourceLocation = #_sourceLocation) async -> Run {
        let output = Text()
        let messages = Text()
        let page = Page(width: width, color: color, height: height)
        let typed = Mutex(answers)
        let hidden = Mutex(secretAnswers)
        var commandEnvironment = CommandEnvironment(
            console: Console(write: { output.add($0) }, writeError: { messages.add($0) }, output: page, messages: page),
            environment: environment, input: { Array(input.utf8) },
            answer: { typed.withLock { $0.isEmpty ? nil : $0.removeFirst() } },
            promptSecret: { _ in hidden.withLock { $0.isEmpty ? nil : $0.removeFirst() } }, handlesSignals: false,
            run: clock.context, terminal: { page },
            infrastructure: { [simulator, hosts, cloud, environment, isAPIBlocked] place, _ in
                let nowhere = APIEndpoint(url: "https://127.0.0.1:9", authority: "", certificate: "", key: Secret(""))
                var infrastructure = Infrastructure(
                    cloud: try cloud?(place, environment) ?? simulator, hosts: hosts ?? simulator, assets: { _, _ in simulator.assets },
                    connect: { simulator.connect(isAPIBlocked ? nowhere : $0) })
                infrastructure.cloudToken = CommandEnvironment.current.cloudToken(for: place.provider)
                // Helm must not connect to a simulated address.
                infrastructure.helm = HelmProgram(environment: CommandEnvironment.current.environment, server: nowhere)
                return infrastructure
            }, overrides: { try Simulation.overrides($0, $1) }, digests: Self.digests,
            // Reminders go by real time, so they would appear in the output whenever the host is busy.
            reminderInterval: .seconds(86_400))
        if let workingDirectory { commandEnvironment.defaultStore = "\(workingDirectory)/state" }
        let code = await SlipwayMain.main(arguments, in: commandEnvironment) { try await CachingParser.shared.asyncParse($0) }
        let run = Run(code: code, output: output.all, messages: messages.all)
        if !color, height == nil {
            #expect(!(run.output + run.messages).contains("\u{1B}"), "escape codes on a plain page", sourceLocation: sourceLocation)
        }
        return run
    }

    /// Creates a cluster beside that of `withCluster`.
    func createSecondCluster(_ name: String) async throws {
        // The test clock's random numbers start over, and would repeat the first cluster's uid.
        let taken = try uid
        while clock.context.randomHex(8) <= taken {}
        await expectSuccess("create", "cluster", name, "--assets", "/mirror", "--yes")
    }

    /// Writes a file and returns its path.
    func write(_ text: String, to name: String) throws -> String {
        let path = "\(folder)/\(name)"
        try Data(text.utf8).write(to: URL(fileURLWithPath: path))
        return path
    }

    func exists(_ name: String) -> Bool { FileManager.default.fileExists(atPath: "\(folder)/\(name)") }

    /// Replaces the parts that differ between runs with placeholders: the folder, digests, fingerprints, user and host.
    func stable(_ text: String) -> String {
        text.replacing(folder, with: "FOLDER")
            .replacing(/[0-9a-f]{64}/, with: "DIGEST")
            .replacing(/SHA256:[A-Za-z0-9+\/]+/, with: "SHA256:FINGERPRINT")
            .replacing(/(?m)(^\d{8}T\S+ .*   )\S+$/) { "\($0.1)USER" }
            .replacing(/"(user|host)" : "[^"]*"/) { "\"\($0.1)\" : \"\($0.1.uppercased())\"" }
    }
}

/// Expects that no line is wider than `width`.
func expectFits(_ text: String, _ width: Int, sourceLocation: SourceLocation = #_sourceLocation) {
    for line in text.split(separator: "\n") where line.count > width {
        Issue.record("\(line.count) columns, more than \(width): \(line)", sourceLocation: sourceLocation)
    }
}
