import Foundation
import Synchronization

/// The cluster for the high availability tests.
struct HACluster: Sendable {
    static let name = HighAvailabilityTests.name
    /// The machines of the pool `nodes` once a test has added the last of them. Two are drained at once only if a third keeps the
    /// application up.
    static let workers = ["ha-nodes-a-1", "ha-nodes-b-2", "ha-nodes-c-3"]

    let store: Store
    var machines: [Store.Machine]

    var harness: Harness { store.harness }
    var controlPlane: LocalControlPlane { LocalControlPlane(store: store, cluster: Self.name) }

    /// Returns the cluster in a healthy state, whatever the previous test did to it.
    static func sharedCluster(on harness: Harness) async throws -> HACluster {
        let store = harness.store("state")
        var cluster = HACluster(store: store, machines: [])
        let isNew = !FileManager.default.fileExists(atPath: "\(store.folder(of: name))/state.json")
        if isNew {
            let created = try await harness.run(
                harness.binary, try createArguments(on: harness), environment: store.environment
            ).expect(0)
            harness.say("\(text(created.seconds))  0  slipway create cluster \(name)")
            _ = harness.uids
        }
        if isNew || harness.hasFailure.load(ordering: .relaxed) { try await cluster.fix() }
        cluster.machines = try await store.machines(name)
        return cluster
    }

    static func createArguments(on harness: Harness) throws -> [String] {
        let file = try HACluster(store: harness.store("state"), machines: []).specFile(workers: workers.count - 1)
        return ["create", "cluster", name, "-f", file, "--yes"]
    }

    /// Writes the spec, and returns its path. `workers` and `type` apply to the first pool. A control plane that has shrunk keeps its size.
    func specFile(workers: Int, type: String = "local.small", controlPlaneType: String = "local.small") throws -> String {
        let path = "\(harness.folder)/ha-\(workers).yaml"
        let zones = HighAvailabilityTests.zones.joined(separator: ", ")
        let size: String = machines.count(where: { $0.role == "control-plane" }) == 1 ? "count: 1, " : ""
        let text = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              cloud: {provider: local}
              controlPlane: {\(size)zones: [\(zones)], instanceType: \(controlPlaneType)}
              pools:
                - {name: nodes, zones: [\(zones)], count: \(workers), instanceType: \(type), update: {maxSurge: 2}}
                - name: heavy
                  zones: [local-a]
                  count: 1
                  instanceType: local.medium
                  labels: {example.com/heavy: memory}
                  taints: [{key: example.com/heavy, value: memory, effect: NoSchedule}]
              assets: {source: "\(harness.mirror)"}

            """
        try Data(text.utf8).write(to: URL(filePath: path))
        return path
    }

    /// Runs `update` if the cluster is unhealthy.
    func fix() async throws {
        if try await store.validate(Self.name).isHealthy { return }
        try await repair()
    }

    /// Runs `update`, and waits until the cluster is healthy.
    func repair() async throws {
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    func kubectl(_ arguments: String..., input: String = "") async throws -> String {
        let result = try await harness.run(
            "kubectl", ["--context", Self.name] + arguments, input: Array(input.utf8), environment: store.environment)
        return try result.expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    @discardableResult
    func on(_ machine: String, _ script: String, input: [UInt8] = []) async throws -> String {
        try await store.on(machine, of: Self.name, script, input: input)
    }

    func host() async throws -> HostMachines { try await HostMachines(Self.name, of: store) }

    // MARK: The API's address

    /// Returns the running control plane nodes that hold the API's address.
    func holders(except dead: String? = nil) async throws -> [String] {
        struct Cluster: Decodable {
            struct Network: Decodable { var apiAddress: String }
            var uid: String
            var network: Network
        }
        let cluster = try await store.slipway("get", "cluster", Self.name, "-o", "json").expect(0).json(Cluster.self)
        let (address, host) = (cluster.network.apiAddress, HostMachines(uid: cluster.uid))
        var found: [String] = []
        for (name, leader) in host.leaders().sorted(by: { $0.key < $1.key }) where name.contains("control-plane") && name != dead {
            // Query from outside the machine, because it may be disconnected.
            let links = try await harness.run("nsenter", ["--net", "--target", "\(leader)", "ip", "-4", "-o", "address", "show"])
            if links.output.contains(" \(address)/") { found.append(name) }
        }
        return found
    }

    func holder() async throws -> String {
        try await until("one control plane node holds the API's address") {
            let holders = try await holders()
            return holders.count == 1 ? holders[0] : nil
        }
    }

    // MARK: Links

    /// Sets the machines' links on the cluster's bridge to "up" or "down".
    func links(of machines: [Store.Machine], _ state: String) async throws {
        let uid = try await host().uid
        for machine in machines {
            let last = try unwrap(machine.address?.split(separator: ".").last, "\(machine.name) has no address")
            try await harness.run("ip", ["-n", "slw-\(uid)", "link", "set", "m\(last)", state]).expect(0)
        }
    }

    // MARK: Detecting restarts

    /// Returns the start times of the main services, by machine.
    func uptimes(of names: [String]? = nil) async throws -> [String: String] {
        var found: [String: String] = [:]
        for name in names ?? machines.map(\.name) {
            found[name] = try await on(
                name, "systemctl show --property=Id,ActiveEnterTimestampMonotonic etcd kube-apiserver kubelet kube-proxy containerd")
        }
        return found
    }
}
