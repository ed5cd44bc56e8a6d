import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Machines that run elsewhere are not gone.
@Suite struct WhereaboutsTests {
    /// The cluster, made in `account`, and then the same store with another cloud, which has nothing of it.
    private func withTwoAccounts(_ account: String?, _ body: (_ there: Bench, _ here: Bench) async throws -> Void) async throws {
        try await Bench.with(world: SimulatedWorld(isIsolated: true, account: account)) { there in
            _ = try await there.create()
            let here = Bench(folder: there.folder, world: SimulatedWorld(isIsolated: true, account: "account two"), store: "state")
            try await body(there, here)
        }
    }

    @Test(arguments: ["account one", nil]) func aDeleteFromElsewhereForgetsNothing(_ account: String?) async throws {
        try await withTwoAccounts(account) { there, here in
            let before = try await there.state()
            #expect(before.account == account)
            for yes in [false, true] {
                let error = try await expectError(.refused) { _ = try await here.delete(yes: yes) }
                #expect(error.cause.contains("account two") && error.cause.contains(account ?? "does not name"), "\(error)")
                #expect(error.hint?.contains("--forget-machines") == true)
            }
            #expect(try await there.state() == before)
            #expect(try await there.store.readSecrets("demo") != nil)
            #expect(try await there.validate() == [:])
            _ = try await there.delete()
            #expect(there.world.isEmpty)
        }
    }

    @Test func nothingElseIsDoneFromElsewhereEither() async throws {
        try await withTwoAccounts("account one") { there, here in
            let error = try await expectError(.refused) { _ = try await here.update() }
            #expect(error.cause.contains("account one") && error.cause.contains("account two"), "\(error)")
            try await expectError(.refused) { _ = try await StartCluster(here.context)("demo", yes: true) { _ in } }
            #expect(here.world.isEmpty)
            #expect(try await there.update().plan.isEmpty)
        }
    }

    @Test func whoeverSaysSoForgetsThem() async throws {
        try await withTwoAccounts("account one") { there, here in
            _ = try await DeleteCluster(here.context)("demo", lostAt: CloudPlace(.local), forgetsMachines: true, yes: true) { _ in }
            #expect(try await there.store.clusters().isEmpty)
            #expect(!there.world.isEmpty)
        }
    }

    @Test func machinesThatAreGoneWhereTheyWereMadeAreForgotten() async throws {
        try await Bench.withCluster { bench in
            bench.world.with { $0 = SimulatedWorld.Contents() }
            _ = try await bench.delete()
            #expect(try await bench.store.clusters().isEmpty)
        }
    }

    /// The cloud has nothing left, and the state still knows of it.
    @Test(arguments: ["account one", nil]) func aDeleteThatWasInterruptedAfterItsLastMachineEnds(_ account: String?) async throws {
        try await withTwoAccounts(account) { there, _ in
            there.world.fail { what, isAfter in
                isAfter && what.hasPrefix("delete") ? SlipwayError(.failed, doing: "deleting", cause: "the answer was lost") : nil
            }
            await #expect(throws: RunFailure.self) { _ = try await there.delete() }
            there.world.with { $0 = SimulatedWorld.Contents() }
            there.world.fail(nil)
            let state = try await there.state()
            #expect(state.deleting && state.network != nil)
            _ = try await there.delete()
            #expect(try await there.store.clusters().isEmpty)
        }
    }
}
