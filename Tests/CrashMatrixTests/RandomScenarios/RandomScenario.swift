import ClusterModel
import Engine
import Foundation
import PKI
import Planning
import StateStore
import Synchronization
import TestSupport

@testable import Operations
@testable import SimulatedCloud

/// A random sequence of commands on one cluster, mixed with failures of machines, processes and the store. A seed determines all of it.
struct RandomScenario {
    /// One line for each action and its result.
    var log: [String] = []
    var harness: Harness
    var generator: SeededGenerator
    /// Objects that users wrote, which must survive.
    var notes: Set<String> = []
    /// The objects in `notes` that a restore has yet to bring back.
    var unrestoredNotes: Set<String> = []
    /// An earlier copy of the store. It is discarded when a backup is taken, so that going back to it never loses one.
    var olderStore: FolderCopy?
    var wasStoreReplaced = false
    var wasRestoreAttempted = false
    /// The machines that an accident destroyed.
    var lostMachines: Set<String> = []
    /// The spec that the store had before it was last replaced. The user still has it in a file.
    var specInFile: Cluster?
    /// The cluster uid of each backup in the store.
    var backedUp: [String] = []
    private var written = 0
    /// The application that runs beside the one in the starting point.
    let shape: WorkloadShape?
    /// The ways in which runs have departed from their previews.
    var brokenPromises: [String] = []

    /// A rare scenario keeps the commands that its seed had when it was found.
    private var isRare: Bool { shape == nil }

    init(seed: Int, shape: WorkloadShape?, on harness: Harness) {
        self.harness = harness
        self.shape = shape
        generator = SeededGenerator(seed: UInt64(seed))
    }

    /// - Returns: the problems that remain at the end.
    mutating func live(acts: Int) async throws -> [String] {
        if let shape {
            log.append("the workload is \(shape)")
            harness.simulator.with { contents in for uid in contents.networks.keys { contents.networks[uid]?.deploy(shape) } }
        }
        try await write()
        for _ in 0..<acts {
            if generator.chance(30) { try await accident() }
            try await act()
            try await write()
            if generator.chance(25) { olderStore = try FolderCopy(of: "\(harness.folder)/state") }
        }
        let problems = try await recover()
        return brokenPromises + problems
    }

    // MARK: Commands

    private mutating func act() async throws {
        let command = try await nextCommand()
        let stored = try await harness.store.readState("demo")?.desired
        var spec: Cluster?
        if case .create = command {
            spec = stored ?? Harness.initialCluster(controlPlane: generator.pick([1, 3]), on: harness.simulator.provider)
        }
        if isRare {
            if [.update(), .roll()].contains(command), let stored, generator.chance(80) { spec = SpecMutator.change(stored, &generator) }
        } else if [.update(), .roll(), .reconcile].contains(command), let stored, generator.chance(80) {
            spec = SpecMutator.combineChanges(stored, &generator)
        }
        let moment = Int.random(in: 1...generator.pick([8, 40, 150, 500]), using: &generator)
        switch Int.random(in: 0..<10, using: &generator) {
        case 0..<3: try await perform(command, spec: spec)
        case 3..<6: try await perform(command, spec: spec, .kill(at: moment))
        case 6, 7: try await perform(command, spec: spec, .accident(Accident.any(&generator), at: moment))
        case 8: try await perform(command, spec: spec, .fullStore(from: moment))
        default: try await perform(command, spec: spec, .other(try await nextCommand()))
        }
    }

    private mutating func nextCommand() async throws -> Command {
        guard try await harness.store.readState("demo") != nil else {
            return !backedUp.isEmpty && generator.chance(30) ? .restore() : .create
        }
        // This is what `apply -f` runs.
        if !isRare, generator.chance(25) { return .reconcile }
        return generator.pick([
            .update(), .update(), .update(), .update(), .roll(), .roll(), .reconcile, .stop, .start, .backup, .backup, .restore(),
            .roll(.all), .roll(.pool("nodes")), .rotate(Set(KeyRotation.Kind.allCases)), .rotate(), .upgrade, .delete(), .create,
        ])
    }

    /// A disruption while a command runs.
    private enum Interference {
        case nothing
        case kill(at: Int)
        case accident(Accident, at: Int)
        /// Writes to the store start to fail, but the process keeps running.
        case fullStore(from: Int)
        /// Another user runs this command at the same time.
        case other(Command)
    }

    /// Runs a command. If it is refused, runs it once more without a fix, as a CI job would.
    private mutating func perform(_ command: Command, spec: Cluster?, _ interference: Interference = .nothing) async throws {
        let failure = try await attempt(command, spec: spec, interference)
        guard !isRare, Command.errors(in: failure).contains(where: { $0.code == .refused }) else { return }
        _ = try await attempt(command, spec: spec, .nothing)
    }

    private mutating func attempt(_ command: Command, spec: Cluster?, _ interference: Interference) async throws -> (any Error)? {
        try await forgetUnrecordedLosses()
        let promise = try await preview(command, spec: spec)
        let there = Mutex<Simulator?>(nil)
        var (inWorld, inStore): (Failpoints?, Failpoints?)
        var other: Command?
        let lost = Mutex<[String]>([])
        var line = "\(command)"
        switch interference {
        case .nothing: break
        case .kill(let last):
            inWorld = Failpoints(last: last)
            inStore = inWorld
        case .accident(let accident, let moment):
            line += " (at \(moment): \(accident))"
            let passed = Mutex(0)
            let unrecorded = try await unrecordedMachines
            inWorld = Failpoints { [backedUp] _ in
                let isTime = passed.withLock { passed in
                    passed += 1
                    return passed == moment
                }
                guard isTime, let simulator = there.withLock({ $0 }) else { return }
                let names = simulator.with { accident.strike(&$0, backedUp: backedUp) }
                simulator.with { $0.forgetLosses(of: unrecorded.intersection(names)) }
                lost.withLock { $0 = names }
            }
        case .fullStore(let first): inStore = Failpoints(last: first)
        case .other(let command): other = command
        }
        if [command, other].contains(.restore()) { wasRestoreAttempted = true }
        let simulator = Simulator(copying: harness.simulator, run: harness.clock.context, failpoints: inWorld)
        there.withLock { $0 = simulator }
        let now = Harness(folder: harness.folder, simulator: simulator, clock: harness.clock)
        var context = now.context(inStore)
        // This serializes steps of one kind. Different kinds still run concurrently, so a kill at the same number may hit a different step.
        context.parallelism = 1
        context.lockTimeout = .seconds(3600)
        let race = LockRace()
        var second = context
        context.store = LockRaceStore(context.store, .first, race)
        second.store = LockRaceStore(second.store, .second, race)
        let beside = Task { [other, second] in
            if other != nil { await race.wait(for: .firstHasLock) }
            let end = await RandomScenario.end(other, nil, second)
            race.reach(.secondWaits)
            return end
        }
        let own = await RandomScenario.end(command, spec, context)
        race.reach(.firstHasLock)
        let others = await beside.value
        there.withLock { $0 = nil }
        lostMachines.formUnion(lost.withLock { $0 })
        if let killed = [inWorld, inStore].compactMap(\.self).first(where: \.isDead) {
            line += inWorld == nil ? ", the store full" : ", killed"
            line += " at \(killed.names.count), \(killed.names.last ?? "")"
        }
        log.append(
            "\(line): \(RandomScenario.text(own.failure))"
                + (other.map { "; concurrently \($0): \(RandomScenario.text(others.failure))" } ?? ""))
        // The calls of two commands can't be told apart.
        if other == nil {
            let isUndisturbed = if case .nothing = interference { true } else { false }
            await hold(promise, calls: simulator.changes.all, failure: own.failure, isUndisturbed: isUndisturbed)
        }
        harness = now.next()
        try await take(own.plans + others.plans, deletes: command.isDelete || other?.isDelete == true)
        return own.failure
    }

    /// Runs a command, and returns its error and its plans.
    static func end(_ command: Command?, _ spec: Cluster?, _ context: OperationContext, skipsPodWait: Bool = false) async -> (
        failure: (any Error)?, plans: [Plan]
    ) {
        let plans = Mutex<[Plan]>([])
        do {
            try await command?.perform(context, spec: spec, skipsPodWait: skipsPodWait) { plan in plans.withLock { $0.append(plan) } }
            return (nil, plans.withLock { $0 })
        } catch {
            return (error, plans.withLock { $0 })
        }
    }

    /// Updates the expected objects after a restore or a delete. Only data whose loss a preview announced may be missing.
    mutating func take(_ plans: [Plan], deletes: Bool) async throws {
        let restored = plans.flatMap(\.restoredBackups).last
        let copies = harness.simulator.with { $0.copies ?? [:] }
        let state = try await harness.store.readState("demo")
        let there = try await BackupStore("demo", in: harness.store).records(uid: state?.uid)
        if there.count != backedUp.count || deletes { olderStore = nil }
        backedUp = there.map(\.cluster.uid)
        if let restored, let copy = copies[restored] {
            notes = Set(copy.objects.keys.filter { $0.contains("/note-") })
            unrestoredNotes = notes
        }
        unrestoredNotes.subtract(harness.contents.networks.values.flatMap(\.objects.keys))
        guard deletes, state?.deleting != false else { return }
        notes = []
        // The next cluster of this name numbers its machines from the start.
        if harness.simulator.isEmpty { harness.simulator.with { $0.made = [] } }
    }

    /// Writes an object to the cluster if its API is ready.
    private mutating func write() async throws {
        guard let url = harness.simulator.with({ $0.networks.values.first?.record.accessURL }) else { return }
        let api = harness.simulator.connect(APIEndpoint(url: url, authority: "", certificate: "", key: Secret("")))
        guard await api.health().status == .ready else { return }
        written += 1
        try await api.apply(["kind": "ConfigMap", "metadata": ["name": .string("note-\(written)"), "namespace": "default"]])
        notes.insert("ConfigMap/default/note-\(written)")
    }

    static func text(_ error: (any Error)?) -> String {
        guard let error else { return "done" }
        let errors = (error as? RunFailure)?.report.errors.map(\.description) ?? ["\(error)"]
        return errors.prefix(3).joined(separator: " | ").replacing("\n", with: " ")
    }
}

extension Plan {
    /// The backups that this plan restores.
    fileprivate var restoredBackups: [String] {
        steps.compactMap { step in if case .etcd(.restoreEtcd(let backup, _, _)) = step.action { backup } else { nil } }
    }
}
