import ClusterModel
import Foundation
import Glibc
import SpecFormat
import StateStore
import Subprocess
import Synchronization
import SystemPackage
import TestSupport
import TestTiers
import Testing

@testable import SimulatedCloud

/// Runs the built binary as processes that kill themselves with SIGKILL. No cleanup code runs, and the next process has only what is on
/// disk.
@Suite(.tier(.matrix), .serialized, .enabled(if: ProcessHarness.binary != nil, "$SLIPWAY_TEST_BINARY names the program"))
struct ProcessKillTests {
    @Test(arguments: Scenario.tried)
    func rerunConvergesAfterSIGKILL(_ scenario: Scenario) async throws {
        let startingPoint = try await ProcessHarness.startingPoint(of: scenario)
        let (wanted, count) = try await startingPoint.harness { harness in
            try await harness.run(scenario, ["SLIPWAY_SIMULATED_TRACE": "\(harness.folder)/trace"]).expect(0)
            let trace = try String(contentsOfFile: "\(harness.folder)/trace", encoding: .utf8)
            return (try await harness.endState(scenario), trace.split(separator: "\n").count)
        }
        // Spread the points evenly, including the first and the last.
        let sampleCount = scenario.action == .create ? scenario.times(28, daily: 16, roll: 16) : scenario.times(15, daily: 14, roll: 8)
        let points = (0..<sampleCount).map { 1 + $0 * (count - 1) / (sampleCount - 1) }
        // The end state is compared at every point. A third process only confirms it, as `KillTests` does without starting one.
        let confirmed = Set(TestDepth.sample(points, oneIn: 4))
        let problems = try await concurrently(points) { last in
            try await startingPoint.harness { harness in
                try await kill(at: last, scenario, harness, wanted: wanted, runsThirdTime: confirmed.contains(last))
            }
        }
        let failed = problems.filter { !$0.isEmpty }
        print("crash matrix: \(scenario): \(points.count) of \(count) points by SIGKILL, \(points.count - failed.count) converged")
        for problems in failed.prefix(5) { Issue.record("\(problems.joined(separator: "\n  "))") }
        #expect(failed.isEmpty, "\(failed.count) of \(points.count) points")
    }

    /// Sends Ctrl-C while the process waits for an unresponsive machine.
    @Test func interruptedWaitExitsWith75() async throws {
        let startingPoint = try await ProcessHarness.startingPoint(
            of: try #require(Scenario.tried.first { $0.isSmall && $0.action == .delete }))
        try await startingPoint.harness { harness in
            let start = ["start", "cluster", "demo", "--yes"]
            try await harness.slipway(["stop", "cluster", "demo", "--yes"]).expect(0)
            try harness.hang(true)
            let child = try ChildProcess(
                try #require(ProcessHarness.binary), start, environment: harness.environment([:]), folder: harness.folder)
            let deadline = ContinuousClock.now + .seconds(600)
            while !child.errors.contains("no answer from"), ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(20)) }
            Glibc.kill(child.pid, SIGINT)
            #expect(try await child.wait() == .exited(75), "\(child.errors)")
            #expect(!child.errors.contains("failed"), "\(child.errors)")
            try harness.hang(false)
            try await harness.slipway(start).expect(0)
            try await harness.slipway(["validate", "cluster", "demo"]).expect(0)
        }
    }

    /// Kills the command at a failpoint, runs it again, and returns the problems that remain.
    private func kill(at last: Int, _ scenario: Scenario, _ harness: ProcessHarness, wanted: EndState, runsThirdTime: Bool) async throws
        -> [String]
    {
        let killed = try await harness.run(
            scenario, ["SLIPWAY_SIMULATED_KILL": "\(last)", "SLIPWAY_SIMULATED_TRACE": "\(harness.folder)/trace"])
        let trace = try String(contentsOfFile: "\(harness.folder)/trace", encoding: .utf8)
        var problems: [String] = []
        if killed.signal != SIGKILL { problems.append("it was not killed: \(killed)") }
        let secrets = try await harness.store.readSecrets("demo")
        let again = try await harness.run(scenario, [:])
        let isOver = scenario.action == .delete && again.status == 66
        if again.status != 0, !isOver { problems.append("the rerun: \(again)") }
        problems += EndState.problems(try harness.contents(), try await harness.store.readState("demo"))
        problems += try await harness.endState(scenario).differences(from: wanted)
        if let secrets, scenario.action != .delete, try await harness.store.readSecrets("demo") != secrets {
            problems.append("the secrets were regenerated")
        }
        if runsThirdTime, scenario.action == .delete {
            let third = try await harness.run(scenario, [:])
            if third.status != 66 { problems.append("a second delete finds something: \(third)") }
        } else if runsThirdTime {
            let update = try await harness.slipway(["update", "cluster", "demo", "--yes"])
            if update.status != 0 || !update.errors.contains("no changes") { problems.append("the next update: \(update)") }
        }
        return problems.isEmpty ? [] : ["killed at \(last), \(trace.split(separator: "\n").last ?? "")"] + problems
    }
}

/// A folder with a state store and a file-backed simulator, and the binary to run on them.
struct ProcessHarness: Sendable {
    let folder: String

    static let binary = ProcessInfo.processInfo.environment["SLIPWAY_TEST_BINARY"].map { "\($0)-simulated" }

    struct StartingPoint: Sendable {
        var files: FolderCopy

        func harness<Result: Sendable>(_ body: @Sendable (ProcessHarness) async throws -> Result) async throws -> Result {
            try await Harness.withFolder { folder in
                try files.write(to: folder)
                return try await body(ProcessHarness(folder: folder))
            }
        }
    }

    struct ProcessResult: Sendable, CustomStringConvertible {
        var status: Int32?
        var signal: Int32?
        var errors: String

        var description: String { "status \(status ?? -1), signal \(signal ?? 0): \(errors.suffix(1500))" }

        func expect(_ wanted: Int32) throws {
            guard status == wanted else { throw Failure(description: "\(self)") }
        }
    }

    struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    /// Most scenarios start from the same few clusters.
    private static let startingPoints = Mutex<[(before: Cluster?, point: StartingPoint)]>([])

    static func startingPoint(of scenario: Scenario) async throws -> StartingPoint {
        let known = startingPoints.withLock { $0 }
        if let shared = known.first(where: { $0.before == scenario.before }) { return shared.point }
        let point = try await createStartingPoint(of: scenario)
        startingPoints.withLock { $0.append((before: scenario.before, point: point)) }
        return point
    }

    private static func createStartingPoint(of scenario: Scenario) async throws -> StartingPoint {
        try await Harness.withFolder { folder in
            let harness = ProcessHarness(folder: folder)
            if let before = scenario.before {
                try harness.write(before)
                try await harness.slipway(["create", "cluster", "demo", "-f", "\(folder)/demo.yaml", "--yes"]).expect(0)
            }
            return StartingPoint(files: try FolderCopy(of: folder))
        }
    }

    private func write(_ cluster: Cluster) throws {
        try Data(SpecEncoder.yaml(cluster).utf8).write(to: URL(fileURLWithPath: "\(folder)/demo.yaml"))
    }

    /// Writes the scenario's desired spec to a file.
    func write(_ scenario: Scenario) throws { try write(scenario.wanted) }

    func run(_ scenario: Scenario, _ environment: [String: String], _ more: [String] = []) async throws -> ProcessResult {
        try write(scenario)
        return try await slipway(scenario.arguments(folder: folder) + more, environment)
    }

    func environment(_ more: [String: String]) -> [String: String] {
        [
            "HOME": folder, "PATH": "/usr/bin:/bin", "SLIPWAY_STATE": "\(folder)/state", "SLIPWAY_KEY_FILE": "\(folder)/key",
            "KUBECONFIG": "\(folder)/kubeconfig",
        ].merging(more) { $1 }
    }

    func slipway(_ arguments: [String], _ more: [String: String] = [:]) async throws -> ProcessResult {
        let environment = environment(more)
        let result = try await Subprocess.run(
            .path(FilePath(Self.binary ?? "")), arguments: Arguments(arguments),
            environment: .custom(Dictionary(uniqueKeysWithValues: environment.map { (Environment.Key(stringLiteral: $0.key), $0.value) })),
            input: .none, output: .discarded, error: .string(limit: 1 << 20))
        return switch result.terminationStatus {
        case .exited(let code): ProcessResult(status: code, errors: result.standardError)
        case .signaled(let signal): ProcessResult(signal: signal, errors: result.standardError)
        }
    }

    // MARK: Inspection

    var store: FileStateStore { FileStateStore(root: "\(folder)/state", keyFile: KeyFile(path: "\(folder)/key")) }

    var simulatorPath: String { "\(folder)/state/.simulated-world.json" }

    func contents() throws -> Simulator.Contents {
        try Simulator(file: SimulatorFile(path: simulatorPath)).transaction { $0 }
    }

    /// Makes the workers stop or resume accepting logins.
    func hang(_ hangs: Bool) throws {
        try Simulator(file: SimulatorFile(path: simulatorPath)).transaction { contents in
            for name in contents.machines.keys where contents.machines[name]?.record.role == .worker {
                contents.machines[name]?.hangs = hangs
            }
        }
    }

    func endState(_ scenario: Scenario) async throws -> EndState {
        EndState(try contents(), try await store.readState("demo"), normalizesRanges: scenario.action == .roll)
    }
}

extension Scenario {
    /// Returns the scenario's command line, which reads the spec from a file in `folder`.
    func arguments(folder: String) -> [String] {
        switch action {
        case .create: ["create", "cluster", "demo", "-f", "\(folder)/demo.yaml", "--yes"]
        case .roll: ["rolling-update", "cluster", "demo", "-f", "\(folder)/demo.yaml", "--yes"]
        case .update: ["update", "cluster", "demo", "-f", "\(folder)/demo.yaml", "--yes"]
        case .upgrade: ["upgrade", "cluster", "demo", "--yes"]
        case .restore: ["restore", "cluster", "demo", "--yes"]
        case .delete: ["delete", "cluster", "demo", "--yes"]
        }
    }
}
