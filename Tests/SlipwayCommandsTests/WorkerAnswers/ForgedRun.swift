import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

/// One command on one provider, and what it did while a worker was honest or not.
struct ForgedRun: Sendable {
    enum Command: Sendable, CustomStringConvertible {
        case changing(MatrixCase.Command)
        /// An update with nothing to do, so that any effect is the worker's.
        case idleUpdate
        case recover, validate, validateDeep, status, machines, report

        static let all: [Command] =
            MatrixCase.Command.allCases.map(Command.changing) + [
                .idleUpdate, .recover, .validate, .validateDeep, .status, .machines, .report,
            ]

        var description: String {
            switch self {
            case .changing(let command): command.rawValue
            case .idleUpdate: "idleUpdate"
            case .recover: "recover"
            case .validate: "validate"
            case .validateDeep: "validateDeep"
            case .status: "status"
            case .machines: "machines"
            case .report: "report"
            }
        }
    }

    var run: Shell.Run
    var worker: MachineRecord
    /// What was done to the other machines that existed before: scripts that change something, changed files, stops and deletions.
    var effects: Set<String>
    /// Invented text that reached another machine, and secrets that reached the worker.
    var leaks: [String]
    /// The names of all machines that ever existed.
    var machines: Set<String>
    var transcript: String

    private final class Recorder: Sendable {
        let changedFiles = Mutex<Set<String>>([])
        let leaks = Mutex<[String]>([])
        let sentToWorker = Mutex(Data())
    }

    /// - Parameter seed: The seed of the worker's responses, or nil for an honest worker.
    static func of(_ command: Command, on provider: CloudProvider, seed: UInt64?) async throws -> ForgedRun {
        try await WorkerCluster.withCopy(on: provider) { honest in
            let simulator = honest.simulator
            let worker = try #require(honest.machines(.worker).first)
            let lines = try await prepare(command, on: provider, worker: worker.name, in: honest)
            let before = simulator.with { $0.machines.mapValues(\.files) }
            let others = before.keys.filter { $0 != worker.name }.sorted()
            var secrets = try await privateKeys(in: honest)

            let forger = seed.map { Forger(seed: $0, others: others) }
            simulator.network(try honest.uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == worker.name { forger?.forge(&network.nodes[index]) }
            }
            let recorder = Recorder()
            var shell = honest
            shell.hosts = AlteredHosts(simulator) { request, truth in
                let (name, sent) = (request.machine, Data(request.script.utf8) + Data(request.input))
                guard name != worker.name else {
                    recorder.sentToWorker.withLock { $0.append(sent) }
                    return forger?.response(to: request, truth: truth) ?? truth
                }
                if forger != nil, sent.range(of: Data(Forger.marker.utf8)) != nil {
                    recorder.leaks.withLock { $0.append("the worker's text reached \(name) in: \(request.script.prefix(300))") }
                }
                if let old = before[name], let new = simulator.with({ $0.machines[name]?.files }), old != new {
                    let paths = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.map { "\(name): the file \(general($0))" }
                    recorder.changedFiles.withLock { $0.formUnion(paths) }
                }
                return truth
            }
            simulator.changes.clear()
            var run = Shell.Run(code: 0, output: "", messages: "")
            for line in lines where run.code == 0 { run = await shell.run(line) }
            if lines.isEmpty { run = await shell.runKeeper() }

            secrets.merge(try await privateKeys(in: honest)) { $1 }
            let sent = recorder.sentToWorker.withLock { $0 }
            let exposed = secrets.filter { sent.range(of: $0.key) != nil }.map { "the secret \($0.value) reached the worker" }
            let calls = others.flatMap { name in
                let starts = ["run on \(name):", "upload to \(name):", "stopMachine \(name)", "deleteMachine \(name)"]
                return starts.flatMap { simulator.changes.all($0) }.map { "\(name): \(general($0))" }
            }
            return ForgedRun(
                run: run, worker: worker, effects: recorder.changedFiles.withLock { $0 }.union(calls),
                leaks: recorder.leaks.withLock { $0 } + exposed, machines: Set(simulator.with { $0.made } + before.keys),
                transcript: forger?.transcript ?? "")
        }
    }

    /// Gives the command something to do.
    /// - Returns: The command lines to run, or none for the keeper.
    private static func prepare(_ command: Command, on provider: CloudProvider, worker: String, in shell: Shell) async throws -> [[String]]
    {
        switch command {
        case .idleUpdate: return [Shell.arguments("update --yes")]
        case .recover: return [Shell.arguments("update --recover --yes")]
        case .validate: return [Shell.arguments("validate -o json")]
        case .validateDeep: return [Shell.arguments("validate --deep -o json")]
        case .status: return [["status", "demo", "-o", "json"]]
        case .machines: return [["get", "machines", "demo"]]
        case .report: return [["report", "demo", "--out", "\(shell.folder)/report.tar.gz"]]
        case .changing(let command):
            if [.update, .apply, .reconcile].contains(command) {
                let file = try shell.write(WorkerCluster.spec(provider, workers: 3), to: "more.yaml")
                let stored = await shell.run("replace", "-f", file)
                try #require(stored.code == 0, "\(stored.messages)")
            }
            if command == .patch { shell.offerUpgrades(["linux-image-amd64"]) }
            if command == .start { _ = await shell.run(Shell.arguments("stop --yes")) }
            let plan = "\(shell.folder)/plan"
            switch command {
            case .serve: return []
            case .create: return [Shell.arguments("create -f") + ["\(shell.folder)/demo.yaml", "--yes"]]
            case .apply: return [Shell.arguments("plan --out") + [plan], ["apply", plan, "--yes"]]
            case .backup: return [Shell.arguments("backup")]
            case .rollControlPlane: return [Shell.arguments("rolling-update --pool control-plane --yes")]
            case .rollMachine: return [Shell.arguments("rolling-update --machine \(worker) --yes")]
            case .rollAll: return [Shell.arguments("rolling-update --all --yes")]
            case .rotate: return [Shell.arguments("rotate --authorities --yes")]
            default: return [Shell.arguments("\(command.verb) --yes")]
            }
        }
    }

    /// Returns the names of the store's keys, by their text and by its Base64 encoding.
    private static func privateKeys(in shell: Shell) async throws -> [Data: String] {
        let stored: [String: Secret] = (try? await shell.stateStore.readSecrets("demo")) ?? [:]
        var keys: [Data: String] = [:]
        for (name, secret) in stored where name.hasSuffix(".key") || name.hasSuffix(".seed") {
            let text = secret.revealText().trimmingCharacters(in: .whitespacesAndNewlines)
            keys[Data(text.utf8)] = name
            keys[Data(Data(secret.reveal()).base64EncodedString().utf8)] = name
        }
        return keys
    }

    /// Removes digests, tokens and numbers, which differ between two runs of the same command.
    private static func general(_ text: String) -> String {
        var kept: [UInt8] = []
        var digits: [UInt8] = []
        for byte in Array(text.utf8) + [UInt8(ascii: " ")] {
            if (48...57).contains(byte) || (97...102).contains(byte) {
                digits.append(byte)
            } else {
                kept += digits.count < 6 && digits.allSatisfy { $0 >= 97 } ? digits + [byte] : [byte]
                digits = []
            }
        }
        return String(decoding: kept, as: UTF8.self)
    }

    /// The hints of the errors, and the remedies in JSON output.
    var advice: [String] {
        func remedies(in value: JSONValue) -> [String] {
            let own: [String] = [value["remedy"]?.text].compactMap(\.self)
            return own + (Array(value.members.values) + value.elements).flatMap(remedies)
        }
        var hints: [String] = []
        var isInHint = false
        for line in run.messages.components(separatedBy: "\n") {
            if line.hasPrefix("  try: ") {
                hints.append(line)
                isInHint = true
            } else if isInHint, line.hasPrefix("       ") {
                hints[hints.count - 1] += line.dropFirst(6)
            } else {
                isInHint = false
            }
        }
        let document = try? JSONDecoder().decode(JSONValue.self, from: Data(run.output.utf8))
        return hints + remedies(in: document ?? .null)
    }
}
