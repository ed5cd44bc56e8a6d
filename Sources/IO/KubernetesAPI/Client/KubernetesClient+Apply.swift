public import ClusterModel
import Foundation

extension KubernetesClient {
    /// An object of a namespaced kind that names no namespace goes to `default`.
    public func apply(_ object: JSONValue) async throws {
        try await reporting("applying \(ObjectReference.title(of: object))") {
            let request = try await application(of: object, [Self.force])
            let answer = try await send(request)
            if try await takeOver(try ObjectReference(of: object), after: answer) { _ = try await send(request) }
        }
    }

    /// Overwrites what others have set.
    private static let force = ("force", "true")

    private func application(of object: JSONValue, _ query: [(String, String)]) async throws -> APIRequest {
        let reference = try ObjectReference(of: object)
        return APIRequest(
            .patch, try await path(of: reference), query: [("fieldManager", Self.fieldManager)] + query,
            // YAML by name, but JSON is YAML, and every version takes it.
            body: .init(type: "application/apply-patch+yaml", bytes: try object.canonicalBytes()), carriesSecret: reference.kind == "Secret"
        )
    }

    public func forecast(applying object: JSONValue) async throws -> ApplyForecast {
        try await reporting("asking what applying \(ObjectReference.title(of: object)) would do") {
            var forecast = ApplyForecast()
            // Where others have set fields, only a second request, which overwrites them, says what else is wrong.
            for force in [[], [Self.force]] {
                do {
                    let answer = try await send(try await application(of: object, [("dryRun", "All")] + force))
                    // Objects can be large, and most were never kubectl's.
                    if answer.body.range(of: Data(ManagedFields.kubectl.utf8)) != nil {
                        let fields = ManagedFields.leaving(try answer.decoded(JSONValue.self), without: object)
                        forecast.overwritten += fields.map { "\($0) (\(ManagedFields.kubectl))" }
                    }
                    break
                } catch KubernetesAPIError.refused(let failure) where failure.status == 409 && force.isEmpty {
                    // Who set it stands in the first quotes: `conflict with "kubectl-edit" using apps/v1`.
                    forecast.overwritten = failure.causes.map { cause in
                        let words = cause.message?.split(separator: "\"", omittingEmptySubsequences: false) ?? []
                        return "\(cause.field ?? "")\(words.count > 2 ? " (\(words[1]))" : "")"
                    }
                } catch KubernetesAPIError.refused(let failure) where failure.isInvalidObject {
                    (forecast.refusal, forecast.isFixed) = (failure.summary, failure.isAboutFixedFields)
                    break
                }
            }
            return forecast
        }
    }

    public func delete(_ object: JSONValue) async throws {
        try await reporting("deleting \(ObjectReference.title(of: object))") {
            let reference = try ObjectReference(of: object)
            // What the API serves no more cannot be there.
            guard let resource = try await resource(of: reference) else { return }
            var body: [String: JSONValue] = ["apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background"]
            if let uid = object["metadata"]?["uid"] { body["preconditions"] = ["uid": uid] }
            let request = APIRequest(
                .delete, try APIPath.object(reference, resource),
                body: .init(type: "application/json", bytes: try JSONValue.object(body).canonicalBytes()))
            do {
                _ = try await unlessMissing { try await send(request) }
            } catch KubernetesAPIError.refused(let failure) where failure.status == 409 && body["preconditions"] != nil {
                // Another one has its name now.
            }
        }
    }

    public func get(_ object: JSONValue) async throws -> JSONValue? {
        try await reporting("reading \(ObjectReference.title(of: object))") {
            let reference = try ObjectReference(of: object)
            guard let resource = try await resource(of: reference) else { return nil }
            return try await unlessMissing {
                try await send(APIRequest(.get, try APIPath.object(reference, resource), carriesSecret: reference.kind == "Secret"))
                    .decoded(JSONValue.self)
            }
        }
    }

    /// The object's path, through the API's own list of what it serves.
    func path(of reference: ObjectReference) async throws -> String {
        guard let resource = try await resource(of: reference) else {
            throw KubernetesAPIError.unserved("\(reference.apiVersion) \(reference.kind)")
        }
        return try APIPath.object(reference, resource)
    }

    /// Nil when the API serves no such kind.
    func resource(of reference: ObjectReference) async throws -> APIResource? {
        try await discovery.resource(of: reference) { try await self.readResources($0) }
    }

    func readResources(_ groupPath: String) async throws -> [APIResource] {
        try await send(APIRequest(.get, groupPath)).decoded(ResourceList.self).resources
    }
}
