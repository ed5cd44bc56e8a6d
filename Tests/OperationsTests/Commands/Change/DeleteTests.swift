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
        try await Harness.withCluster { harness in
            let preview = try await harness.delete(yes: false)
            #expect(preview.report == nil && !harness.simulator.isEmpty)
            #expect(try await !harness.state().deleting)
            _ = try await harness.delete()
            #expect(harness.simulator.isEmpty)
            #expect(try await harness.store.clusters().isEmpty)
            #expect(try await harness.store.readSecrets("demo") == nil)
            let error = try await expectError(.notFound) { _ = try await harness.delete() }
            #expect(error.hint == "the cluster was deleted already, or --state names another store")
        }
    }

    @Test func previewedClusterIsOnlyRemovedFromStore() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            let result = try await harness.delete()
            #expect(result.plan.steps.map(\.action.name) == [.markDeleting, .forgetCluster])
            #expect(try await harness.store.clusters().isEmpty)
        }
    }

    @Test func machinesMissingFromStateAreDeleted() async throws {
        try await Harness.withCluster { harness in
            let uid = try await harness.uid
            let stray = MachineRequest(
                cluster: ClusterIdentity(name: "demo", uid: uid),
                definition: Fixtures.definition(name: "demo-nodes-a-9", zone: "local-a", role: .worker, instanceType: "local.small"),
                token: "t",
                tags: [Tag.clusterUID: uid], hostKey: Secret(""), authorizedKeys: [], toolsCheck: "")
            _ = try await harness.simulator.createMachine(stray)
            _ = try await harness.delete()
            #expect(harness.simulator.isEmpty)
        }
    }

    @Test func foreignMachineIsLeftAlone() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.record.tags[Tag.clusterUID] = "someone" }
            do {
                _ = try await harness.delete()
                Issue.record("it was deleted")
            } catch let failure as RunFailure {
                #expect(failure.report.errors.map(\.code) == [.refused])
                #expect(failure.report.errors[0].address == Address(.machine, Harness.worker))
            }
            #expect(harness.simulator.with { Set($0.machines.keys) } == [Harness.worker])
            #expect(try await harness.state().deleting, "the state is kept while resources remain")
        }
    }

    // MARK: Lost state

    private func loseState(_ harness: Harness) throws {
        try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo")
    }

    @Test func clusterWithLostStateIsFoundByTags() async throws {
        try await Harness.with { harness in
            _ = try await harness.create()
            try loseState(harness)
            let result = try await harness.deleteLost()
            #expect(result.plan.steps.allSatisfy { $0.action.kind == .cloud })
            #expect(harness.simulator.isEmpty)
            try await expectError(.notFound) { _ = try await harness.delete() }
        }
    }

    /// Two stores each have a cluster of the same name on one cloud.
    @Test func deleteRemovesOnlyThisStoresCluster() async throws {
        try await Harness.with { harness in
            let other = harness.other(store: "theirs")
            _ = try await harness.create()
            let ours = try await harness.uid
            // The simulator identifies machines by name, so the other cluster gets only a network.
            _ = try await harness.simulator.ensureNetwork(
                NetworkRequest(
                    cluster: ClusterIdentity(name: "demo", uid: "ffff0000"), cidr: nil, podCIDR: Fixtures.podCIDR,
                    serviceCIDR: Fixtures.serviceCIDR, tags: [Tag.store: other.store.location, Tag.clusterUID: "ffff0000"]))
            try loseState(harness)
            let result = try await harness.deleteLost()
            #expect(result.plan.cluster.uid == ours)
            #expect(harness.simulator.with { Array($0.networks.keys) } == ["ffff0000"])

            let error = try await expectError(.notFound) { _ = try await harness.delete() }
            #expect(error.hint?.contains(other.store.location) == true, "the hint names the other store")
            _ = try await other.deleteLost()
            #expect(harness.simulator.isEmpty)
        }
    }

    @Test func ambiguousClustersAreBothKept() async throws {
        try await Harness.with { harness in
            for uid in ["aaaa0000", "bbbb0000"] {
                _ = try await harness.simulator.ensureNetwork(
                    NetworkRequest(
                        cluster: ClusterIdentity(name: "demo", uid: uid), cidr: nil, podCIDR: Fixtures.podCIDR,
                        serviceCIDR: Fixtures.serviceCIDR, tags: [Tag.store: harness.store.location, Tag.clusterUID: uid]))
            }
            let error = try await expectError(.refused) { _ = try await harness.delete() }
            #expect(error.cause.contains("aaaa0000, bbbb0000"))
            #expect(harness.simulator.with { $0.networks.count } == 2)
        }
    }

    @Test func deleteWithoutStateResumesAfterFailure() async throws {
        try await Harness.with { harness in
            _ = try await harness.create()
            try loseState(harness)
            harness.simulator.fail { what, _ in
                what.hasPrefix("deleteNetwork") ? SlipwayError(.failed, doing: "deleting", cause: "busy") : nil
            }
            await #expect(throws: RunFailure.self) { _ = try await harness.deleteLost() }
            harness.simulator.fail(nil)
            _ = try await harness.deleteLost()
            #expect(harness.simulator.isEmpty)
        }
    }

    /// Two users share a cloud account, and each has a store at the same path on their own laptop.
    @Test func storesAtSamePathAreDistinguishedByID() async throws {
        try await Harness.with { harness in
            _ = try await harness.create()
            let uid = try await harness.uid
            try FileManager.default.moveItem(atPath: harness.store.root, toPath: "\(harness.folder)/hers")
            let create = try await expectError(.refused) { _ = try await harness.create() }
            #expect(create.cause.contains("may be this one") && create.hint?.contains("if it belongs to another user") == true, "\(create)")
            try await expectError(.refused) { _ = try await harness.delete() }
            // The store's id identifies her cluster even after her folder has moved.
            let hers = harness.other(store: "hers")
            try FileManager.default.removeItem(atPath: "\(hers.store.root)/demo")
            let error = try await expectError(.refused) { _ = try await hers.create() }
            #expect(error.cause.contains("(\(uid)) was created from this store, which has lost its state"), "\(error)")
            _ = try await hers.deleteLost()
            #expect(harness.simulator.isEmpty)
        }
    }

    @Test func deletionProtectionSurvivesLostState() async throws {
        try await Harness.withCluster { harness in
            var spec = Fixtures.cluster()
            spec.spec.deletionProtection = true
            _ = try await harness.update(spec)
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.tags[Tag.store] = harness.store.location }
            try loseState(harness)
            func delete() async throws {
                _ = try await DeleteCluster(harness.context)("demo", lostAt: CloudLocation(.local), uid: uid, yes: true) { _ in }
            }
            let error = try await expectError(.refused) { try await delete() }
            #expect(error.cause.contains(Tag.deletionProtection) && !harness.simulator.isEmpty, "\(error)")
            harness.simulator.network(uid) { $0.tags[Tag.deletionProtection] = "false" }
            try await delete()
            #expect(harness.simulator.isEmpty)
        }
    }
}
