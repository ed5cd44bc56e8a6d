import Bootstrap
import ClusterModel
import Foundation
import Operations
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

/// A store in a folder and an in-memory simulator, on which operations run as successive processes would.
struct Harness: Sendable {
    let folder: String
    let simulator: Simulator
    let clock: TestClock

    /// The starting point of a scenario, which can be copied any number of times.
    struct StartingPoint: Sendable {
        var simulator: Simulator
        var files: FolderCopy

        /// Runs `body` on a copy of the starting point, with the given conditions and failpoints.
        func harness<Result: Sendable>(
            conditions: Conditions = .instant, failpoints: Failpoints? = nil, _ body: @Sendable (Harness) async throws -> Result
        ) async throws -> Result {
            try await Harness.withFolder { folder in
                try files.write(to: folder)
                let clock = TestClock()
                let monitor = SafetyMonitor()
                defer { #expect(monitor.violations == []) }
                let simulator = Simulator(
                    copying: simulator, run: clock.context, conditions: conditions, failpoints: failpoints, monitor: monitor)
                return try await body(Harness(folder: folder, simulator: simulator, clock: clock))
            }
        }
    }

    /// The start of this process's folder paths. Its first use deletes the folders of processes that were killed.
    private static let folderPrefix: String = {
        let (files, parent, name) = (FileManager.default, FileManager.default.temporaryDirectory.path, "slipway-matrix.")
        for folder in (try? files.contentsOfDirectory(atPath: parent)) ?? [] where folder.hasPrefix(name) {
            let process = folder.dropFirst(name.count).prefix { $0.isNumber }
            if !files.fileExists(atPath: "/proc/\(process)") { try? files.removeItem(atPath: "\(parent)/\(folder)") }
        }
        return "\(parent)/\(name)\(ProcessInfo.processInfo.processIdentifier)."
    }()

    static func withFolder<Result: Sendable>(_ body: @Sendable (String) async throws -> Result) async throws -> Result {
        let folder = folderPrefix + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        return try await body(folder)
    }

    /// Most scenarios start from the same few clusters.
    private static let startingPoints = Mutex<[(scenario: Scenario, task: Task<StartingPoint, any Error>)]>([])

    static func startingPoint(of scenario: Scenario) async throws -> StartingPoint {
        let task = startingPoints.withLock { known -> Task<StartingPoint, any Error> in
            if let shared = known.first(where: { $0.scenario.startsLike(scenario) }) { return shared.task }
            let task = Task { try await createStartingPoint(of: scenario) }
            known.append((scenario: scenario, task: task))
            return task
        }
        return try await task.value
    }

    /// The result of a run without faults, and the failpoints that it passed.
    typealias Baseline = (wanted: EndState, points: [String])

    /// Several suites compare their runs with the same one.
    private static let baselines = Mutex<[String: Task<Baseline, any Error>]>([:])

    static func baseline(of scenario: Scenario) async throws -> Baseline {
        let task = baselines.withLock { known -> Task<Baseline, any Error> in
            let task = known[scenario.description] ?? Task { try await runBaseline(of: scenario) }
            known[scenario.description] = task
            return task
        }
        return try await task.value
    }

    private static func runBaseline(of scenario: Scenario) async throws -> Baseline {
        let all = Failpoints()
        let wanted = try await startingPoint(of: scenario).harness(failpoints: all) { harness in
            try await harness.perform(scenario, all)
            return try await harness.next().endState(scenario)
        }
        return (wanted, all.names)
    }

    private static func createStartingPoint(of scenario: Scenario) async throws -> StartingPoint {
        try await withFolder { folder in
            let clock = TestClock()
            let harness = Harness(
                folder: folder,
                simulator: Simulator(
                    provider: scenario.wanted.spec.cloud.provider, versions: SupportedVersions.tested.map(\.version), run: clock.context),
                clock: clock)
            if let before = scenario.before {
                _ = try await CreateCluster(harness.context())(before, yes: true) { _ in }
                harness.simulator.with { contents in
                    for uid in contents.networks.keys {
                        contents.networks[uid]?.deploy("web", replicas: 2)
                        if scenario.movesVolumes {
                            contents.networks[uid]?.deployDatabase("db", claims: ["data", "log"], on: "demo-nodes-a-1")
                        }
                    }
                }
            }
            if case .restore(let lost) = scenario.action {
                _ = try await BackupCluster(harness.context())(scenario.wanted.name)
                harness.simulator.with { contents in for machine in lost { contents.machines[machine] = nil } }
            }
            return StartingPoint(simulator: Simulator(copying: harness.simulator), files: try FolderCopy(of: folder))
        }
    }

    /// Returns the harness for the next process, without faults or failpoints.
    func next() -> Harness {
        Harness(folder: folder, simulator: Simulator(copying: simulator, run: clock.context, conditions: .instant), clock: clock)
    }

    var store: FileStateStore { FileStateStore(root: "\(folder)/state", keyFile: KeyFile(path: "\(folder)/key")) }

    func context(_ failpoints: Failpoints? = nil) -> OperationContext {
        var context = OperationContext(
            run: clock.context, store: failpoints.map { FailpointStore(store, failpoints: $0) } ?? store,
            infrastructure: { [simulator] _ in
                Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            })
        // Most digests are the same at every point, and computing them would take a quarter of the total time.
        context.digests = Self.digests
        return context
    }

    private static let digests = NodeDigests()

    func perform(_ scenario: Scenario, _ failpoints: Failpoints? = nil, interrupt: Interrupt = Interrupt()) async throws {
        var context = context(failpoints)
        context.interrupt = interrupt
        var consents = Consents()
        if scenario.movesVolumes { consents.movesVolumes = true }
        switch scenario.action {
        case .create: _ = try await CreateCluster(context)(scenario.wanted, yes: true) { _ in }
        case .update:
            _ = try await UpdateCluster(context)(scenario.wanted.name, spec: scenario.wanted, yes: true, consents: consents) { _ in }
        case .roll:
            var options = RollCluster.Options()
            options.consents = consents
            _ = try await RollCluster(context)(scenario.wanted.name, spec: scenario.wanted, options: options, yes: true) { _ in }
        case .upgrade: _ = try await UpgradeCluster(context)(scenario.wanted.name, yes: true) { _ in }
        case .restore: _ = try await RestoreCluster(context)(scenario.wanted.name, yes: true) { _ in }
        case .delete: _ = try await DeleteCluster(context)(scenario.wanted.name, lostAt: CloudLocation(.simulated), yes: true) { _ in }
        }
    }

    /// Runs the scenario again without failpoints. A delete that had already finished may find nothing.
    func repeating(_ scenario: Scenario) async throws {
        do {
            try await perform(scenario)
        } catch let error as SlipwayError where scenario.action == .delete && error.code == .notFound {}
    }

    var contents: Simulator.Contents { simulator.with { $0 } }

    func endState(_ scenario: Scenario) async throws -> EndState {
        EndState(contents, try await store.readState(scenario.wanted.name), normalizesRanges: scenario.action == .roll)
    }

    /// Returns the unfinished work that stops the keeper, if `validate` is silent about it.
    func unreportedWork(in name: String) async throws -> [String] {
        guard let state = try await store.readState(name), let work = UnfinishedWork(state, isRotating: false).items.first else {
            return []
        }
        let report = try await ValidateCluster(context())(name)
        let isReported = !report.isHealthy || report.warnings.contains { [.unfinished, .pendingRoll].contains($0.name) }
        return isReported ? [] : ["validate doesn't mention \(work.title)"]
    }

    /// Returns the differences from the result of an uninterrupted run.
    func problems(_ scenario: Scenario, wanted: EndState) async throws -> [String] {
        let name = scenario.wanted.name
        let state = try await store.readState(name)
        var problems = EndState.problems(contents, state) + (try await endState(scenario)).differences(from: wanted)
        do {
            let session = try await store.lock(name, as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            await session.release()
        } catch {
            problems.append("the lock: \(error)")
        }
        if scenario.action == .delete {
            if !simulator.isEmpty { problems.append("something is left in the cloud") }
            if state != nil { problems.append("the state is left") }
            return problems
        }
        let plan = try await UpdateCluster(context())(name, spec: nil, yes: true) { _ in }.plan
        if !plan.isEmpty || !plan.warnings.isEmpty { problems.append("the next update would do: \(plan.steps.map(\.id)) \(plan.warnings)") }
        return problems
    }
}

extension Scenario {
    fileprivate func startsLike(_ other: Scenario) -> Bool {
        // A restore starts with a backup and lost machines.
        if case .restore = action, action != other.action { return false }
        if case .restore = other.action, action != other.action { return false }
        return before == other.before && movesVolumes == other.movesVolumes
            && wanted.spec.cloud.provider == other.wanted.spec.cloud.provider
    }
}
