import ClusterModel
import Foundation
import TestSupport
import Testing

/// Upgrades a cluster to another Kubernetes release under continuous load.
@Suite("UpgradeTests", .serialized, .harness("upgrade"), .enabled(if: Setup.mayRun, Comment(rawValue: Setup.missing ?? "")))
struct UpgradeTests {
    private static let name = "up"

    /// `HighAvailabilityTests` covers replacing workers without a failed request.
    @Test("the control plane is upgraded first, without a failed request, and then the rest")
    func controlPlaneIsUpgradedFirst() async throws {
        try await withHarness { harness in try await upgrade(harness, measuresPool: false) }
    }

    @Test("the control plane, a pool and then the rest are upgraded, and no request fails")
    func noRequestFailsDuringUpgrade() async throws {
        try await withHarness { harness in try await upgrade(harness, measuresPool: true) }
    }

    /// - Parameter measuresPool: Whether to also roll a pool under load, before the rest. The clients then need their own pool.
    private func upgrade(_ harness: Harness, measuresPool: Bool) async throws {
        let releases = try await UpgradePath(harness)
        let store = harness.store("state")
        let clients = measuresPool ? "other" : "nodes"
        let pools: [String] =
            measuresPool
            ? ["{name: nodes, zones: [local-a, local-b], count: 2}", "{name: other, zones: [local-a], count: 1}"]
            : ["{name: nodes, zones: [local-a], count: 1}"]
        let create = ["create", "cluster", Self.name, "-f", try specFile(harness, version: releases.old, pools: pools), "--yes"]
        try await harness.run(harness.binary, create, environment: store.environment).expect(0)
        _ = harness.uids
        let traffic = Traffic(store, cluster: Self.name, clients: clients)
        try await traffic.deploy()
        let original = try await store.machines(Self.name)
        let before = original.map(\.name)
        let changes = ["spec.kubernetesVersion=\(releases.new)", "spec.assets.source=\(releases.mirror)"]
        try await harness.run(harness.binary, ["set", "cluster", Self.name] + changes, environment: store.environment).expect(0)
        try await store.slipway("rolling-update", "cluster", Self.name, "--pool", "nodes", "--yes").expect(77).expectErrors(
            contain: "no worker may be ahead of the control plane")

        let measured: [String] = measuresPool ? ["control-plane", "nodes"] : ["control-plane"]
        var rolls: [ProgramResult] = []
        var gap = 0.0
        let (all, fewest) = try await traffic.during {
            let probe = try await APIProbe.during(Self.name, on: harness) {
                for pool in measured {
                    rolls.append(
                        try await store.slipway(
                            "rolling-update", "cluster", Self.name, "--pool", pool, "--yes", "-o", "json"
                        ).expect(0))
                }
            }
            gap = probe.longestGap
        }
        _ = try RollReport.expectNoFailure(all, in: RollReport.window(of: rolls), harness)
        harness.say(
            "\(releases.old) to \(releases.new): \(rolls.map { text($0.seconds) }.joined(separator: " and ")); the API was unavailable for \(text(gap)) at most"
        )
        try check(gap < RollingControlPlaneTests.longestGap, "the API was unavailable for \(gap) s")
        try check(fewest >= Traffic.replicas - 1, "only \(fewest) pods were available")
        try await expectRemovedFromServiceRules(try original.control, in: store)
        // With the budget, the pods would move one at a time.
        if !measuresPool { try await store.kubectl(Self.name, "delete", "poddisruptionbudget", "web") }
        try await store.expectHealthy(Self.name)

        let rest = try await store.slipway("upgrade", "cluster", Self.name, "--yes", "--delete-unmanaged-pods")
        try rest.expect(0).expectErrors(contain: "has the cluster as it is now, between two releases")
        try check(!rest.errors.contains("not checked"), "an API server was not checked for removed APIs: \(rest.errors)")
        let after = try await store.machines(Self.name).map(\.name)
        try check(Set(after).isDisjoint(with: before) && after.count == before.count, "the machines are \(after), and were \(before)")
        let kubelets = try await store.kubectl(Self.name, "get", "nodes", "-o", "jsonpath={.items[*].status.nodeInfo.kubeletVersion}")
        try check(Set(kubelets.split(separator: " ")) == ["v\(releases.new)"], "the kubelets are \(kubelets)")
        try await store.expectSettled(Self.name)
        if releases.mirror == harness.mirror { try await expectIncompatibleReleaseIsRefused(store, staying: releases.new) }
        let host = try await HostMachines(Self.name, of: store)
        try await store.slipway("delete", "cluster", Self.name, "--yes", "--delete-backups").expect(0)
        try await EndToEndTests.expectNothing(host, harness)
    }

    /// A worker's kube-proxy learns of the change only after it notices that the API's address has moved.
    private func expectRemovedFromServiceRules(_ old: Store.Machine, in store: Store) async throws {
        let address = try unwrap(old.address, "\(old.name) has no address")
        let rules = try await store.on(try await store.machines(Self.name).worker.name, of: Self.name, "iptables-save -t nat")
        try check(rules.contains(":6443") && !rules.contains("\(address):6443"), "the worker's Service rules are stale:\n\(rules)")
    }

    /// Checks that the new control plane machine is removed again, and that the error's advice leads back to a settled cluster.
    private func expectIncompatibleReleaseIsRefused(_ store: Store, staying version: String) async throws {
        let next = try await RelabelledMirror.make(store.harness, rejecting: .scheduler)
        let before = try await store.machines(Self.name)
        try await store.slipway("upgrade", "cluster", Self.name, "--to", next.version, "--assets", next.folder, "--yes").expect(77)
            .expectErrors(contain: "unknown flag: --authentication-kubeconfig", "kubernetesVersion=\(version)")
        try check(try await store.machines(Self.name) == before, "the machines have changed")
        try await store.slipway("set", "cluster", Self.name, "kubernetesVersion=\(version)").expect(0)
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try await store.expectSettled(Self.name)
    }

    private func specFile(_ harness: Harness, version: String, pools: [String]) throws -> String {
        let path = "\(harness.folder)/up.yaml"
        let text = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: up}
            spec:
              kubernetesVersion: \(version)
              cloud: {provider: local}
              controlPlane: {zones: [local-a, local-b, local-c], count: 1}
              pools: [\(pools.joined(separator: ", "))]
              assets: {source: "\(harness.mirror)"}

            """
        try Data(text.utf8).write(to: URL(filePath: path))
        return path
    }
}
