import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Moving a cluster's state to another store, which also updates its tags.
@Suite struct MoveTests {
    private func move(_ harness: Harness, to other: Harness, _ failpoints: Failpoints? = nil, simulator: Simulator? = nil) async throws {
        func behind(_ store: FileStateStore) -> any StateStore { failpoints.map { FailpointStore(store, failpoints: $0) } ?? store }
        var context = harness.context
        context.store = behind(harness.store)
        if let simulator {
            context.infrastructure = { _ in
                Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            }
        }
        _ = try await MoveState(context, to: behind(other.store))("demo")
    }

    /// Returns the stores named in the tags of the network and of all machines.
    private func stores(_ simulator: Simulator) -> Set<String?> {
        simulator.with { contents in
            Set(contents.networks.values.map { $0.tags[Tag.store] } + contents.machines.values.map { $0.record.tags[Tag.store] })
        }
    }

    private func loseState(_ harness: Harness) throws { try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo") }

    @Test func moveUpdatesStoreTags() async throws {
        try await Harness.with { harness in
            let other = harness.other(store: "elsewhere")
            try await harness.create()
            #expect(stores(harness.simulator) == [harness.store.location])
            try await move(harness, to: other)
            #expect(stores(harness.simulator) == [other.store.location])
            let plan = try await other.update().plan
            #expect(plan.isEmpty, "the move needs no update: \(plan.steps.map(\.id))")

            // With the state lost, only the new store can delete the cluster. The old store's error names the new one.
            try loseState(other)
            let error = try await expectError(.notFound) { _ = try await harness.delete() }
            #expect(error.hint?.contains(other.store.location) == true, "\(error)")
            try await other.deleteLost()
            #expect(harness.simulator.isEmpty)
        }
    }

    @Test func backupsMoveWithState() async throws {
        try await Harness.withCluster { harness in
            let made = try await BackupCluster(harness.context)("demo")
            // An incomplete backup is not moved.
            try await harness.store.backups.write("demo/20260101T000000Z-1/0000.part", [1])
            let other = harness.other(store: "elsewhere")
            try await move(harness, to: other)
            #expect(try await harness.store.backups.list("demo") == ["demo/20260101T000000Z-1/0000.part"])
            harness.simulator.with { $0.machines[Harness.controlPlaneNode] = nil }
            _ = try await RestoreCluster(other.context)("demo", backup: made.id, yes: true) { _ in }
            #expect(try await other.validate() == [:])
        }
    }

    /// The move stopped before the state was copied, for example because the new store was full.
    @Test func undoneMoveLeavesNoCopies() async throws {
        try await Harness.withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            let files = try await harness.store.backups.list("demo")
            let other = harness.other(store: "elsewhere")
            try await other.store.backups.write("demo/20260101T000000Z-1/backup.json", [1])
            let session = try await harness.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            try await session.record(.moving(to: other.store.location))
            await session.release()
            try await harness.store.backups.copy(files, of: "demo", to: "demo", in: other.store.backups)
            try await MoveState.undoMove("demo", harness.context) { _ in other.store }
            #expect(try await other.store.backups.list("demo") == ["demo/20260101T000000Z-1/backup.json"], "it was there before")
            #expect(try await harness.store.backups.list("demo") == files)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test(arguments: [true, false]) func refusedMoveCreatesNothingAtDestination(isOlderCopy: Bool) async throws {
        try await Harness.withCluster { harness in
            if isOlderCopy {
                harness.simulator.with { contents in
                    for uid in contents.networks.keys { contents.networks[uid]?.tags[Tag.appliedSerial] = "1000000" }
                }
            } else {
                try await harness.context.locked("demo", "test") { try await $0.record(.moving(to: "file:///third")) }
            }
            let other = harness.other(store: "elsewhere")
            let error = try await expectError(.refused) { try await move(harness, to: other) }
            #expect(error.cause.contains(isOlderCopy ? "older copy" : "did not finish"), "\(error)")
            #expect(!FileManager.default.fileExists(atPath: other.store.root))
        }
    }

    /// The state moves and immediately moves back, while the cloud still returns stale tags.
    @Test func staleCloudReadsDoNotSkipTagUpdates() async throws {
        try await Harness.with { harness in
            let other = harness.other(store: "elsewhere")
            try await harness.create()
            let lagging = Simulator(copying: harness.simulator, run: harness.clock.context, conditions: Conditions(lag: 600))
            try await move(harness, to: other, simulator: lagging)
            #expect(stores(lagging) == [other.store.location])
            try await move(other, to: harness, simulator: lagging)
            #expect(stores(lagging) == [harness.store.location])
        }
    }

    /// The move is killed before and after every record in either store, and around the tag change.
    @Test func killedMoveResumesFromEveryFailpoint() async throws {
        let created = try await Harness.with { harness in
            try await harness.create()
            return (simulator: Simulator(copying: harness.simulator), files: try FolderCopy(of: harness.folder))
        }
        var tried = 0
        while true {
            let last = tried + 1
            let isOver = try await Harness.with(simulator: Simulator(copying: created.simulator)) { harness in
                try created.files.write(to: harness.folder)
                let other = harness.other(store: "elsewhere")
                // The tags still name the folder that was copied.
                harness.simulator.with { contents in
                    for uid in contents.networks.keys { contents.networks[uid]?.tags[Tag.store] = harness.store.location }
                    for name in contents.machines.keys { contents.machines[name]?.record.tags[Tag.store] = harness.store.location }
                }
                let secrets = try await harness.store.readSecrets("demo")
                let failpoints = Failpoints(last: last)
                let dying = Simulator(copying: harness.simulator, failpoints: failpoints)
                do {
                    try await move(harness, to: other, failpoints, simulator: dying)
                } catch is Killed {}
                guard failpoints.isDead else { return true }
                let simulator = Simulator(copying: dying)
                let place = "killed at \(last), \(failpoints.names.last ?? "")"
                // A store that is named in a tag must have the state at all times.
                for named in [harness.store, other.store] where stores(simulator).contains(named.location) {
                    #expect(try await named.readState("demo") != nil, "\(place)")
                }
                do {
                    try await move(harness, to: other, simulator: simulator)
                } catch let error as SlipwayError where error.code == .notFound {
                    // The move had already finished.
                }
                #expect(stores(simulator) == [other.store.location], "\(place)")
                #expect(try await harness.store.readState("demo") == nil, "\(place)")
                #expect(try await other.store.readState("demo")?.movingTo == nil, "\(place)")
                #expect(try await other.store.readSecrets("demo") == secrets, "\(place)")
                return false
            }
            if isOver { break }
            tried = last
        }
        #expect(tried > 8, "\(tried) points")
        print("move: killed at \(tried) points, each finished by the same command")
    }

    @Test func unreachableCloudLeavesStateInBothStores() async throws {
        try await Harness.with { harness in
            let other = harness.other(store: "elsewhere")
            try await harness.create()
            harness.simulator.fail { what, _ in
                what.hasPrefix("tagNetwork") ? SlipwayError(.unreachable, doing: "tagging", cause: "no answer", retry: .transient) : nil
            }
            let error = try await expectError(.unreachable) { try await move(harness, to: other) }
            #expect(error.hint?.contains("run the same command again where the cloud can be reached") == true, "\(error)")
            #expect(try await harness.state().movingTo == other.store.location)
            #expect(try await other.store.readSecrets("demo") != nil)
            harness.simulator.fail(nil)
            try await move(harness, to: other)
            #expect(stores(harness.simulator) == [other.store.location])
        }
    }

    /// Covers local machines on another host, and a cluster that was only previewed.
    @Test func moveSucceedsWhenClusterIsNotFoundInCloud() async throws {
        try await Harness.with { harness in
            let other = harness.other(store: "elsewhere")
            try await harness.create()
            try await move(harness, to: other, simulator: Simulator(isIsolated: true))
            #expect(harness.events.all.contains { $0.message.contains("cluster demo was not found in the cloud from here") })
            #expect(try await other.state().movingTo == nil)
        }
        try await Harness.with { harness in
            try await harness.create(yes: false)
            var context = harness.context
            context.infrastructure = { _ in throw UnexpectedCall("outside") }
            _ = try await MoveState(context, to: harness.other(store: "elsewhere").store)("demo")
            #expect(try await harness.store.readState("demo") == nil)
        }
    }
}
