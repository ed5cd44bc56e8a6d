public import ClusterModel

extension KubernetesClient {
    public func rejection(of object: JSONValue, patch: JSONValue?) async throws -> String? {
        try await reporting("checking \(ObjectReference.title(of: object)) with a dry run") {
            let reference = try ObjectReference(of: object)
            guard try await resource(of: reference) != nil else { return nil }
            var patchFailure: HTTPFailure?
            if let patch {
                let body = APIRequest.Body(type: "application/merge-patch+json", bytes: try patch.canonicalBytes())
                patchFailure = try await dryRun(.patch, try await path(of: reference), body, of: object)
                if patchFailure == nil { return nil }
            }
            var failure = try await dryRunCreation(of: object)
            // The API validates nothing in a namespace that doesn't exist yet.
            if failure?.status == 404 { failure = try await dryRunCreation(of: object.merging(["metadata": ["namespace": "default"]])) }
            if let failure, failure.isCertain { return failure.summary }
            guard let patch, let patchFailure else { return nil }
            // A storage class that can't expand its volumes.
            if patchFailure.status == 403, reference.kind == "PersistentVolumeClaim" { return patchFailure.summary }
            guard patchFailure.isCertain, let live = try await get(object) else { return nil }
            // Helm's own patch also removes defaults that no longer fit. Those make a new object invalid too, unlike a forbidden change.
            let merged = live.applying(mergePatch: patch).applying(mergePatch: ["metadata": ["resourceVersion": .null]])
            let invalid = Set((try await dryRunCreation(of: merged)?.causes ?? []).map(\.field))
            return patchFailure.causes.contains { !invalid.contains($0.field) } ? patchFailure.summary : nil
        }
    }

    /// The API validates an object before it finds that the name is taken.
    private func dryRunCreation(of object: JSONValue) async throws -> HTTPFailure? {
        let collection = try await path(of: try ObjectReference(of: object)).split(separator: "/").dropLast().joined(separator: "/")
        return try await dryRun(.post, "/\(collection)", .init(type: "application/json", bytes: try object.canonicalBytes()), of: object)
    }

    private func dryRun(_ method: APIRequest.Method, _ path: String, _ body: APIRequest.Body, of object: JSONValue) async throws
        -> HTTPFailure?
    {
        do {
            let request = APIRequest(method, path, query: [("dryRun", "All")], body: body, carriesSecret: object["kind"] == "Secret")
            _ = try await send(request, with: object)
            return nil
        } catch KubernetesAPIError.refused(let failure) {
            return failure
        }
    }
}

extension JSONValue {
    fileprivate func applying(mergePatch patch: JSONValue) -> JSONValue {
        guard case .object(let changes) = patch else { return patch }
        var result = members
        for (key, value) in changes { result[key] = value == .null ? nil : (result[key] ?? .null).applying(mergePatch: value) }
        return .object(result)
    }
}
