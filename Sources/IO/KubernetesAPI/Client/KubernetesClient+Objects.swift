public import ClusterModel

extension KubernetesClient {
    public func version() async throws -> String {
        try await reporting("reading the API server's version") {
            try await send(APIRequest(.get, "/version")).decoded(VersionObject.self).gitVersion
        }
    }

    public func metrics() async throws -> String {
        try await reporting("reading the API server's metrics") {
            String(decoding: try await send(APIRequest(.get, "/metrics")).body, as: UTF8.self)
        }
    }

    /// Sends an empty patch. The API server rewrites the object only if its stored form is outdated, for example encrypted with an older
    /// key.
    public func rewrite(path: String) async throws {
        try await reporting("rewriting \(path)") {
            var request = try APIRequest(target: path)
            request.method = .patch
            request.body = .init(type: "application/merge-patch+json", bytes: Array("{}".utf8))
            request.carriesSecret = true
            _ = try await unlessMissing { try await send(request) }
        }
    }

    public func patch(path: String, _ patch: JSONValue) async throws {
        try await reporting("changing \(path)") {
            var request = try APIRequest(target: "\(path)?fieldManager=\(Self.fieldManager)-drain")
            request.method = .patch
            request.body = .init(type: "application/merge-patch+json", bytes: try patch.canonicalBytes())
            _ = try await unlessMissing { try await send(request) }
        }
    }

    public func removeFinalizers(of object: JSONValue) async throws {
        try await reporting("removing the finalizers of \(ObjectReference.title(of: object))") {
            var metadata: [String: JSONValue] = ["finalizers": .null]
            // The uid is immutable, so the API rejects the patch for another object of that name.
            metadata["uid"] = object["metadata"]?["uid"]
            let patch: JSONValue = ["metadata": .object(metadata)]
            let request = APIRequest(
                .patch, try await path(of: try ObjectReference(of: object)),
                body: .init(type: "application/merge-patch+json", bytes: try patch.canonicalBytes()))
            _ = try await unlessMissing { try await send(request) }
        }
    }

    /// Reads an API path such as `/api/v1/namespaces/kube-system`, which may include a query. Returns nil if the object doesn't exist or
    /// the API doesn't serve its kind. A list is read page by page and has only `items`, unless the query has a `limit`.
    public func get(path: String) async throws -> JSONValue? {
        try await reporting("reading \(path)") {
            let request = try APIRequest(target: path)
            do {
                guard request.isUnlimitedList else { return try await send(request).decoded(JSONValue.self) }
                return ["items": .array(try await versionedList(request) { (item: JSONValue) in item }.items)]
            } catch KubernetesAPIError.refused(let failure) where failure.status == 404 {
                return nil
            }
        }
    }
}
