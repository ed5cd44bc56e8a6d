import Bootstrap
import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// A test harness that runs operations against a temporary store and an in-memory simulator.
struct Harness: Sendable {
    let folder: String
    let simulator: Simulator
    let clock: TestClock
    let store: FileStateStore
    let events = Events()
    let interrupt = Interrupt()

    final class Events: Sendable {
        private let list = Mutex<[RunEvent]>([])
        private let hook = Mutex<(@Sendable (RunEvent) -> Void)?>(nil)

        func add(_ event: RunEvent) {
            list.withLock { $0.append(event) }
            hook.withLock { $0 }?(event)
        }

        var all: [RunEvent] { list.withLock { $0 } }
        /// Sets the hook that is called with every event.
        func watch(_ hook: @escaping @Sendable (RunEvent) -> Void) { self.hook.withLock { $0 = hook } }
    }

    /// Runs `body` with a new harness.
    /// - Parameter simulator: The simulator that the harness copies as its initial state.
    static func with<Result>(
        simulator: Simulator = Simulator(isIsolated: true), store name: String = "state", _ body: (Harness) async throws -> Result
    ) async throws -> Result {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-operations-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let clock = TestClock()
        let monitor = SafetyMonitor()
        defer { #expect(monitor.violations == []) }
        let simulator = Simulator(copying: simulator, run: clock.context, monitor: monitor)
        return try await body(Harness(folder: folder, simulator: simulator, store: name, clock: clock))
    }

    init(folder: String, simulator: Simulator, store name: String, clock: TestClock = TestClock()) {
        self.folder = folder
        self.clock = clock
        self.simulator = simulator
        store = FileStateStore(root: "\(folder)/\(name)", keyFile: KeyFile(path: "\(folder)/key"))
    }

    /// Runs `body` on a copy of `Fixtures.cluster()`, which is created once for all tests.
    static func withCluster<Result>(_ body: (Harness) async throws -> Result) async throws -> Result {
        try await made.copy(body)
    }

    private static let made = CreatedCluster()

    /// Returns a harness with another store and the same simulator.
    func other(store name: String) -> Harness { Harness(folder: folder, simulator: simulator, store: name) }

    /// Replaces the store with an older copy.
    func restoreStore(_ copy: FolderCopy) throws {
        try FileManager.default.removeItem(atPath: store.root)
        try FileManager.default.createDirectory(atPath: store.root, withIntermediateDirectories: false)
        try copy.write(to: store.root)
    }

    /// Removes the tag that reveals an older copy of the store, as if an earlier release had applied the last spec.
    func forgetAppliedSerial() async throws { simulator.network(try await uid) { $0.tags[Tag.appliedSerial] = nil } }

    var context: OperationContext {
        var context = OperationContext(
            run: clock.context, store: store,
            infrastructure: { [simulator] _ in
                Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            }, interrupt: interrupt, emit: { [events] in events.add($0) })
        context.digests = Self.digests
        return context
    }

    /// A shared cache. Most tests have the same machines, so their content is rendered only once.
    private static let digests = NodeDigests()

    // MARK: Operations

    @discardableResult
    func create(_ cluster: Cluster = Fixtures.cluster(), yes: Bool = true) async throws -> OperationResult {
        try await CreateCluster(context)(cluster, yes: yes) { _ in }
    }

    @discardableResult
    func update(_ spec: Cluster? = nil, yes: Bool = true) async throws -> OperationResult {
        try await UpdateCluster(context)("demo", spec: spec, yes: yes) { _ in }
    }

    @discardableResult
    func delete(yes: Bool = true) async throws -> OperationResult {
        try await DeleteCluster(context)("demo", lostAt: CloudLocation(.local), yes: yes) { _ in }
    }

    /// Deletes a cluster whose state was lost: expects a refusal, then retries with the uid from its hint.
    @discardableResult
    func deleteLost(sourceLocation: SourceLocation = #_sourceLocation) async throws -> OperationResult {
        simulator.changes.clear()
        let error = try await expectError(.refused, sourceLocation: sourceLocation) { _ = try await delete() }
        let uid = try #require(
            error.hint?.text.firstMatch(of: /--uid ([0-9a-f]{8}) --yes/)?.output.1, "\(error)", sourceLocation: sourceLocation)
        #expect(simulator.changes.all.isEmpty, sourceLocation: sourceLocation)
        return try await DeleteCluster(context)("demo", lostAt: CloudLocation(.local), uid: String(uid), yes: true) { _ in }
    }

    func validate(_ name: String = "demo") async throws -> [String: [String]] {
        let report = try await ValidateCluster(context)(name)
        let failed = report.conditions.filter { !$0.passed }
        #expect(report.isHealthy == failed.isEmpty)
        // No autoscaler runs in these tests. `AutoscalerAddonTests` covers that condition.
        return Dictionary(
            uniqueKeysWithValues: failed.filter { $0.name != .autoscaler }.map {
                ($0.name.rawValue, $0.problems.map { "\($0.address): \($0.cause)" })
            })
    }

    func state() async throws -> ClusterState { try #require(try await store.readState("demo")) }

    /// The cluster's uid, which is the key of its network in the simulator.
    var uid: String { get async throws { try await state().uid } }

    /// Throws if the cluster's lock is held.
    func expectUnlocked(sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let session = try await store.lock("demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
        await session.release()
    }

    static let controlPlaneNode = "demo-control-plane-a-1"
    static let worker = "demo-nodes-a-1"
}

/// Runs `body`, which must throw a `SlipwayError` with this code, and returns the error.
@discardableResult
func expectError(
    _ code: SlipwayError.Code, sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Void
) async throws -> SlipwayError {
    do {
        try await body()
    } catch let error as SlipwayError {
        #expect(error.code == code, "\(error)", sourceLocation: sourceLocation)
        return error
    }
    Issue.record("nothing was thrown", sourceLocation: sourceLocation)
    throw CancellationError()
}
