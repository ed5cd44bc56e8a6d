import Foundation
import Glibc
import TestTiers
import Testing

/// Moves a real PostgreSQL between machines while it takes writes. Part of `make test-long`.
@Suite("VolumeMoveTests", .tier(.long), .serialized, .harness("move"), .needsMachines)
struct VolumeMoveTests {
    @Test("a database keeps every row through a full disk, an interrupt, a kill at each step, and a move back")
    func databaseMovesBetweenHosts() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1, .cp2, .cp3, .w2]) { try await MoveStory($0).run() }
        }
    }

    @Test("a resize of local machines takes the database along")
    func databaseMovesBetweenLocalMachines() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            try await store.slipway("create", "cluster", "move", "--node-count", "1", "--assets", harness.mirror, "--yes").expect(0)
            try await store.slipway("create", "pool", "move", "clients", "--count", "1", "--yes").expect(0)
            try await store.slipway("load", "image", "move", try await DatabaseUnderLoad.packImage(harness), "--yes").expect(0)
            let database = DatabaseUnderLoad { arguments, input in
                try await harness.run("kubectl", ["--context", "move"] + arguments, input: Array(input.utf8)).expect(0).output
            }
            let old = "move-nodes-a-1"
            try await database.createVolumes(on: old)
            try await database.deploy()
            try await store.slipway("set", "cluster", "move", "pools.nodes.instanceType=local.medium").expect(0)
            try await store.slipway("rolling-update", "cluster", "move", "--yes", "--move-volumes").expect(0)
            try check(try await database.node() != old, "the database is still on \(old)")
            harness.say("\(try await database.expectAllRows()) rows were acknowledged, and all were found")
            try await store.slipway("validate", "cluster", "move", "--wait", "2m").expect(0)
        }
    }
}
