public import ClusterModel
import Foundation

extension KubernetesClient {
    /// Takes ownership of the fields that `kubectl apply` set. An apply can't remove a field while kubectl co-owns it.
    /// - Parameter answer: The response to an apply of the object.
    /// - Returns: Whether any fields changed owner. If so, the object must be applied again.
    func takeOver(_ reference: ObjectReference, after answer: APIResponse) async throws -> Bool {
        // Objects can be large and most were never managed by kubectl, so search before decoding.
        guard answer.body.range(of: Data(ManagedFields.kubectl.utf8)) != nil else { return false }
        return try await rewriteOwners(of: reference, live: try answer.decoded(JSONValue.self)) {
            ManagedFields.handedOver($0, to: Self.fieldManager)
        }
    }

    public func takeOverFields(of object: JSONValue, from managers: Set<String>) async throws {
        guard let live = try await get(object) else { return }
        try await reporting("taking over the edited fields of \(ObjectReference.title(of: object))") {
            _ = try await rewriteOwners(of: try ObjectReference(of: object), live: live) {
                ManagedFields.handedOver($0, from: managers, to: Self.fieldManager)
            }
        }
    }

    /// - Parameter change: Returns the new `managedFields`, or nil to keep them.
    /// - Returns: Whether they were replaced.
    private func rewriteOwners(of reference: ObjectReference, live: JSONValue, _ change: ([JSONValue]) -> [JSONValue]?) async throws -> Bool
    {
        var there = live
        let isSecret = reference.kind == "Secret"
        for attempt in 1... {
            let metadata = there["metadata"]
            guard let fields = change(metadata?["managedFields"]?.elements ?? []) else { break }
            let patch: JSONValue = [
                ["op": "replace", "path": "/metadata/managedFields", "value": .array(fields)],
                ["op": "replace", "path": "/metadata/resourceVersion", "value": metadata?["resourceVersion"] ?? .null],
            ]
            let path = try await path(of: reference)
            do {
                let body = APIRequest.Body(type: "application/json-patch+json", bytes: try patch.canonicalBytes())
                _ = try await send(
                    APIRequest(.patch, path, query: [("fieldManager", Self.fieldManager)], body: body, carriesSecret: isSecret))
                return true
            } catch KubernetesAPIError.refused(let failure) where failure.status == 409 && attempt < limits.attempts {
                // The object changed since it was read.
                there = try await send(APIRequest(.get, path, carriesSecret: isSecret)).decoded(JSONValue.self)
            }
        }
        return false
    }
}
