import ClusterModel
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Upgrades a cluster to another Kubernetes release under continuous load.
@Suite("UpgradeTests", .serialized, .harness("upgrade"), .needsMachines)
struct UpgradeTests {
    private static let name = "up"

    /// Follows the CI guide. `HighAvailabilityTests` covers replacing workers without a failed request.
    @Test("a saved plan upgrades the control plane first, without a failed request, and the rest after a kill")
    func controlPlaneIsUpgradedFirst() async throws {
        try await withHarness { harness in
            let pools = ["{name: nodes, zones: [local-a], count: 1}"]
            try await upgrade(harness, pools: pools, clients: "nodes") { store, traffic, releases in
                let spec = try specFile(harness, version: releases.new, source: releases.mirror, pools: pools)
                try await upgradeWithSavedPlan(store, to: spec, traffic: traffic, releases: releases)
            }
        }
    }

    @Test("the control plane, a pool and then the rest are upgraded, and no request fails", .tier(.long))
    func noRequestFailsDuringUpgrade() async throws {
        try await withHarness { harness in
            // The clients need a pool of their own, which is rolled last.
            let pools = ["{name: nodes, zones: [local-a, local-b], count: 2}", "{name: other, zones: [local-a], count: 1}"]
            try await upgrade(harness, pools: pools, clients: "other") { store, traffic, releases in
                try await upgradePoolByPool(store, traffic: traffic, releases: releases)
            }
        }
    }

    /// Creates a cluster with the old release, lets `work` upgrade it, and checks the result.
    private func upgrade(
        _ harness: Harness, pools: [String], clients: String, _ work: (Store, Traffic, UpgradePath) async throws -> Void
    ) async throws {
        let releases = try await UpgradePath(harness)
        let store = harness.store("state")
        let spec = try specFile(harness, version: releases.old, source: harness.mirror, pools: pools)
        let create = ["create", "cluster", Self.name, "-f", spec, "--yes"]
        try await harness.run(harness.binary, create, environment: store.environment).expect(0)
        _ = harness.uids
        let traffic = Traffic(store, cluster: Self.name, clients: clients)
        try await traffic.deploy()
        let before = try await store.machines(Self.name).map(\.name)
        try await work(store, traffic, releases)
        let after = try await store.machines(Self.name).map(\.name)
        try check(Set(after).isDisjoint(with: before) && after.count == before.count, "the machines are \(after), and were \(before)")
        let kubelets = try await store.kubectl(Self.name, "get", "nodes", "-o", "jsonpath={.items[*].status.nodeInfo.kubeletVersion}")
        try check(Set(kubelets.split(separator: " ")) == ["v\(releases.new)"], "the kubelets are \(kubelets)")
        try await store.expectSettled(Self.name)
        // `OperationsTests.ComponentVersionTests` covers the refusal in regular runs.
        if TestDepth.isLong, releases.mirror == harness.mirror {
            try await expectIncompatibleReleaseIsRefused(store, staying: releases.new)
        }
        let host = try await HostMachines(Self.name, of: store)
        try await store.slipway("delete", "cluster", Self.name, "--yes", "--delete-backups").expect(0)
        try await EndToEndTests.expectNothing(host, harness)
    }

    private func upgradeWithSavedPlan(_ store: Store, to spec: String, traffic: Traffic, releases: UpgradePath) async throws {
        let harness = store.harness
        let original = try await store.machines(Self.name)
        try await store.slipway("rolling-update", "cluster", "-f", spec, "--pool", "nodes", "--yes").expect(77).expectErrors(
            contain: "no worker may be ahead of the control plane")
        let file = "\(harness.folder)/up.plan"
        let planned = try await store.slipway(
            "plan", "cluster", "-f", spec, "--reconcile", "--delete-unmanaged-pods", "--out", file, "--detailed-exit-code")
        show(planned.output + planned.errors, harness)
        try planned.expect(2)

        // The new worker is created once the control plane and the add-ons are done, and long before the clients' worker is drained.
        let moment = Moment("after it created the new worker") { event in
            event.kind == .stepDone && event.action == .createMachine && event.address?.name.contains("-nodes-") == true
        }
        let runs = try await expectNoDowntime(traffic, releases: releases, harness) {
            let killed = try await store.slipway("apply", file, "--yes", "-o", "json") { program in
                try await program.reach(moment)
                program.send(SIGKILL)
            }
            show(Self.progress(of: killed) + "\nSIGKILL \(moment.title)", harness)
            try check(killed.wasKilled, "apply ended with \(killed.status) before it was killed:\(killed.outputTail)")
            harness.countKill(of: "apply")
            return [killed]
        }
        for run in runs {
            try run.expectErrors(contain: "has everything as it was")
            try check(!run.errors.contains("not checked"), "an API server was not checked for removed APIs: \(run.errors)")
        }
        try await expectRemovedFromServiceRules(try original.control, on: try original.worker, in: store)
        // The new worker is half built and the old one is marked to leave, so the cluster as a whole isn't healthy.
        let report = try await store.validate(Self.name)
        try check(!report.problems.contains { $0.address.contains("control-plane") }, "the control plane isn't healthy:\(report.text)")
        try await store.kubectl(Self.name, "wait", "--for=condition=Ready", "node/\(try original.worker.name)", "--timeout=30s")
        // With the budget, the pods would move one at a time.
        try await store.kubectl(Self.name, "delete", "poddisruptionbudget", "web")

        let resumed = try await store.slipway("apply", file, "--yes")
        show(resumed.errors, harness)
        try resumed.expect(0)
        let again = try await store.slipway("apply", file, "--yes")
        show(again.errors, harness)
        try again.expect(0).expectErrors(contain: "this plan has already been applied")
    }

    private func upgradePoolByPool(_ store: Store, traffic: Traffic, releases: UpgradePath) async throws {
        let harness = store.harness
        let original = try await store.machines(Self.name)
        let changes = ["spec.kubernetesVersion=\(releases.new)", "spec.assets.source=\(releases.mirror)"]
        try await harness.run(harness.binary, ["set", "cluster", Self.name] + changes, environment: store.environment).expect(0)
        try await store.slipway("rolling-update", "cluster", Self.name, "--pool", "nodes", "--yes").expect(77).expectErrors(
            contain: "no worker may be ahead of the control plane")
        try await expectNoDowntime(traffic, releases: releases, harness) {
            var rolls: [ProgramResult] = []
            for pool in ["control-plane", "nodes"] {
                rolls.append(
                    try await store.slipway("rolling-update", "cluster", Self.name, "--pool", pool, "--yes", "-o", "json").expect(0))
            }
            return rolls
        }
        try await expectRemovedFromServiceRules(try original.control, on: try await store.machines(Self.name).worker, in: store)
        try await store.expectHealthy(Self.name)

        let rest = try await store.slipway("upgrade", "cluster", Self.name, "--yes", "--delete-unmanaged-pods")
        try rest.expect(0).expectErrors(contain: "has the cluster as it is now, between two releases")
        try check(!rest.errors.contains("not checked"), "an API server was not checked for removed APIs: \(rest.errors)")
    }

    /// Checks that no request fails, and that the API stays available, while `roll` runs commands that print their events as JSON.
    @discardableResult
    private func expectNoDowntime(
        _ traffic: Traffic, releases: UpgradePath, _ harness: Harness, _ roll: () async throws -> [ProgramResult]
    ) async throws -> [ProgramResult] {
        var rolls: [ProgramResult] = []
        var gap = 0.0
        let (all, fewest) = try await traffic.during {
            let probe = try await APIProbe.during(Self.name, on: harness) { rolls = try await roll() }
            gap = probe.longestGap
        }
        _ = try RollReport.expectNoFailure(all, in: RollReport.window(of: rolls), harness)
        harness.say(
            "\(releases.old) to \(releases.new): \(rolls.map { text($0.seconds) }.joined(separator: " and ")); the API was unavailable for \(text(gap)) at most"
        )
        try check(gap < HighAvailabilityTests.longestGap, "the API was unavailable for \(gap) s")
        try check(fewest >= Traffic.replicas - 1, "only \(fewest) pods were available")
        return rolls
    }

    private func show(_ output: String, _ harness: Harness) {
        for line in output.split(separator: "\n") { harness.say("  | \(line)") }
    }

    /// Returns the messages and finished steps of a run that printed its events as JSON.
    private static func progress(of run: ProgramResult) -> String {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        let events = run.errors.split(separator: "\n").compactMap { try? decoder.decode(RunEvent.self, from: Data($0.utf8)) }
        return events.compactMap { event -> String? in
            guard event.kind == .stepDone, let address = event.address, let action = event.action else {
                return event.kind == .message ? event.message : nil
            }
            return "done: \(address) \(action.rawValue)"
        }.joined(separator: "\n")
    }

    /// A worker's kube-proxy learns of the change only after it notices that the API's address has moved.
    private func expectRemovedFromServiceRules(_ old: Store.Machine, on worker: Store.Machine, in store: Store) async throws {
        let address = try unwrap(old.address, "\(old.name) has no address")
        let rules = try await store.on(worker.name, of: Self.name, "iptables-save -t nat")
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

    private func specFile(_ harness: Harness, version: String, source: String, pools: [String]) throws -> String {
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
              assets: {source: "\(source)"}

            """
        try Data(text.utf8).write(to: URL(filePath: path))
        return path
    }
}
