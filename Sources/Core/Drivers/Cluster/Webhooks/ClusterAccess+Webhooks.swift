package import ClusterModel
package import Planning

extension ClusterAccess {
    package func admissionWebhooks() async throws -> [AdmissionWebhook] {
        try await AdmissionWebhook.kinds.concurrentMap { kind in
            let configurations = try await get(path: AdmissionWebhook.listPath(of: kind))?["items"]?.elements ?? []
            return configurations.flatMap { AdmissionWebhook.all(in: $0, of: kind) }
        }.flatMap(\.self)
    }

    /// Returns the labels of each namespace.
    package func namespaceLabels() async throws -> [String: [String: String]] {
        let all = try await metadata(at: "/api/v1/namespaces")
        return Dictionary(all.map { ($0["name"]?.text ?? "", $0["labels"]?.members.compactMapValues(\.text) ?? [:]) }) { $1 }
    }

    /// Returns those of the webhooks that fail closed and depend on pods.
    package func served(among webhooks: [AdmissionWebhook]) async throws -> ServedWebhooks {
        let closed = webhooks.filter(\.failsClosed)
        let services = Array(Set(closed.compactMap(\.service)))
        guard !services.isEmpty else { return ServedWebhooks() }
        let specs = try await services.concurrentMap { $0.hasValidName ? try await get(path: $0.path)?["spec"] : nil }
        let known = Dictionary(uniqueKeysWithValues: zip(services, specs)).compactMapValues(\.self)
        let entries = closed.compactMap { webhook -> ServedWebhooks.Entry? in
            guard let service = webhook.service else { return nil }
            guard let spec = known[service] else { return ServedWebhooks.Entry(webhook, service: service, podLabels: nil) }
            // A Service without a selector leads out of the cluster.
            return spec["selector"].map { ServedWebhooks.Entry(webhook, service: service, podLabels: $0.members.compactMapValues(\.text)) }
        }
        return ServedWebhooks(entries, namespaces: try await namespaceLabels())
    }

    /// Returns the webhooks that no pod serves now. Endpoints don't show that, because they stay as they were while the controllers are down.
    package func down(among entries: [ServedWebhooks.Entry]) async throws -> [ServedWebhooks.Entry] {
        let services = Array(Set(entries.filter { $0.podLabels != nil }.map(\.service)))
        let reached = try await services.concurrentMap { service in
            try await probe(.service(namespace: service.namespace, name: service.name, port: service.port)) == nil ? service : nil
        }
        return entries.filter { !reached.contains($0.service) }
    }

    /// Like `down(among:)`, but asks none unless one could block nodes, because asking a webhook that is down takes seconds.
    package func downIfAnyCanBlock(_ served: ServedWebhooks) async throws -> [ServedWebhooks.Entry] {
        guard !served.blockers(among: served.entries).isEmpty else { return [] }
        return try await down(among: served.entries)
    }

    /// Changes the configurations of these webhooks.
    /// - Parameter change: Returns the patch for a configuration, given the names of its webhooks among them.
    package func patchConfigurations(
        of webhooks: [AdmissionWebhook], _ change: (_ names: Set<String>, _ configuration: JSONValue) -> JSONValue
    ) async throws {
        for (path, own) in Dictionary(grouping: webhooks, by: \.path).sorted(by: { $0.key < $1.key }) {
            guard let configuration = try await get(path: path) else { continue }
            try await patch(path: path, change(Set(own.map(\.name)), configuration))
        }
    }
}

extension ClusterState {
    package var canSetWebhooksAside: Bool { WebhookExemption.isSupported(by: heldVersion ?? desired.spec.kubernetesVersion) }
}
