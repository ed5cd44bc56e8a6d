import ClusterModel
import Drivers
import Planning

/// Puts back the webhooks that `WebhookGate` has set aside.
struct WebhookReturn: Sendable {
    /// The time for a webhook's pods to be replaced, pull their images and start.
    private static let webhookTimeout = Duration.seconds(180)

    let open: OpenCluster

    /// Puts back the webhooks that this command or an earlier one has set aside.
    /// - Parameter waits: Whether to give their pods time to start first.
    /// - Throws: `.failed` if the nodes can't work, because a webhook that was waited for is still down.
    func putBack(in state: ClusterState, waits: Bool) async throws {
        let cluster = try await open.clusterAccess(state)
        let aside = try await retryingAPI { try await cluster.admissionWebhooks().filter(\.isSetAside) }
        guard !aside.isEmpty else { return }
        let served = try await retryingAPI { try await cluster.served(among: aside) }
        var down = waits ? try await retryingAPI { try await cluster.down(among: served.entries) } : []
        let expected = down.filter { $0.podLabels != nil }
        if !expected.isEmpty {
            open.context.say("waiting for the pods of the webhook \(TerminalText.listed(expected.map(\.webhook.name), atMost: 3))")
            let answer = try await open.context.run.poll(every: .seconds(2), for: Self.webhookTimeout, onTransientError: { _ in }) {
                try await cluster.down(among: expected).isEmpty ? true : nil
            }
            // The API calls a webhook through kube-proxy, which learns of the pods a moment later.
            if answer != nil { try await open.context.run.pause(.seconds(3)) }
            down = try await retryingAPI { [down] in try await cluster.down(among: down) }
        }
        try await retryingAPI { try await cluster.patchConfigurations(of: aside, WebhookExemption.patch(removing:from:)) }
        for webhook in aside { open.context.say("the webhook \(webhook.name) was set aside, and is back") }
        for entry in down {
            let cause = "the webhook \(entry.webhook.name) still doesn't answer, and refuses requests"
            let remedy = entry.webhook.remedy(in: state)
            guard !served.blocksNodes(entry) else {
                throw SlipwayError(
                    .failed, at: Address(.cluster, state.name), doing: "verifying the result", cause: "\(cause) that nodes depend on",
                    hint: remedy)
            }
            open.context.say("warning: \(cause); \(remedy)")
        }
    }

    private func retryingAPI<Value: Sendable>(_ call: @Sendable () async throws -> Value) async throws -> Value {
        let value = try await open.context.run.poll(every: .seconds(1), for: .seconds(10), acts: true, onTransientError: { _ in }) {
            try await call()
        }
        if let value { return value }
        return try await call()
    }
}
