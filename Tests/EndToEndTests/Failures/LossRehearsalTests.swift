import Foundation
import TestTiers
import Testing

/// Compares the predictions of `rehearse --lose` with what Kubernetes does when machines are cut off.
@Suite("LossRehearsalTests", .tier(.long), .serialized, .harness("loss-rehearsal"), .needsMachines)
struct LossRehearsalTests {
    private struct Forecast: Decodable {
        struct Scenario: Decodable {
            var machines: [String]
            var etcd: Etcd
            var keepsAPIAddress: Bool
            var findings: [Finding]
            var pods: [Pod]
        }
        struct Etcd: Decodable { var hasQuorum: Bool }
        struct Finding: Decodable {
            var kind: String
            var subject: String
            var recoverySeconds: Int?
        }
        struct Pod: Decodable {
            var namespace: String
            var name: String
            var outcome: String
        }

        var alreadyDown: [String]
        var scenarios: [Scenario]
    }

    private static let workers = 4

    /// The machine stays down while the zone is lost. That saves waiting for a recovery, and tests a prediction for a degraded cluster.
    @Test("the predictions for a lost machine, and then for a lost zone, come true")
    func predictionsComeTrue() async throws {
        try await withHarness { harness in
            let cluster = try await create(on: harness)
            let workers = cluster.machines.filter { $0.role == "worker" }.sorted { $0.name < $1.name }
            let machine = try unwrap(workers.last { worker in workers.count { $0.zone == worker.zone } > 1 }, "no zone has two workers")
            // Losing this zone also moves the API's address.
            let holder = try await cluster.holder()
            let zone = try unwrap(cluster.machines.first { $0.name == holder }?.zone, "\(holder) has no zone")
            let inZone = try unwrap(workers.first { $0.zone == zone }, "\(zone) has no worker")
            let shapes = LossShapes(
                workers: Self.workers,
                targets: [
                    ("m", machine.name, "kubernetes.io/hostname: \(machine.name)"),
                    ("z", inZone.name, "topology.kubernetes.io/zone: \(zone)"),
                ])
            _ = try await cluster.kubectl("label", "--overwrite", "namespace", "default", "pod-security.kubernetes.io/enforce=privileged")
            _ = try await cluster.kubectl("apply", "-f", "-", input: shapes.manifest)
            var pods: [LossShapes.Pod] = []
            _ = try await until(within: .seconds(240), "\(shapes.podCount) pods are ready: \(pods.filter { !$0.isReady })") { () -> Bool? in
                pods = try await LossShapes.pods(in: cluster)
                return pods.count == shapes.podCount && pods.allSatisfy(\.isReady) ? true : nil
            }

            var problems: [String] = []
            do {
                problems += try await compare(losing: machine.name, [machine], alreadyDown: [], in: cluster)
                let lost = cluster.machines.filter { $0.zone == zone }
                problems += try await compare(losing: zone, lost, alreadyDown: [machine.name], in: cluster)
            } catch {
                try await cluster.links(of: cluster.machines, "up")
                throw error
            }
            try await cluster.links(of: cluster.machines, "up")
            try check(problems.isEmpty, problems.joined(separator: "\n"))
        }
    }

    private func create(on harness: Harness) async throws -> HACluster {
        let store = harness.store("state")
        let zones = HighAvailabilityTests.zones.joined(separator: ", ")
        // Add-ons would only slow the create down.
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(HACluster.name)}
            spec:
              cloud: {provider: local}
              controlPlane: {zones: [\(zones)], instanceType: local.small}
              pools: [{name: nodes, zones: [\(zones)], count: \(Self.workers), instanceType: local.small}]
              addons: []
              assets: {source: "\(harness.mirror)"}

            """
        let path = "\(harness.folder)/loss.yaml"
        try Data(spec.utf8).write(to: URL(filePath: path))
        try await store.slipway("create", "cluster", HACluster.name, "-f", path, "--yes").expect(0)
        return HACluster(store: store, machines: try await store.machines(HACluster.name))
    }

    /// Predicts the loss, cuts the machines off, and prints the predictions beside the outcomes. Returns the differences.
    private func compare(
        losing target: String, _ lost: [Store.Machine], alreadyDown: [String], in cluster: HACluster
    ) async throws -> [String] {
        let before = try await LossShapes.pods(in: cluster)
        let forecast = try await cluster.store.slipway("rehearse", "cluster", HACluster.name, "--lose", target, "-o", "json").expect(2)
            .json(Forecast.self)
        let scenario = try unwrap(forecast.scenarios.first, "there is no scenario")
        let names = lost.map(\.name).sorted()
        try check(scenario.machines == names, "the scenario loses \(scenario.machines), not \(names)")
        try check(forecast.alreadyDown == alreadyDown, "the forecast says that \(forecast.alreadyDown) are down already")

        let start = ContinuousClock.now
        try await cluster.links(of: lost, "down")
        let down = Set(names + alreadyDown)
        let after = try await settledPods(without: down, in: cluster)
        let isWritable = (try? await cluster.kubectl("create", "configmap", "without-\(target)", "--request-timeout=20s")) != nil

        var rows: [(subject: String, predicted: String, actual: String)] = [
            ("API", scenario.etcd.hasQuorum && scenario.keepsAPIAddress ? "writable" : "down", isWritable ? "writable" : "down")
        ]
        let known = Set(before.map(\.uid))
        let hit = before.filter { names.contains($0.node) && !alreadyDown.contains($0.node) }
        let predicted = scenario.pods.filter { $0.namespace == "default" }
        for (app, pods) in Dictionary(grouping: hit, by: \.app).sorted(by: { $0.key < $1.key }) {
            let outcomes: [String] = predicted.filter { pod in pods.contains { $0.name == pod.name } }.map(\.outcome)
            let staysDown = scenario.findings.contains { finding in
                let isForGood = finding.kind == "application" && finding.recoverySeconds == nil || finding.subject.hasPrefix("Pod ")
                return isForGood && finding.subject.hasSuffix(" default/\(app)")
            }
            let living = after.filter { $0.app == app && !$0.isEnding && !down.contains($0.node) }
            let new = living.filter { !known.contains($0.uid) }
            rows.append(
                (
                    app,
                    Self.cell(outcomes.count { $0 == "moves" }, outcomes.count { $0 == "pending" }, of: outcomes.count, isUp: !staysDown),
                    Self.cell(
                        new.count { $0.isReady }, new.count { $0.isUnschedulable }, of: pods.count, isUp: living.contains { $0.isReady })
                ))
        }
        func line(_ cells: String...) -> String { cells.map { $0.padding(toLength: 36, withPad: " ", startingAt: 0) }.joined() }
        cluster.harness.say("without \(target), settled after \(text(seconds(since: start))):")
        cluster.harness.say(line("SUBJECT", "PREDICTED", "HAPPENED"))
        for row in rows {
            cluster.harness.say(line(row.subject, row.predicted, row.actual) + (row.predicted == row.actual ? "ok" : "WRONG"))
        }

        var problems = rows.filter { $0.predicted != $0.actual }.map {
            "without \(target), \($0.subject): \($0.actual), not \($0.predicted)"
        }
        let covered = Set(predicted.map(\.outcome))
        if covered != ["moves", "pending", "waits", "lost", "ends-with-node"] {
            problems.append("\(target) only covers \(covered.sorted())")
        }
        return problems
    }

    private static func cell(_ moved: Int, _ pending: Int, of total: Int, isUp: Bool) -> String {
        let counts: [(Int, String)] = [(moved, "moved"), (pending, "pending"), (total - moved - pending, "not replaced")]
        return counts.filter { $0.0 != 0 }.map { "\($0.0) \($0.1)" }.joined(separator: ", ") + (isUp ? "; up" : "; down")
    }

    /// Waits until the evictions have happened, and then until no pod has been starting or changing for eight seconds.
    private func settledPods(without down: Set<String>, in cluster: HACluster) async throws -> [LossShapes.Pod] {
        var last: [LossShapes.Pod] = []
        var unsettled: [String] = []
        var changed = ContinuousClock.now
        return try await until(within: .seconds(240), every: .seconds(2), "the pods settle: \(unsettled)") { () -> [LossShapes.Pod]? in
            // Requests fail while the API's address moves.
            guard let pods = try? await LossShapes.pods(in: cluster) else { return nil }
            if pods != last { (last, changed) = (pods, ContinuousClock.now) }
            unsettled = pods.filter { down.contains($0.node) ? $0.isImpatient && !$0.isEnding : !$0.isReady && !$0.isUnschedulable }.map(
                \.name)
            return unsettled.isEmpty && seconds(since: changed) >= 8 ? pods : nil
        }
    }
}
