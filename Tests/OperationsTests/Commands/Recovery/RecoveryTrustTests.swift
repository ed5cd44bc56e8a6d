import Bootstrap
import ClusterModel
import Foundation
import PKI
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// What a recovery accepts from machines, and what it shows the operator.
@Suite struct RecoveryTrustTests {
    private static let script = "touch /etc/marker"

    private static var spec: Cluster {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.cloud.provider = .simulatedHosts
        return cluster
    }

    private static let hosts = CreatedCluster(spec, provider: .simulatedHosts)

    private func recover(_ harness: Harness, spec: Cluster? = nil) async throws {
        try await RecoverCluster(harness.context, RecoveryRequest())("demo", spec: spec)
    }

    private func loseState(_ harness: Harness) throws {
        try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/state.json")
    }

    @Test func bundleWithoutTheClustersSecretsIsRejected() async throws {
        try await Self.hosts.copy(updatesStoreTag: true) { harness in
            let state = try await harness.state()
            var forged = state.desired
            forged.spec.pools[0].setupScript = Self.script
            let secrets = try ClusterSecrets.generate(clusterName: "demo", now: harness.clock.now)
            let bundle = RecoveryBundle(
                cluster: state.identity, lineage: state.lineage, serial: 9999, desired: forged, secrets: secrets.encoded())
            harness.simulator.machine(Harness.controlPlaneNode) { $0.recoveryBundle.value = bundle.bytes }
            try loseState(harness)
            let error = try await expectError(.refused) { try await recover(harness) }
            #expect(error.cause.contains("other secrets than the store"))
            try await recover(harness, spec: state.desired)
            #expect(try await harness.state().desired == state.desired)
        }
    }

    @Test(arguments: [true, false]) func recoveredScriptIsShownFirst(isStateLost: Bool) async throws {
        try await Self.hosts.copy(updatesStoreTag: true) { harness in
            let copy = try FolderCopy(of: harness.store.root)
            let before = try await harness.state().desired
            var changed = before
            changed.spec.deletionProtection = true
            changed.spec.pools[0].setupScript = Self.script
            _ = try await harness.update(changed)
            if isStateLost { try loseState(harness) } else { try harness.restoreStore(copy) }
            try await recover(harness, spec: isStateLost ? before : nil)
            let messages: [String] = harness.events.all.map(\.message)
            let heading = "the recovered spec differs from the \(isStateLost ? "given" : "stored") one:"
            let shown: [String] = messages.drop { $0 != heading }.dropFirst().filter { $0.hasPrefix("  spec.") }
            try #require(shown.count == 2, "\(messages.suffix(5))")
            #expect(shown[0].hasSuffix("setupScript: \(Self.script)") && shown[1].contains("deletionProtection"))
        }
    }

    @Test func workerCannotRaiseTheSpecsRelease() async throws {
        try await Self.hosts.copy(updatesStoreTag: true) { harness in
            let before = try await harness.state().desired
            let uid = try await harness.uid
            harness.simulator.machine(Harness.worker) { $0.hangs = true }
            harness.simulator.network(uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == Harness.worker {
                    network.nodes[index].kubeletVersion = "v1.99.0"
                }
            }
            try loseState(harness)
            try await recover(harness)
            #expect(try await harness.state().desired == before)
        }
    }

    @Test func scriptsAreShownForNewPoolsAndWithoutASpecToCompare() {
        var recovered = Self.spec
        var pool = PoolSpec(name: "extra", zones: ["local-a"], count: 1, instanceType: "local.small")
        pool.setupScript = Self.script
        recovered.spec.pools.append(pool)
        for stored in [nil, Self.spec] {
            let lines = RecoveredSpec.review(recovered, stored: stored, given: nil)
            #expect(lines.dropFirst().first == "  spec.pools[extra].setupScript: \(Self.script)")
        }
        #expect(RecoveredSpec.review(Self.spec, stored: nil, given: nil).isEmpty)
    }
}
