import Addons
import ClusterModel

/// Retries API calls that fail transiently. An add-on takes dozens of calls, so retrying only the whole step might never succeed.
struct RetryingAccess {
    let access: any ClusterAccess
    let run: RunContext

    func get(path: String) async throws -> JSONValue? { try await retrying { try await access.get(path: path) } }
    func get(_ object: JSONValue) async throws -> JSONValue? { try await retrying { try await access.get(object) } }
    func pods(of workload: AddonRecord.Reference) async throws -> [PodObservation] {
        try await retrying { try await access.pods(of: workload) }
    }
    func forecast(applying object: JSONValue) async throws -> ApplyForecast {
        try await retrying { try await access.forecast(applying: object) }
    }
    func metadata(at path: String) async throws -> [JSONValue] { try await retrying { try await access.metadata(at: path) } }
    func patch(path: String, _ patch: JSONValue) async throws { try await retrying { try await access.patch(path: path, patch) } }
    /// Applies a merge patch to an object of a known kind.
    func patch(_ object: JSONValue, _ patch: JSONValue) async throws {
        let reference = AddonRecord.Reference(object)
        let group = reference.group.isEmpty ? "/api/v1" : "/apis/\(reference.apiVersion)"
        let resources = try await get(path: group)?["resources"]?.elements ?? []
        let resource = resources.first { $0["kind"] == object["kind"] && $0["name"]?.text?.contains("/") == false }
        guard let plural = resource?["name"]?.text else { return }
        let scope = resource?["namespaced"] == true ? "/namespaces/\(reference.namespace)" : ""
        try await self.patch(path: "\(group)\(scope)/\(plural)/\(reference.name)", patch)
    }
    func apply(_ object: JSONValue) async throws { try await retrying { try await access.apply(object) } }
    func takeOverFields(of object: JSONValue, from managers: Set<String>) async throws {
        try await retrying { try await access.takeOverFields(of: object, from: managers) }
    }
    func delete(_ object: JSONValue) async throws { try await retrying { try await access.delete(object) } }

    private func retrying<Value: Sendable>(_ call: () async throws -> Value) async throws -> Value {
        for _ in 1...4 {
            do {
                return try await call()
            } catch let error as SlipwayError where error.retry == .transient {
                try await run.pause(.milliseconds(500))
            }
        }
        return try await call()
    }
}
