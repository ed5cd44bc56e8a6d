import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// The workers are on hosts 11 and 12. The first has a database with two volumes, which writes at every moment.
@Suite struct VolumeMoveTests {
    private static let (old, other, new) = (Harness.worker, "demo-nodes-a-2", "demo-nodes-a-3")
    private static let hosts = CreatedCluster(cluster([11, 12]), provider: .simulatedHosts)
    private static let replaced = cluster([12, 13])

    private static func cluster(_ workers: [Int]) -> Cluster {
        func host(_ number: Int) -> HostSpec {
            HostSpec(address: Fixtures.address("192.0.2.\(number)"), hostKey: "SHA256:\(number)", zone: "local-a")
        }
        var cluster = Fixtures.cluster()
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.controlPlane.hosts = [host(1)]
        cluster.spec.pools = [PoolSpec(name: "nodes", zones: ["local-a"], count: workers.count, instanceType: "local.small")]
        cluster.spec.pools[0].hosts = workers.map(host)
        cluster.spec.addons = []
        return cluster
    }

    private func withDatabase(
        _ change: @escaping @Sendable (inout Simulator.Workload) -> Void = { _ in }, _ body: (Harness) async throws -> Void
    ) async throws {
        try await Self.hosts.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                var workload = Simulator.Workload("db", kind: .statefulSet, replicas: 1)
                workload.claims = ["data", "log"]
                change(&workload)
                for claim in ["data", "log"] { network.addVolume(claim, on: Self.old) }
                network.deploy(workload, on: [Self.old])
            }
            try await body(harness)
        }
    }

    @discardableResult
    private func move(to spec: Cluster = replaced, yes: Bool = true, _ harness: Harness) async throws -> OperationResult {
        var consents = Consents()
        consents.movesVolumes = true
        return try await UpdateCluster(harness.context)("demo", spec: spec, yes: yes, consents: consents) { _ in }
    }

    private func network(_ harness: Harness) throws -> Simulator.Network {
        try #require(harness.simulator.with { $0.networks.values.first })
    }

    private func expectDatabase(on node: String, _ harness: Harness, _ comment: Comment? = nil) throws {
        let network = try network(harness)
        #expect(network.damagedVolumes == [], comment)
        #expect(network.claimedFolders.values.map(\.node) == [node, node], comment)
        #expect(Set(network.pods.filter { $0.claims != nil && !$0.isEnding }.map(\.node)).isSubset(of: [node, nil]), comment)
        #expect(network.nodes.first { $0.name == node }?.unschedulable == false, comment)
    }

    @Test func refusalNamesTheMoveFirst() async throws {
        try await withDatabase { harness in
            let error = try await expectError(.refused) { _ = try await harness.update(Self.replaced) }
            #expect(error.hint?.text.firstMatch(of: /--[a-z-]+/)?.output == "--move-volumes")
            #expect(error.hint?.contains("--delete-volumes") == true)
        }
    }

    @Test(arguments: [([12, 13], new), ([12], other)]) func runMovesWhatThePreviewShows(workers: [Int], destination: String) async throws {
        try await withDatabase { harness in
            let preview = try await move(to: Self.cluster(workers), yes: false, harness)
            let moves = try #require(preview.plan.volumeMoves)
            #expect(
                moves.map { [$0.from, $0.to] + $0.pods + $0.volumes.map(\.claim) } == [
                    [Self.old, destination, "default/db-0", "default/data", "default/log"]
                ])
            #expect(moves[0].volumes.allSatisfy { $0.bytes > 0 } && preview.objection == nil)
            #expect(preview.plan.outages?.map(\.cause) == [.singleReplica])
            #expect(preview.plan.lossWarnings?.count == 1 && preview.plan.lossWarnings?.first?.contains("MB") == true)
            try expectDatabase(on: Self.old, harness)

            try await move(to: Self.cluster(workers), harness)
            try expectDatabase(on: destination, harness)
            let network = try network(harness)
            #expect(network.pods.first { $0.claims != nil }?.isReady == true)
            #expect(network.volumeFolders?[Self.old]?.values.map(\.isOutdated) == [true, true])
            #expect(!network.objects.keys.contains { $0.contains("slipway-move") })
        }
    }

    @Test func podsThatShareAVolumeStopTogether() async throws {
        try await withDatabase({ ($0.kind, $0.replicas) = (.deployment, 2) }) { harness in
            #expect(try await move(harness).plan.outages?.map(\.cause) == [.noOtherNode])
            try expectDatabase(on: Self.new, harness)
        }
    }

    enum Obstacle: String, CaseIterable {
        case size = "has room for", otherData = "has other data", selector = "don't allow", toleration = "tolerates a cordon"
        case notAFolder = "isn't a folder", noMachine = "no other machine"
    }

    @Test(arguments: Obstacle.allCases) func obstacleRefusesBeforeAnyChange(_ obstacle: Obstacle) async throws {
        try await withDatabase({ workload in
            if obstacle == .selector { workload.placement = PodPlacement(nodeSelector: ["slipway.dev/host": "192.0.2.11"]) }
            if obstacle == .toleration { workload.placement = PodPlacement(tolerations: [.init(operator: "Exists")]) }
        }) { harness in
            harness.simulator.network(try await harness.uid) { network in
                // Each of the two fits alone.
                for claim in ["data", "log"] where obstacle == .size { network.addVolume(claim, on: Self.old, writes: 60_000) }
                if obstacle == .otherData { network.volumeFolders?["192.0.2.13"] = ["/data/log": Simulator.VolumeFolder()] }
                if obstacle == .notAFolder { network.volumeFolders?[Self.old]?["/data/log"] = nil }
            }
            let changes = harness.simulator.changes.all.count
            let error = try await expectError(.refused) {
                try await move(to: Self.cluster(obstacle == .noMachine ? [] : [12, 13]), harness)
            }
            #expect(error.cause.contains(obstacle.rawValue), "\(error)")
            #expect(harness.simulator.changes.all.count == changes)
        }
    }

    @Test func machineWithoutKubeletIsNotMovedFrom() async throws {
        try await withDatabase { harness in
            harness.simulator.machine(Self.old) { $0.services[.kubelet] = .failed }
            let error = try await expectError(.refused) { try await move(harness) }
            #expect(error.hint?.contains("repair it first: slipway validate cluster demo") == true, "\(error)")
        }
    }

    @Test(arguments: [false, true]) func machineStaysUntilTheApplicationIsReady(isExempt: Bool) async throws {
        try await withDatabase({ workload in
            workload.canStart = false
            if isExempt { workload.annotations[Application.exemptionAnnotation] = "true" }
        }) { harness in
            for _ in 1...2 {
                await #expect(throws: RunFailure.self) { try await move(harness) }
                #expect(try await harness.state().machines[Self.old] != nil)
                try expectDatabase(on: Self.new, harness)
            }
        }
    }

    @Test func lostConnectionInTheLastPassBringsThePodBack() async throws {
        try await withDatabase { harness in
            let isEvicted = Mutex(false)
            let attempts = Mutex(0)
            harness.simulator.fail { call, isAfter in
                if call.contains("evict default/db-0") { isEvicted.withLock { $0 = true } }
                guard !isAfter, call.contains("receive a volume"), isEvicted.withLock({ $0 }) else { return nil }
                attempts.withLock { $0 += 1 }
                return SlipwayError(.failed, doing: "copying", cause: "the connection broke", retry: .transient)
            }
            await #expect(throws: RunFailure.self) { try await move(harness) }
            let count = attempts.withLock { $0 }
            #expect(count == 1, "a retry would keep the pod down")
            try expectDatabase(on: Self.old, harness)
        }
    }

    @Test func validateRepeatsTheMoveButNoFlagThatLosesData() async throws {
        try await withDatabase { harness in
            var options = RollCluster.Options(consents: Consents(deletesEmptyDirData: true))
            options.consents.movesVolumes = true
            harness.events.watch { if $0.kind == .stepStarted, $0.action == .installContent { harness.interrupt.request() } }
            _ = try? await ReconcileCluster(harness.context)("demo", spec: Self.replaced, options: options, yes: true) { _ in }

            let later = Harness(folder: harness.folder, simulator: harness.simulator, store: "state", clock: harness.clock)
            let remedies = try await ValidateCluster(later.context)("demo").warnings.filter { $0.name == .unfinished }.map(\.remedy.text)
            #expect(remedies == ["finish it: slipway reconcile cluster demo --move-volumes --yes"])

            options.consents.deletesEmptyDirData = false
            _ = try await ReconcileCluster(later.context)("demo", options: options, yes: true) { _ in }
            try expectDatabase(on: Self.new, later)

            var labelled = try await later.state().desired
            labelled.spec.pools[0].labels = ["tier": "db"]
            try await later.update(labelled)
            #expect(try await later.store.notes(of: try await later.state()).movesVolumes == nil)
        }
    }

    @Test(arguments: [true, false]) func stoppedPodWaitsForTheRestOfItsMove(movesVolumes: Bool) {
        let problem = ValidationReport.Problem(Address(.cluster, "demo"), "db has no ready pod", "fix the pods")
        let condition = ValidationReport.Condition(name: .applications, summary: "", problems: [problem])
        let report = ValidationReport(cluster: "demo", isHealthy: false, conditions: [condition])
            .finishingRoll(with: "resume", movesVolumes: movesVolumes)
        let lead = movesVolumes ? "finish the rolling update first: resume; if the problem remains, " : ""
        #expect(report.conditions[0].problems[0].remedy.text == lead + "fix the pods")
    }

    enum Accident: CaseIterable { case failure, interrupt, killThenRerun, killThenRevert }

    /// The promise itself: whatever happens at any change of the move, the database runs on a copy that has all of its writes.
    @Test(arguments: Accident.allCases) func noWriteIsLost(_ accident: Accident) async throws {
        var calls: [String] = []
        try await withDatabase { harness in
            let start = harness.simulator.changes.all.count
            try await move(harness)
            calls = Array(
                harness.simulator.changes.all[start...].drop { !$0.contains("install rsync") }.prefix { !$0.contains("systemctl stop") })
        }
        // The call after the marks on both old folders commits the handover.
        let handover = try #require(calls.firstIndex { $0.contains("mark a volume") }) + 2
        let firstObject = try #require(calls.firstIndex { $0.hasPrefix("api apply PersistentVolume") })
        for stop in TestDepth.sample(Array(calls.indices), oneIn: 4) + [handover, handover + 1, firstObject + 1] {
            try await withDatabase { harness in
                let count = Mutex(-1)
                harness.simulator.fail { [interrupt = harness.interrupt] call, isAfter in
                    let number = count.withLock { count in
                        if !isAfter, count >= 0 || call.contains("install rsync") { count += 1 }
                        return count
                    }
                    if accident == .interrupt, number == stop { interrupt.request() }
                    let fails = accident == .failure ? number == stop : accident != .interrupt && number >= stop
                    return fails ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                _ = try? await move(harness)
                harness.simulator.fail(nil)
                let comment: Comment = "at \(stop), \(calls[stop])"
                if accident != .failure {
                    let left = try network(harness)
                    let marked = left.claimedFolders.values.filter { left.volumeFolders?[$0.node]?[$0.path]?.isOutdated == true }
                    #expect(marked.isEmpty, comment)
                }
                switch accident {
                // A mark that can't be changed only gets a warning.
                case .failure where calls[stop].contains("mark a volume"): #expect(try await harness.state().machines[Self.old] == nil)
                case .failure where stop <= handover: try expectDatabase(on: Self.old, harness, comment)
                case .failure, .killThenRerun:
                    try await move(harness)
                    try expectDatabase(on: Self.new, harness, comment)
                case .interrupt:
                    let node = try #require(network(harness).claimedFolders["data"]?.node, comment)
                    try expectDatabase(on: node, harness, comment)
                case .killThenRevert:
                    try await move(to: Self.cluster([11, 12]), harness)
                    let node = try #require(network(harness).claimedFolders["data"]?.node, comment)
                    try expectDatabase(on: node, harness, comment)
                    #expect(node != Self.new, comment)
                }
            }
        }
    }

    @Test func labelDoesNotStartAPodOnAnOldCopy() async throws {
        try await withDatabase { harness in
            harness.simulator.network(try await harness.uid) {
                $0.volumeFolders?[Self.other] = ["/data/log": Simulator.VolumeFolder(isOutdated: true)]
            }
            let spec = Self.cluster([12])
            _ = try await UpdateCluster(harness.context)("demo", spec: spec, yes: true, consents: Consents(deletesVolumes: true)) { _ in
            }
            harness.simulator.network(try await harness.uid) { network in
                let label: JSONValue = ["metadata": ["labels": [HostVolume.destinationLabel: "192.0.2.12"]]]
                network.objects["PersistentVolume/log"] = network.objects["PersistentVolume/log"]?.merging(label)
            }
            let plan = try await harness.update(spec).plan
            #expect(plan.isEmpty && plan.warnings.contains { $0.text.contains("only an old or partial copy") })
        }
    }
}
