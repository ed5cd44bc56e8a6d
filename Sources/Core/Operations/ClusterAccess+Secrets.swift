import ClusterModel

extension ClusterAccess {
    /// Has every Secret written again, with the key that the API servers use now.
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
    /// API servers publish the authorities that they trust for aggregated APIs, and only ever add to that list. They write it afresh
    /// once it is deleted.
    func forgetPublishedAuthorities() async throws {
        try await delete([
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": "extension-apiserver-authentication", "namespace": "kube-system"],
        ])
    }
}
