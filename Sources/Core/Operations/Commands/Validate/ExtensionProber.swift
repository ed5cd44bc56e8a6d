import ClusterModel
import Drivers
import Planning

/// Tests the admission webhooks, and repeats the reads that the API servers' metrics show to have failed.
struct ExtensionProber: Sendable {
    let access: any ClusterAccess

    /// Returns the change that records the results.
    func results(errors read: @escaping @Sendable () async throws -> APIErrors) async throws -> @Sendable (inout Probes.API) -> Void {
        try await withChildTasks { tasks in
            let reading = tasks.start { try await read() }
            let webhooks = try await access.admissionWebhooks()
            let closed = webhooks.filter(\.failsClosed)
            let dead = try await closed.filter { $0.service != nil }.uniqued(by: \.service?.title)
                .concurrentMap { try await hasReadyEndpoint($0.service) ? nil : $0 }.compactMap(\.self)
            let errors = try await reading.value
            let unreadable = tasks.start { try await unreadableResources(after: errors) }
            let live = closed.filter { webhook in !dead.contains { $0.service?.title == webhook.service?.title } }
            let (failures, slow, untested) = try await dryRuns(of: live, after: errors)
            let resources = try await unreadable.value
            return { api in
                api.webhooks = webhooks
                api.deadWebhooks = dead
                api.unreadableResources = resources
                api.webhookFailures.merge(failures) { $1 }
                api.slowWebhooks = slow
                api.untestedWebhooks = untested
            }
        }
    }

    // MARK: Admission

    private func hasReadyEndpoint(_ service: AdmissionWebhook.Service?) async throws -> Bool {
        guard let service, service.hasValidName else { return false }
        let slices = try await access.endpointSlices(matching: "kubernetes.io/service-name%3D\(service.name)", in: service.namespace)
        if !slices.flatMap(PublishedService.readyEntries).isEmpty { return true }
        return try await access.get(path: service.path)?["spec"]?["type"] == "ExternalName"
    }

    private func dryRuns(of webhooks: [AdmissionWebhook], after errors: APIErrors) async throws -> (
        failures: [String: String], slow: [AdmissionWebhook], untested: [AdmissionWebhook]
    ) {
        guard !webhooks.isEmpty else { return ([:], [], []) }
        let samples = WebhookSamples(namespaces: try await access.namespaceLabels())
        let requests = try await webhooks.concurrentMap(atOnce: 4) { webhook -> APIProbeRequest? in
            if let request = samples.request(reaching: webhook) { return request }
            return errors.failedWebhooks.contains(webhook.name) ? try await requestWithExistingObject(reaching: webhook, samples) : nil
        }
        let distinct = requests.compactMap(\.self).reduce(into: [APIProbeRequest]()) { if !$0.contains($1) { $0.append($1) } }
        let refusals = try await distinct.concurrentMap(atOnce: 4) { try await access.probe($0) ?? "" }
        let failures = refusals.compactMap { refusal in APIProbeRequest.uncallableWebhook(in: refusal).map { ($0, refusal) } }
        func isUnnamedTimeout(_ refusal: String) -> Bool {
            ProbeRules.isOutage(refusal) && APIProbeRequest.uncallableWebhook(in: refusal) == nil
        }
        let timedOut = zip(distinct, refusals).filter { isUnnamedTimeout($1) }.map(\.0)
        let slow = zip(webhooks, requests).filter { $1.map(timedOut.contains) == true }.map(\.0)
        let silent = errors.failedWebhooks.subtracting(errors.answeringWebhooks)
        return (
            Dictionary(failures) { first, _ in first }, slow,
            zip(webhooks, requests).filter { $1 == nil && silent.contains($0.name) }.map(\.0)
        )
    }

    private func requestWithExistingObject(reaching webhook: AdmissionWebhook, _ samples: WebhookSamples) async throws -> APIProbeRequest? {
        for (group, resource) in WebhookSamples.resources(of: webhook) {
            // A list that fails has a test of its own.
            guard let root = try await access.root(of: group), let list = try? await access.get(path: "\(root)/\(resource)?limit=20") else {
                continue
            }
            if let request = samples.request(reaching: webhook, among: list, group: group, resource: resource, root: root) {
                return request
            }
        }
        return nil
    }

    // MARK: Conversion and storage

    private func unreadableResources(after errors: APIErrors) async throws -> [Probes.UnreadableResource] {
        try await errors.unconverted.union(errors.unreadable).sorted().concurrentMap(atOnce: 4) { name -> Probes.UnreadableResource? in
            let needsConversion = errors.unconverted.contains(name)
            for path in try await listPaths(of: name, inAllVersions: needsConversion) {
                do {
                    _ = try await access.metadata(at: path)
                } catch let error as SlipwayError {
                    return Probes.UnreadableResource(name, error: error.cause, needsConversion: needsConversion)
                }
            }
            return nil
        }.compactMap(\.self)
    }

    /// Returns no path for a resource that is no longer served.
    private func listPaths(of name: String, inAllVersions: Bool) async throws -> [String] {
        let plural = name.prefix { $0 != "." }
        let group = String(name.drop { $0 != "." }.dropFirst())
        guard inAllVersions else { return try await access.root(of: group).map { ["\($0)/\(plural)"] } ?? [] }
        let definition = try await access.get(path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/\(name)")
        return (definition?["spec"]?["versions"]?.elements ?? []).filter { $0["served"] == true }.compactMap { $0["name"]?.text }
            .map { "/apis/\(group)/\($0)/\(plural)" }
    }
}

extension ClusterAccess {
    /// Returns the path of an API group's preferred version, or nil if the API doesn't serve the group.
    func root(of group: String) async throws -> String? {
        guard !group.isEmpty else { return "/api/v1" }
        return try await get(path: "/apis/\(group)")?["preferredVersion"]?["groupVersion"]?.text.map { "/apis/\($0)" }
    }
}
