import ClusterModel
import Foundation

extension KubernetesClient {
    /// Makes fields Slipway's that `kubectl apply` has set. As long as they are kubectl's, too, no apply takes them away.
    /// - Parameter answer: to an apply of the object.
    /// - Returns: whether there were any. Then the object has to be applied again.
    func takeOver(_ reference: ObjectReference, after answer: APIAnswer) async throws -> Bool {
        // Objects can be large, and most were never kubectl's.
        guard answer.body.range(of: Data(ManagedFields.kubectl.utf8)) != nil else { return false }
        var there = try answer.decoded(JSONValue.self)
        let isSecret = reference.kind == "Secret"
        for attempt in 1... {
            let metadata = there["metadata"]
            guard let fields = ManagedFields.handedOver(metadata?["managedFields"]?.elements ?? [], to: Self.fieldManager) else { break }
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
                // Somebody has changed it since.
                there = try await send(APIRequest(.get, path, carriesSecret: isSecret)).decoded(JSONValue.self)
            }
        }
        return false
    }
}
