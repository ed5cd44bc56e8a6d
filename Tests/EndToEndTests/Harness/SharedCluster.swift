import Foundation
import Synchronization

/// The cluster that most tests share. Each test requests it first and gets it healthy, whatever the previous test did.
struct SharedCluster: Sendable {
    static let name = "story"

    let store: Store
    let machines: [Store.Machine]

    var harness: Harness { store.harness }
    var control: Store.Machine { get throws { try machines.control } }
    var worker: Store.Machine { get throws { try machines.worker } }

    func kubectl(_ arguments: String..., input: String = "") async throws -> String { try await kubectl(arguments, input: input) }

    func kubectl(_ arguments: [String], input: String = "") async throws -> String {
        let result = try await harness.run(
            "kubectl", ["--context", Self.name] + arguments, input: Array(input.utf8), environment: store.environment)
        return try result.expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Runs busybox in a new pod, and returns its output.
    func inPod(of image: String, pull: String, _ command: String...) async throws -> String {
        let pod = ["run", "once", "--image", image, "--image-pull-policy", pull, "--restart", "Never", "--command", "--", "/bin/busybox"]
        try await harness.run("kubectl", ["--context", Self.name] + pod + command, environment: store.environment).expect(0)
        _ = try await until("a pod of \(image) has finished") {
            ["Succeeded", "Failed"].contains(try await kubectl("get", "pod", "once", "-o", "jsonpath={.status.phase}")) ? true : nil
        }
        let printed = try await kubectl("logs", "once")
        _ = try await kubectl("delete", "pod", "once", "--now")
        return printed
    }

    /// Returns the address at which the cluster's machines reach this host.
    func hostAddress() async throws -> String {
        try await harness.hostAddress(for: unwrap(worker.address, "the worker has no address"))
    }

    /// Updates the cluster to this spec.
    @discardableResult
    func update(_ spec: String) async throws -> ProgramResult {
        let file = "\(harness.folder)/wanted.yaml"
        try Data(spec.utf8).write(to: URL(filePath: file))
        return try await store.slipway("update", "cluster", Self.name, "-f", file, "--yes").expect(0)
    }

    @discardableResult
    func on(_ machine: Store.Machine, _ script: String, input: [UInt8] = []) async throws -> String {
        try await store.on(machine.name, of: Self.name, script, input: input)
    }
}

extension Harness {
    var sharedStore: Store { store("state") }

    func sharedCluster() async throws -> SharedCluster {
        let store = sharedStore
        let name = SharedCluster.name
        do {
            let isNew = !FileManager.default.fileExists(atPath: "\(store.folder(of: name))/state.json")
            if isNew { try await store.create(name).expect(0) }
            if isNew || hasFailure.load(ordering: .relaxed), try await !store.validate(name).isHealthy {
                say("repairing cluster \(name)")
                try await store.slipway("update", "cluster", name, "--yes", limit: .seconds(240)).expect(0)
                try await store.expectHealthy(name, wait: "4m")
            }
        } catch {
            breakage.withLock { $0 = "the shared cluster could not be created or repaired" }
            throw error
        }
        let folders = Set(uids.flatMap { uid in HostMachines.names(in: "\(localRoot)/\(uid)/machines").map { "\(uid)/\($0)" } })
        if let machines = sharedMachines.withLock({ $0[folders] }) { return SharedCluster(store: store, machines: machines) }
        let machines = try await store.machines(name)
        sharedMachines.withLock { $0[folders] = machines }
        return SharedCluster(store: store, machines: machines)
    }
}

extension Harness {
    /// Returns the address at which the machine with this address reaches its host.
    func hostAddress(for machine: String) async throws -> String {
        let route = try await run("ip", ["route", "get", machine]).expect(0).output
        return try unwrap(route.firstMatch(of: /src ([0-9.]+)/).map { String($0.1) }, "no address leads to \(machine): \(route)")
    }
}
