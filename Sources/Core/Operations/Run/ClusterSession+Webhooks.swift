import ClusterModel
import Drivers
import Planning

/// Announces the webhooks that `WebhookGate` sets aside, and puts them back.
extension ClusterSession {
    /// The time for a webhook's pods to be replaced, pull their images and start.
    private static let webhookTimeout = Duration.seconds(180)

    func addingWebhookNotice(to plan: Plan, state: ClusterState, seen: Observation) async -> Plan {
        guard plan.startsNodes, state.etcd.isInitialised,
            WebhookExemption.isSupported(by: state.heldVersion ?? state.desired.spec.kubernetesVersion)
        else { return plan }
        var plan = plan
        guard seen.cluster.api.status == .ready, let blockers = try? await blockingWebhooks(in: state.refreshed(by: seen.cloud)) else {
            plan.notes = (plan.notes ?? []) + ["a webhook that blocks the cluster while its pods are down is set aside until they run"]
            return plan
        }
        for entry in blockers {
            plan.warnings.append(
                "the webhook \(entry.webhook.name) fails closed and doesn't answer, so it is set aside for the cluster's own requests, "
                    + "and put back at the end")
        }
        return plan
    }

    private func blockingWebhooks(in state: ClusterState) async throws -> [ServedWebhooks.Entry] {
        let cluster = try await clusterAccess(state)
        let served = try await cluster.served(among: cluster.admissionWebhooks())
        return served.blockers(among: served.entries).isEmpty ? [] : served.blockers(among: try await cluster.down(among: served.entries))
    }

    /// Puts back the webhooks that this command or an earlier one has set aside.
    /// - Parameter waits: Whether to give their pods time to start first.
    /// - Throws: `.failed` if the nodes can't work, because a webhook that was waited for is still down.
    func putWebhooksBack(in state: ClusterState, waits: Bool) async throws {
        let cluster = try await clusterAccess(state)
        let aside = try await retryingAPI { try await cluster.admissionWebhooks().filter(\.isSetAside) }
        guard !aside.isEmpty else { return }
        let served = try await retryingAPI { try await cluster.served(among: aside) }
        var down = waits ? try await retryingAPI { try await cluster.down(among: served.entries) } : []
        let expected = down.filter { $0.podLabels != nil }
        if !expected.isEmpty {
            context.say("waiting for the pods of the webhook \(TerminalText.listed(expected.map(\.webhook.name), atMost: 3))")
            let answer = try await context.run.poll(every: .seconds(2), for: Self.webhookTimeout, onTransientError: { _ in }) {
                try await cluster.down(among: expected).isEmpty ? true : nil
            }
            // The API calls a webhook through kube-proxy, which learns of the pods a moment later.
            if answer != nil { try await context.run.pause(.seconds(3)) }
            down = try await retryingAPI { [down] in try await cluster.down(among: down) }
        }
        try await retryingAPI { try await cluster.patchConfigurations(of: aside, WebhookExemption.patch(removing:from:)) }
        for webhook in aside { context.say("the webhook \(webhook.name) was set aside, and is back") }
        for entry in down {
            let cause = "the webhook \(entry.webhook.name) still doesn't answer, and refuses requests"
            let remedy = entry.webhook.remedy(in: state)
            guard !served.blocksNodes(entry) else {
                throw SlipwayError(
                    .failed, at: Address(.cluster, state.name), doing: "verifying the result", cause: "\(cause) that nodes depend on",
                    hint: remedy)
            }
            context.say("warning: \(cause); \(remedy)")
        }
    }

    private func retryingAPI<Value: Sendable>(_ call: @Sendable () async throws -> Value) async throws -> Value {
        let value = try await context.run.poll(every: .seconds(1), for: .seconds(10), acts: true, onTransientError: { _ in }) {
            try await call()
        }
        if let value { return value }
        return try await call()
    }
}

extension Phases {
    /// - Parameter plans: The plans that ran.
    func putWebhooksBack(after plans: [Plan]) async throws {
        let state = try await open.session.known()
        guard ![.stop, .delete].contains(run.command), state.etcd.isInitialised else { return }
        let seen = try await open.lastObservation()
        guard seen.cluster.api.status == .ready || plans.contains(where: \.startsNodes) else { return }
        // Only a run records the machines' current addresses.
        try await open.putWebhooksBack(in: plans.allSatisfy(\.isEmpty) ? state.refreshed(by: seen.cloud) : state, waits: true)
    }
}
