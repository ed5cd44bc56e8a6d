public import ClusterModel

extension KubernetesClient {
    public func version() async throws -> String {
        try await reporting("asking for the API's version") {
            try await send(APIRequest(.get, "/version")).decoded(VersionObject.self).gitVersion
        }
    }

    public func metrics() async throws -> String {
        try await reporting("reading the API server's metrics") {
            String(decoding: try await send(APIRequest(.get, "/metrics")).body, as: UTF8.self)
        }
    }

    /// An empty patch: the API server writes nothing for it unless what is stored is not as it would write it now, for example encrypted
    /// with an older key.
    public func rewrite(path: String) async throws {
        try await reporting("rewriting \(path)") {
            var request = try APIRequest(target: path)
            request.method = .patch
            request.body = .init(type: "application/merge-patch+json", bytes: Array("{}".utf8))
            request.carriesSecret = true
            _ = try await unlessMissing { try await send(request) }
        }
    }

    /// `path` as the API writes it, `/api/v1/namespaces/kube-system`; it may have a query. Nil also when the API does
    /// not serve such objects at all.
    public func get(path: String) async throws -> JSONValue? {
        try await reporting("reading \(path)") {
            let request = try APIRequest(target: path)
            do {
                return try await send(request).decoded(JSONValue.self)
            } catch KubernetesAPIError.refused(let failure) where failure.status == 404 {
                return nil
            }
        }
    }
}
