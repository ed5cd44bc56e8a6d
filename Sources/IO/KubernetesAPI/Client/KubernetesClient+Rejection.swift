public import ClusterModel

extension KubernetesClient {
    public func rejection(of object: JSONValue, patch: JSONValue?) async throws -> String? {
        try await reporting("checking \(ObjectReference.title(of: object)) with a dry run") {
            let reference = try ObjectReference(of: object)
            guard try await resource(of: reference) != nil else { return nil }
            if let patch {
                let body = APIRequest.Body(type: "application/merge-patch+json", bytes: try patch.canonicalBytes())
                guard let failure = try await dryRun(.patch, try await path(of: reference), body, of: object) else { return nil }
                if failure.isImmutableFieldError { return failure.summary }
                // Helm's own patch also removes defaults that no longer fit, so only an object that is invalid by itself is rejected.
            }
            var failure = try await dryRunCreation(of: object)
            // The API validates nothing in a namespace that doesn't exist yet.
            if failure?.status == 404 { failure = try await dryRunCreation(of: object.merging(["metadata": ["namespace": "default"]])) }
            return failure?.isCertain == true ? failure?.summary : nil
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
