import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct DeleteTests {
    @Test func deleteRemovesEverythingAndSecondDeleteFindsNothing() async throws {
        try await Bench.withCluster { bench in
            let preview = try await bench.delete(yes: false)
            #expect(preview.report == nil && !bench.world.isEmpty)
            #expect(try await !bench.state().deleting)
            _ = try await bench.delete()
            #expect(bench.world.isEmpty)
            #expect(try await bench.store.clusters().isEmpty)
            #expect(try await bench.store.readSecrets("demo") == nil)
            let error = try await expectError(.notFound) { _ = try await bench.delete() }
            #expect(error.hint == "the cluster was deleted already, or --state names another store")
        }
    }

    @Test func previewedClusterIsOnlyRemovedFromStore() async throws {
        try await Bench.with { bench in
            _ = try await bench.create(yes: false)
            let result = try await bench.delete()
            #expect(result.plan.steps.map(\.action.name) == [.markDeleting, .forgetCluster])
            #expect(try await bench.store.clusters().isEmpty)
        }
    }

    @Test func machinesMissingFromStateAreDeleted() async throws {
        try await Bench.withCluster { bench in
            let uid = try await bench.uid
            let stray = MachineRequest(
                cluster: ClusterIdentity(name: "demo", uid: uid),
                design: Fixtures.design(name: "demo-nodes-a-9", zone: "local-a", role: .worker, instanceType: "local.small"), token: "t",
                tags: [Tag.clusterUID: uid], hostKey: Secret(""), authorizedKeys: [], toolsCheck: "")
            _ = try await bench.world.createMachine(stray)
            _ = try await bench.delete()
            #expect(bench.world.isEmpty)
        }
    }

    @Test func foreignMachineIsLeftAlone() async throws {
        try await Bench.withCluster { bench in
            bench.world.machine(Bench.worker) { $0.record.tags[Tag.clusterUID] = "someone" }
            do {
                _ = try await bench.delete()
                Issue.record("it was deleted")
            } catch let failure as RunFailure {
                #expect(failure.report.errors.map(\.code) == [.refused])
                #expect(failure.report.errors[0].address == Address(.machine, Bench.worker))
            }
            #expect(bench.world.with { Set($0.machines.keys) } == [Bench.worker])
            #expect(try await bench.state().deleting, "the state is kept while resources remain")
        }
    }

    // MARK: Lost state

    private func loseState(_ bench: Bench) throws {
        try FileManager.default.removeItem(atPath: "\(bench.store.root)/demo")
    }

    @Test func clusterWithLostStateIsFoundByTags() async throws {
        try await Bench.with { bench in
            _ = try await bench.create()
            try loseState(bench)
            let result = try await bench.deleteLost()
            #expect(result.plan.steps.allSatisfy { $0.action.kind == .cloud })
            #expect(bench.world.isEmpty)
            try await expectError(.notFound) { _ = try await bench.delete() }
        }
    }

    /// Two stores each have a cluster of the same name on one cloud.
    @Test func deleteRemovesOnlyThisStoresCluster() async throws {
        try await Bench.with { bench in
            let other = bench.other(store: "theirs")
            _ = try await bench.create()
            let ours = try await bench.uid
            // The simulator identifies machines by name, so the other cluster gets only a network.
            _ = try await bench.world.ensureNetwork(
                NetworkRequest(
                    cluster: ClusterIdentity(name: "demo", uid: "ffff0000"), cidr: nil, podCIDR: Fixtures.podCIDR,
                    serviceCIDR: Fixtures.serviceCIDR, tags: [Tag.store: other.store.location, Tag.clusterUID: "ffff0000"]))
            try loseState(bench)
            let result = try await bench.deleteLost()
            #expect(result.plan.cluster.uid == ours)
            #expect(bench.world.with { Array($0.networks.keys) } == ["ffff0000"])

            let error = try await expectError(.notFound) { _ = try await bench.delete() }
            #expect(error.hint?.contains(other.store.location) == true, "the hint names the other store")
            _ = try await other.deleteLost()
            #expect(bench.world.isEmpty)
        }
    }

    @Test func ambiguousClustersAreBothKept() async throws {
        try await Bench.with { bench in
            for uid in ["aaaa0000", "bbbb0000"] {
                _ = try await bench.world.ensureNetwork(
                    NetworkRequest(
                        cluster: ClusterIdentity(name: "demo", uid: uid), cidr: nil, podCIDR: Fixtures.podCIDR,
                        serviceCIDR: Fixtures.serviceCIDR, tags: [Tag.store: bench.store.location, Tag.clusterUID: uid]))
            }
            let error = try await expectError(.refused) { _ = try await bench.delete() }
            #expect(error.cause.contains("aaaa0000, bbbb0000"))
            #expect(bench.world.with { $0.networks.count } == 2)
        }
    }

    @Test func deleteWithoutStateResumesAfterFailure() async throws {
        try await Bench.with { bench in
            _ = try await bench.create()
            try loseState(bench)
            bench.world.fail { what, _ in what.hasPrefix("deleteNetwork") ? SlipwayError(.failed, doing: "deleting", cause: "busy") : nil }
            await #expect(throws: RunFailure.self) { _ = try await bench.deleteLost() }
            bench.world.fail(nil)
            _ = try await bench.deleteLost()
            #expect(bench.world.isEmpty)
        }
    }

    /// Two users share a cloud account, and each has a store at the same path on their own laptop.
    @Test func storesAtSamePathAreDistinguishedByID() async throws {
        try await Bench.with { bench in
            _ = try await bench.create()
            let uid = try await bench.uid
            try FileManager.default.moveItem(atPath: bench.store.root, toPath: "\(bench.folder)/hers")
            let create = try await expectError(.refused) { _ = try await bench.create() }
            #expect(create.cause.contains("may be this one") && create.hint?.contains("if it belongs to another user") == true, "\(create)")
            try await expectError(.refused) { _ = try await bench.delete() }
            // The store's id identifies her cluster even after her folder has moved.
            let hers = bench.other(store: "hers")
            try FileManager.default.removeItem(atPath: "\(hers.store.root)/demo")
            let error = try await expectError(.refused) { _ = try await hers.create() }
            #expect(error.cause.contains("(\(uid)) was created from this store, which has lost its state"), "\(error)")
            _ = try await hers.deleteLost()
            #expect(bench.world.isEmpty)
        }
    }

    @Test func deletionProtectionSurvivesLostState() async throws {
        try await Bench.withCluster { bench in
            var spec = Fixtures.cluster()
            spec.spec.deletionProtection = true
            _ = try await bench.update(spec)
            let uid = try await bench.uid
            bench.world.network(uid) { $0.tags[Tag.store] = bench.store.location }
            try loseState(bench)
            func delete() async throws {
                _ = try await DeleteCluster(bench.context)("demo", lostAt: CloudPlace(.local), uid: uid, yes: true) { _ in }
            }
            let error = try await expectError(.refused) { try await delete() }
            #expect(error.cause.contains(Tag.deletionProtection) && !bench.world.isEmpty, "\(error)")
            bench.world.network(uid) { $0.tags[Tag.deletionProtection] = "false" }
            try await delete()
            #expect(bench.world.isEmpty)
        }
    }
}
