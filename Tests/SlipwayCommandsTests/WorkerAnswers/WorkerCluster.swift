import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// A cluster with two workers, an application and a backup, for tests in which one worker misbehaves.
enum WorkerCluster {
    static let providers: [CloudProvider] = [.local, .aws, .hosts]
    /// The names of the local cluster's machines.
    static let worker = "demo-apps-a-1"
    static let controlPlaneNode = "demo-control-plane-a-1"

    /// The pool sorts before the control plane, so code that takes the first response gets a worker's.
    static func spec(_ provider: CloudProvider, workers: Int = 2) -> String {
        MatrixCluster(provider: provider, controlPlaneCount: 1).spec(workers: workers).replacing("name: nodes", with: "name: apps")
    }

    private static let created = Dictionary(
        uniqueKeysWithValues: providers.map { provider in (provider, Task { try await create(provider) }) })

    private static func create(_ provider: CloudProvider) async throws -> (simulator: Simulator, files: FolderCopy) {
        try await Shell.with(simulator: Simulator(provider: provider, versions: MatrixCluster.releases)) { shell in
            try await shell.require("create -f", try shell.write(spec(provider), to: "demo.yaml"), "--yes")
            shell.simulator.network(try shell.uid) { $0.deploy("web", replicas: 2) }
            try await shell.require("backup")
            return (Simulator(copying: shell.simulator), try FolderCopy(of: shell.folder))
        }
    }

    static func withCopy<Result>(on provider: CloudProvider = .local, _ body: (Shell) async throws -> Result) async throws -> Result {
        let original = try await #require(created[provider]).value
        return try await Shell.withCopy(of: original, body)
    }
}

extension HostResult {
    /// Returns the result with these members in its JSON output, or unchanged if the output isn't a JSON object.
    func setting(_ members: [String: JSONValue]) -> HostResult {
        // Sorted keys make mutations of the bytes reproducible.
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        guard case .object(let own)? = try? JSONDecoder().decode(JSONValue.self, from: Data(output)),
            let data = try? encoder.encode(JSONValue.object(own.merging(members) { $1 }))
        else { return self }
        return HostResult(exitStatus: exitStatus, output: Array(data), errorOutput: errorOutput)
    }
}

extension JSONValue {
    /// The facts of an etcd leader that counts these members.
    static func etcdFacts(members names: [String]) -> JSONValue {
        let members = names.enumerated().map { JSONValue.object(["ID": .int($0 + 1), "name": .string($1)]) }
        return ["status": [["Status": ["header": ["member_id": 1], "leader": 1]]], "members": ["members": .array(members)]]
    }
}
