import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

@testable import SlipwayCommands

/// The promise that no secret leaves the program, for every command of the command tree. `SpecMistakeSecretTests` has mistakes in a spec.
@Suite(.tier(.sampled), .enabled(if: ShopChart.hasHelm, "no helm on PATH: run this with make test")) struct SecretPromiseTests {
    /// Who quotes the secrets that it knows.
    enum Situation: CaseIterable, Sendable {
        case cloudRefuses, machinesRefuse, scriptsFail, apiRefuses, podsCrash
    }

    struct Case: Sendable, CustomTestStringConvertible {
        var command: SampleCommand
        var situation: Situation
        var format: String

        var testDescription: String { "\(command.testDescription)/\(situation)/\(format)" }
    }

    /// The files that the user wrote the secrets into.
    private static let inputs: Set<String> = ["demo.yaml", "values.yaml", "wrong"]

    private static let cases: [Case] = SampleCommand.all.flatMap { command in
        let formats = command.options["--output"] == nil ? ["table"] : ["table", "json", "yaml"]
        // A command without a store doesn't reach the cluster.
        let situations = command.options["--state"] == nil ? [.cloudRefuses] : Situation.allCases
        return situations.flatMap { situation in formats.map { Case(command: command, situation: situation, format: $0) } }
    }

    /// Each value as it is, in quotes as Go prints it, and in Base64.
    private static func quoting(_ values: some Sequence<String>) -> String {
        values.sorted().map { "\($0) \($0.debugDescription) \(Data($0.utf8).base64EncodedString())" }.joined(separator: " ")
    }

    private func arrange(_ situation: Situation, in original: Shell) throws -> Shell {
        var shell = original
        let quoted = Self.quoting(PlantedCluster.values)
        let refusal = SlipwayError(.failed, doing: "asking", cause: "refused: \(quoted)", log: [quoted])
        switch situation {
        case .cloudRefuses:
            let cause = "refused: \(Self.quoting(PlantedCluster.variables.values)) at https://me:planted-login@cloud.example/?planted-query"
            shell.cloud = { _, _ in throw SlipwayError(.failed, doing: "asking the cloud", cause: cause) }
        case .machinesRefuse:
            shell.hosts = QuotingHosts(simulator: shell.simulator) { _ in throw refusal }
        case .scriptsFail:
            shell.hosts = QuotingHosts(simulator: shell.simulator) { script in
                if [.readJournal, .readUnitLog].contains(script.name) { return HostResult(printing: "1800000000.5 kubelet: \(quoted)\n") }
                return script.name == .observe ? nil : HostResult(exitStatus: 1, output: [], errorOutput: Array(quoted.utf8))
            }
        case .apiRefuses:
            shell.simulator.fail { call, _ in call.hasPrefix("api ") ? refusal : nil }
        case .podsCrash:
            shell.simulator.network(try shell.uid) { network in
                for namespace in ["kube-system", "default"] {
                    var pod = PodObservation(
                        namespace: namespace, name: "db-0", uid: "db-\(namespace)", node: "demo-nodes-a-1", phase: "Running",
                        isReady: false, podIP: nil, labels: [:], controller: PodObservation.Controller(kind: "StatefulSet", name: "db"),
                        waiting: "RunContainerError: \(quoted)")
                    pod.crash = PodObservation.Crash(container: "db", exitCode: 1)
                    pod.details = PodObservation.Details(isCritical: true)
                    network.pods.append(pod)
                }
            }
        }
        return shell
    }

    /// Returns the run, after searching all that it printed and wrote.
    @discardableResult
    private func search(_ item: Case) async throws -> Shell.Run {
        try await PlantedCluster.withCopy { original in
            let shell = try arrange(item.situation, in: original)
            // With a change in the file, there is work to do.
            _ = try shell.write(PlantedCluster.spec(workers: "local.medium"), to: "demo.yaml")
            let options = [["--file", "FOLDER/demo.yaml"], ["--yes"], ["--log-level", "debug"], ["--output", item.format]]
            let words = item.command.words(with: options, in: shell)
            let run = await shell.run(words)
            #expect(!run.messages.contains("Usage: slipway"), "\(words): \(run.messages)")
            for leak in try await shell.leaks(after: run, besides: Self.inputs) { Issue.record("\(words): \(leak)") }
            return run
        }
    }

    @Test(arguments: TestDepth.sample(cases, oneIn: 4))
    func nothingRepeatsWhatTheClusterQuotes(_ item: Case) async throws { try await search(item) }

    /// Shows that each situation does put secrets in the way of the output, so that the search above can fail.
    @Test(arguments: [
        ("get machines", Situation.cloudRefuses), ("validate cluster", .machinesRefuse), ("logs", .scriptsFail), ("apply", .apiRefuses),
        ("validate cluster", .podsCrash), ("status", .podsCrash),
    ])
    func situationReachesTheOutput(_ name: String, _ situation: Situation) async throws {
        let command = try #require(SampleCommand.all.first { $0.testDescription == name })
        for format in ["table", "json", "yaml"] {
            let run = try await search(Case(command: command, situation: situation, format: format))
            #expect((run.output + run.messages).contains(SecretFilter.marker), "\(format): \(run)")
        }
    }

    // MARK: The wrong file

    struct WrongFile: Sendable, CustomTestStringConvertible {
        var command: SampleCommand
        /// Nil for a positional argument.
        var option: String?

        var testDescription: String { "\(command.testDescription) \(option ?? "FILE")" }
    }

    private static let wrongFiles: [WrongFile] = SampleCommand.all.flatMap { command -> [WrongFile] in
        let options = command.options.filter { $0.value == "file" && $0.key != "--out" }.keys.sorted()
        let takesPath = command.positionals.contains { ["file", "plan", "path", "archive|image"].contains($0) }
        return options.map { WrongFile(command: command, option: $0) } + (takesPath ? [WrongFile(command: command)] : [])
    }

    private static let otherFiles = [
        "# Slipway's key\n# Back it up\nplanted0123456789\n", "TOKEN=planted-token\n", "{\"token\": \"planted-token\"}\n",
        "[default]\naws_secret_access_key = planted-key\n", "apiVersion: v1\nkind: Config\nusers:\n- user: {token: planted-token\n",
    ]

    /// The store's options are the same for all commands, so they are sampled.
    @Test(
        arguments: TestDepth.sample(wrongFiles, oneIn: 20) {
            ["--key-file", "--passphrase-file", "--ssh-key", "--file"].contains($0.option) ? $0.option ?? "" : $0.testDescription
        })
    func noCommandQuotesTheWrongFile(_ item: WrongFile) async throws {
        for text in Self.otherFiles {
            try await PlantedCluster.withCopy { shell in
                let file = try shell.write(text, to: "wrong")
                chmod(file, 0o600)
                var words = item.command.words(in: shell).map { $0.hasSuffix("/demo.yaml") || $0.hasSuffix("/image.tar") ? file : $0 }
                if let option = item.option { words += [option, file] + (option == "--ssh-key" ? ["--recover"] : []) }
                if !words.contains(file) { words.append(file) }
                let run = await shell.run(words)
                for leak in try await shell.leaks(after: run, besides: Self.inputs) { Issue.record("\(words): \(leak)") }
            }
        }
    }

    // MARK: Common values

    @Test func commonValuesGarbleNothing() async throws {
        let values = [
            "admin", "1", "true", "ready", "healthy", "cluster", "control-plane", "kube-system", "demo", "nodes", "nodes-a", "local.small",
            "shop", "slipway", "apiVersion", "items", "succeeded", "6443", "1.34.3", "/var/lib/slipway", "registry.example",
        ]
        let original = try await PlantedCluster.create(values: "{passwords: \(values)}")
        let verbs = ["get", "validate", "status", "plan", "logs", "rolling-update"]
        for command in SampleCommand.all where verbs.contains(command.path[0]) && command.options["--state"] != nil {
            try await Shell.withCopy(of: original) { bare in
                let shell = PlantedCluster.equipped(bare)
                for format in ["table", "json", "yaml"] {
                    let run = await shell.run(command.words(with: [["--all"], ["--verbose"], ["--output", format]], in: shell))
                    #expect(!(run.output + run.messages).contains(SecretFilter.marker), "\(command.testDescription): \(run)")
                }
            }
        }
    }
}

/// Machines that answer some scripts differently from the simulator's.
private struct QuotingHosts: HostAccess {
    let simulator: Simulator
    let answer: @Sendable (HostScript) throws -> HostResult?

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        if let result = try answer(script) { return result }
        return try await simulator.run(script, on: host, input: input, timeout: timeout)
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await simulator.upload(content, to: path, mode: mode, on: host, timeout: timeout)
    }

    func close() async {}
}
