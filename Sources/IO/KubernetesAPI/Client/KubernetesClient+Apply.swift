public import ClusterModel
import Foundation

extension KubernetesClient {
    /// Applies an object server-side. A namespaced object without a namespace goes to `default`.
    public func apply(_ object: JSONValue) async throws {
        try await reporting("applying \(ObjectReference.title(of: object))") {
            let request = try await application(of: object, [Self.force])
            let answer = try await send(request, with: object)
            if try await takeOver(try ObjectReference(of: object), after: answer) { _ = try await send(request, with: object) }
        }
    }

    /// Sends a request that has an object as its body. Errors don't quote the object's values.
    func send(_ request: APIRequest, with object: JSONValue) async throws -> APIResponse {
        do {
            return try await send(request)
        } catch KubernetesAPIError.refused(let failure) {
            throw KubernetesAPIError.refused(failure.withoutValues(of: object))
        }
    }

    /// The query item that overwrites fields owned by other managers.
    private static let force = ("force", "true")

    private func application(of object: JSONValue, _ query: [(String, String)]) async throws -> APIRequest {
        let reference = try ObjectReference(of: object)
        return APIRequest(
            .patch, try await path(of: reference), query: [("fieldManager", Self.fieldManager)] + query,
            // The content type says YAML, but JSON is valid YAML and every version accepts it.
            body: .init(type: "application/apply-patch+yaml", bytes: try object.canonicalBytes()), carriesSecret: reference.kind == "Secret"
        )
    }

    public func forecast(applying object: JSONValue) async throws -> ApplyForecast {
        try await reporting("applying \(ObjectReference.title(of: object)) as a dry run") {
            var forecast = ApplyForecast()
            // A field conflict hides other errors, so a second, forced request is needed to reveal them.
            for force in [[], [Self.force]] {
                do {
                    let answer = try await send(try await application(of: object, [("dryRun", "All")] + force), with: object)
                    // Objects can be large and most were never managed by kubectl, so search before decoding.
                    if answer.body.range(of: Data(ManagedFields.kubectl.utf8)) != nil {
                        let fields = ManagedFields.leaving(try answer.decoded(JSONValue.self), without: object)
                        forecast.overwritten += fields.map { "\($0) (\(ManagedFields.kubectl))" }
                    }
                    break
                } catch KubernetesAPIError.refused(let failure) where failure.status == 409 && force.isEmpty {
                    // The manager's name is the first quoted string: `conflict with "kubectl-edit" using apps/v1`.
                    forecast.overwritten = failure.causes.map { cause in
                        let words = cause.message?.split(separator: "\"", omittingEmptySubsequences: false) ?? []
                        return "\(cause.field ?? "")\(words.count > 2 ? " (\(words[1]))" : "")"
                    }
                } catch KubernetesAPIError.refused(let failure) where failure.isInvalidObject {
                    forecast.refusal = failure.summary
                    forecast.needsRecreation = failure.isImmutableFieldError
                    forecast.dependsOnOthers = !failure.isCertain
                    break
                }
            }
            return forecast
        }
    }

    public func delete(_ object: JSONValue) async throws {
        try await reporting("deleting \(ObjectReference.title(of: object))") {
            let reference = try ObjectReference(of: object)
            // No object can exist if the API no longer serves its kind.
            guard let resource = try await resource(of: reference) else { return }
            var body: [String: JSONValue] = ["apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background"]
            if let uid = object["metadata"]?["uid"] { body["preconditions"] = ["uid": uid] }
            let request = APIRequest(
                .delete, try APIPath.object(reference, resource),
                body: .init(type: "application/json", bytes: try JSONValue.object(body).canonicalBytes()))
            do {
                _ = try await unlessMissing { try await send(request) }
            } catch KubernetesAPIError.refused(let failure) where failure.status == 409 && body["preconditions"] != nil {
                // The object was replaced by another with the same name.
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

    /// Returns the object's API path, using discovery.
    func path(of reference: ObjectReference) async throws -> String {
        guard let resource = try await resource(of: reference) else {
            throw KubernetesAPIError.unserved("\(reference.apiVersion) \(reference.kind)")
        }
        return try APIPath.object(reference, resource)
    }

    /// Returns nil if the API doesn't serve the kind.
    func resource(of reference: ObjectReference) async throws -> APIResource? {
        try await discovery.resource(of: reference) { try await self.readResources($0) }
    }

    func readResources(_ groupPath: String) async throws -> [APIResource] {
        try await send(APIRequest(.get, groupPath)).decoded(ResourceList.self).resources
    }
}
