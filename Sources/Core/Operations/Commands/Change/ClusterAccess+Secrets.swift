import ClusterModel

extension ClusterAccess {
    /// Rewrites every Secret, so that it is encrypted with the API servers' current key.
    func rewriteSecrets() async throws {
        var next = ""
        repeat {
            let page = try await get(path: "/api/v1/secrets?limit=500\(next.isEmpty ? "" : "&continue=\(next)")")
            next = page?["metadata"]?["continue"]?.text ?? ""
            let paths = (page?["items"]?.elements ?? []).compactMap { object -> String? in
                guard let name = object["metadata"]?["name"]?.text, let space = object["metadata"]?["namespace"]?.text else { return nil }
                return "/api/v1/namespaces/\(space)/secrets/\(name)"
            }
            _ = try await paths.concurrentMap { try await rewrite(path: $0) }
        } while !next.isEmpty
    }
}

extension ClusterAccess {
    /// Deletes the list of CAs that API servers publish for aggregated APIs. They only ever add to it, but recreate it once it is deleted.
    func forgetPublishedAuthorities() async throws {
        try await delete([
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": "extension-apiserver-authentication", "namespace": "kube-system"],
        ])
    }
}
