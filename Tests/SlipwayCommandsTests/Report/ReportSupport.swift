import ClusterModel
import Foundation
import Operations
import Rehearsal
import SimulatedCloud
import StateStore
import Testing

/// A report that the system's `tar` has unpacked.
struct UnpackedReport {
    let run: Shell.Run
    let folder: String
    let files: [String: String]

    var journals: [String] { files.keys.filter { $0.hasPrefix("journals/") }.sorted() }

    func text(_ path: String) throws -> String { try #require(files[path], "\(path) is not among \(files.keys.sorted())") }
}

extension Shell {
    /// Runs `slipway report demo` and unpacks the archive.
    func report(_ options: String..., exitCode: Int32 = 0) async throws -> UnpackedReport {
        let name = "report-\(UUID().uuidString)"
        let run = await run(["report", "demo", "--out", "\(folder)/\(name).tar.gz"] + options)
        try #require(run.code == exitCode, "\(run.messages)")
        let tar = try await Program(folder: folder).run("mkdir \(name) && tar -xzf \(name).tar.gz -C \(name) --strip-components=1")
        try #require(tar.code == 0 && tar.messages.isEmpty, "\(tar.messages)")
        let root = "\(folder)/\(name)"
        let files = try FileManager.default.subpathsOfDirectory(atPath: root).compactMap { path in
            FileManager.default.contents(atPath: "\(root)/\(path)").map { (path, String(decoding: $0, as: UTF8.self)) }
        }
        return UnpackedReport(run: run, folder: root, files: Dictionary(uniqueKeysWithValues: files))
    }

    var stateStore: FileStateStore { FileStateStore(root: "\(folder)/state", keyFile: KeyFile(path: "\(folder)/key")) }

    /// Answers requests for journals with `answer`. The simulated machines handle everything else.
    func answeringJournals(_ answer: @escaping @Sendable (_ machine: String, _ script: String) async throws -> HostResult) -> Shell {
        var shell = self
        shell.hosts = JournalHosts(simulator: simulator, answer: answer)
        return shell
    }

    func writeRunLog(_ id: String, _ events: [RunEvent]) throws {
        _ = try write(String(decoding: events.flatMap(StateCoding.line), as: UTF8.self), to: "state/demo/runs/\(id).jsonl")
    }

    /// Simulates creating the cluster of a spec, with realistic durations.
    func rehearse(_ spec: String, seed: Int = 1) async throws -> Rehearsal {
        let run = await run("rehearse", "cluster", "demo", "-f", "-", "--seed", "\(seed)", "-o", "json", input: spec)
        try #require(run.code == 0, "\(run.messages)")
        return try JSONDecoder().decode(Rehearsal.self, from: Data(run.output.utf8))
    }
}

private struct JournalHosts: HostAccess {
    let simulator: Simulator
    let answer: @Sendable (String, String) async throws -> HostResult

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        guard script.name == .readJournal else { return try await simulator.run(script, on: host, input: input, timeout: timeout) }
        return try await answer(host.machine, script.text)
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        try await simulator.upload(content, to: path, mode: mode, on: host, timeout: timeout)
    }

    func close() async {}
}

extension HostResult {
    init(printing text: String) { self.init(exitStatus: 0, output: Array(text.utf8), errorOutput: []) }
}

extension RunEvent {
    /// An event of the run itself, or of the step that creates `machine`.
    init(_ kind: Kind, _ machine: String? = nil, at elapsed: Double, message: String = "") {
        self.init(
            time: Date(timeIntervalSince1970: 1_800_000_000 + elapsed), elapsed: elapsed, kind: kind,
            address: machine.map { Address(.machine, $0) }, action: machine.map { _ in .createMachine }, message: message)
    }
}

extension Rehearsal {
    /// The log that this run would have left.
    var events: [RunEvent] {
        let events = steps.flatMap { step in
            [(RunEvent.Kind.stepStarted, step.start), (.stepDone, step.end)].map { kind, elapsed in
                var event = RunEvent(kind, at: elapsed)
                (event.address, event.action) = (step.address, step.action)
                return event
            }
        }
        return [RunEvent(.runStarted, at: 0)] + events.sorted { $0.elapsed < $1.elapsed } + [RunEvent(.runFinished, at: duration)]
    }
}
