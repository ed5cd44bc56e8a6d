import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Moving a cluster's state to another store, which also updates its tags.
@Suite struct MoveTests {
    private func move(_ bench: Bench, to other: Bench, _ failpoints: Failpoints? = nil, world: SimulatedWorld? = nil) async throws {
        func behind(_ store: FileStateStore) -> any StateStore { failpoints.map { FailpointStore(store, failpoints: $0) } ?? store }
        var context = bench.context
        context.store = behind(bench.store)
        if let world {
            context.infrastructure = { _ in
                Infrastructure(cloud: world, hosts: world, assets: { _, _ in world.assets }, connect: { world.connect($0) })
            }
        }
        _ = try await MoveState(context, to: behind(other.store))("demo")
    }

    /// Returns the stores named in the tags of the network and of all machines.
    private func stores(_ world: SimulatedWorld) -> Set<String?> {
        world.with { contents in
            Set(contents.networks.values.map { $0.tags[Tag.store] } + contents.machines.values.map { $0.record.tags[Tag.store] })
        }
    }

    private func loseState(_ bench: Bench) throws { try FileManager.default.removeItem(atPath: "\(bench.store.root)/demo") }

    @Test func moveUpdatesStoreTags() async throws {
        try await Bench.with { bench in
            let other = bench.other(store: "elsewhere")
            try await bench.create()
            #expect(stores(bench.world) == [bench.store.location])
            try await move(bench, to: other)
            #expect(stores(bench.world) == [other.store.location])
            let plan = try await other.update().plan
            #expect(plan.isEmpty, "the move needs no update: \(plan.steps.map(\.id))")

            // With the state lost, only the new store can delete the cluster. The old store's error names the new one.
            try loseState(other)
            let error = try await expectError(.notFound) { _ = try await bench.delete() }
            #expect(error.hint?.contains(other.store.location) == true, "\(error)")
            try await other.deleteLost()
            #expect(bench.world.isEmpty)
        }
    }

    @Test func backupsMoveWithState() async throws {
        try await Bench.withCluster { bench in
            let made = try await BackupCluster(bench.context)("demo")
            // An incomplete backup is not moved.
            try await bench.store.backups.write("demo/20260101T000000Z-1/0000.part", [1])
            let other = bench.other(store: "elsewhere")
            try await move(bench, to: other)
            #expect(try await bench.store.backups.list("demo") == ["demo/20260101T000000Z-1/0000.part"])
            bench.world.with { $0.machines[Bench.controlPlaneNode] = nil }
            _ = try await RestoreCluster(other.context)("demo", backup: made.id, yes: true) { _ in }
            #expect(try await other.validate() == [:])
        }
    }

    /// The move stopped before the state was copied, for example because the new store was full.
    @Test func undoneMoveLeavesNoCopies() async throws {
        try await Bench.withCluster { bench in
            _ = try await BackupCluster(bench.context)("demo")
            let files = try await bench.store.backups.list("demo")
            let other = bench.other(store: "elsewhere")
            try await other.store.backups.write("demo/20260101T000000Z-1/backup.json", [1])
            let session = try await bench.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            try await session.record(.moving(to: other.store.location))
            await session.release()
            try await bench.store.backups.copy(files, of: "demo", to: "demo", in: other.store.backups)
            try await MoveState.takeBack("demo", bench.context) { _ in other.store }
            #expect(try await other.store.backups.list("demo") == ["demo/20260101T000000Z-1/backup.json"], "it was there before")
            #expect(try await bench.store.backups.list("demo") == files)
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    /// The state moves and immediately moves back, while the cloud still returns stale tags.
    @Test func staleCloudReadsDoNotSkipTagUpdates() async throws {
        try await Bench.with { bench in
            let other = bench.other(store: "elsewhere")
            try await bench.create()
            let lagging = SimulatedWorld(copying: bench.world, run: bench.clock.context, conditions: Conditions(lag: 600))
            try await move(bench, to: other, world: lagging)
            #expect(stores(lagging) == [other.store.location])
            try await move(other, to: bench, world: lagging)
            #expect(stores(lagging) == [bench.store.location])
        }
    }

    /// The move is killed before and after every record in either store, and around the tag change.
    @Test func killedMoveResumesFromEveryFailpoint() async throws {
        let created = try await Bench.with { bench in
            try await bench.create()
            return (world: SimulatedWorld(copying: bench.world), files: try FolderCopy(of: bench.folder))
        }
        var tried = 0
        while true {
            let last = tried + 1
            let isOver = try await Bench.with(world: SimulatedWorld(copying: created.world)) { bench in
                try created.files.write(to: bench.folder)
                let other = bench.other(store: "elsewhere")
                // The tags still name the folder that was copied.
                bench.world.with { contents in
                    for uid in contents.networks.keys { contents.networks[uid]?.tags[Tag.store] = bench.store.location }
                    for name in contents.machines.keys { contents.machines[name]?.record.tags[Tag.store] = bench.store.location }
                }
                let secrets = try await bench.store.readSecrets("demo")
                let failpoints = Failpoints(last: last)
                let dying = SimulatedWorld(copying: bench.world, failpoints: failpoints)
                do {
                    try await move(bench, to: other, failpoints, world: dying)
                } catch is Killed {}
                guard failpoints.isDead else { return true }
                let world = SimulatedWorld(copying: dying)
                let place = "killed at \(last), \(failpoints.names.last ?? "")"
                // A store that is named in a tag must have the state at all times.
                for named in [bench.store, other.store] where stores(world).contains(named.location) {
                    #expect(try await named.readState("demo") != nil, "\(place)")
                }
                do {
                    try await move(bench, to: other, world: world)
                } catch let error as SlipwayError where error.code == .notFound {
                    // The move had already finished.
                }
                #expect(stores(world) == [other.store.location], "\(place)")
                #expect(try await bench.store.readState("demo") == nil, "\(place)")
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
        try await Bench.with { bench in
            let other = bench.other(store: "elsewhere")
            try await bench.create()
            bench.world.fail { what, _ in
                what.hasPrefix("tagNetwork") ? SlipwayError(.unreachable, doing: "tagging", cause: "no answer", retry: .transient) : nil
            }
            let error = try await expectError(.unreachable) { try await move(bench, to: other) }
            #expect(error.hint?.contains("run the same command again where the cloud can be reached") == true, "\(error)")
            #expect(try await bench.state().movingTo == other.store.location)
            #expect(try await other.store.readSecrets("demo") != nil)
            bench.world.fail(nil)
            try await move(bench, to: other)
            #expect(stores(bench.world) == [other.store.location])
        }
    }

    /// Covers local machines on another host, and a cluster that was only previewed.
    @Test func moveSucceedsWhenClusterIsNotFoundInCloud() async throws {
        try await Bench.with { bench in
            let other = bench.other(store: "elsewhere")
            try await bench.create()
            try await move(bench, to: other, world: SimulatedWorld(isIsolated: true))
            #expect(bench.events.all.contains { $0.message.contains("cluster demo was not found in the cloud from here") })
            #expect(try await other.state().movingTo == nil)
        }
        try await Bench.with { bench in
            try await bench.create(yes: false)
            var context = bench.context
            context.infrastructure = { _ in throw UnexpectedCall("outside") }
            _ = try await MoveState(context, to: bench.other(store: "elsewhere").store)("demo")
            #expect(try await bench.store.readState("demo") == nil)
        }
    }
}
