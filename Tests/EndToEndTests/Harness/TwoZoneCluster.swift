import Foundation
import Glibc

/// A cluster with one control plane node and a pool in two zones.
struct TwoZoneCluster: Sendable {
    static let name = "rough"
    /// A format for `kubectl get pods -o` that prints each pod's node and phase on a line.
    static let podPlacementFormat = #"jsonpath={range .items[*]}{.spec.nodeName} {.status.phase}{"\n"}{end}"#

    let store: Store
    var harness: Harness { store.harness }

    /// Creates the cluster, unless it exists.
    func create(workers: Int) async throws {
        guard !FileManager.default.fileExists(atPath: "\(store.folder(of: Self.name))/state.json") else { return }
        let arguments = [
            "create", "cluster", Self.name, "--cloud", "local", "--zones", "local-a,local-b", "--control-plane-count", "1",
            "--node-count", "\(workers)", "--assets", harness.mirror, "--yes",
        ]
        let created = try await harness.run(harness.binary, arguments, environment: store.environment).expect(0)
        _ = harness.uids
        harness.say("\(text(created.seconds))  0  slipway create cluster \(Self.name)")
    }

    @discardableResult
    func kubectl(_ arguments: String..., input: String = "") async throws -> String {
        let result = try await harness.run(
            "kubectl", ["--context", Self.name] + arguments, input: Array(input.utf8), environment: store.environment)
        return try result.expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    func workers() async throws -> [String] {
        try await store.machines(Self.name).filter { $0.role == "worker" }.map(\.name).sorted()
    }

    /// Returns a Deployment of idle pods that terminate immediately.
    static func steady(replicas: Int) -> String {
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: steady}
        spec:
          replicas: \(replicas)
          selector: {matchLabels: {app: steady}}
          template:
            metadata: {labels: {app: steady}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - {name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never}

        """
    }

    /// - Parameter places: Lists a cluster's pods in the format `podPlacementFormat`.
    static func expectOnlyPod(on node: String, places: () async throws -> String) async throws {
        var pods = ""
        _ = try await until(within: .seconds(240), "the only pod runs on \(node): \(pods)") { () async throws -> Bool? in
            pods = try await places()
            return pods == "\(node) Running" ? true : nil
        }
    }

    func deploySteady(replicas: Int) async throws {
        try await kubectl("apply", "-f", "-", input: Self.steady(replicas: replicas))
        try await kubectl("rollout", "status", "deployment/steady", "--timeout=500s")
    }

    /// Creates a disruption budget for the Deployment.
    func limit(unavailable: Int) async throws {
        let manifest = """
            apiVersion: \(Setup.budgetVersion)
            kind: PodDisruptionBudget
            metadata: {name: steady}
            spec: {maxUnavailable: \(unavailable), selector: {matchLabels: {app: steady}}}

            """
        try await kubectl("apply", "-f", "-", input: manifest)
    }

    /// Counts the Deployment's pods that are running and not terminating.
    func running() async throws -> Int {
        try await kubectl(
            "get", "pods", "-l", "app=steady", "-o",
            "jsonpath={range .items[?(@.status.phase==\"Running\")]}{.metadata.deletionTimestamp},{\"\\n\"}{end}"
        ).split(separator: "\n").count { $0 == "," }
    }

    /// Kills the machine and deletes its disk.
    func lose(_ machine: String) async throws {
        let host = try await HostMachines(Self.name, of: store)
        kill(try unwrap(host.leaders()[machine], "\(machine) has no process 1"), SIGKILL)
        _ = try await until("\(machine) has stopped") { host.members().contains { $0.machine == machine } ? nil : true }
        try FileManager.default.removeItem(atPath: "\(host.folder(in: harness))/machines/\(machine)")
    }

    func expectNothingMarked() async throws { try await store.expectNothingMarked(Self.name) }

    /// Checks that the cluster is healthy, with no leftovers from a roll and no pending changes.
    func expectSettled() async throws { try await store.expectSettled(Self.name) }
}
