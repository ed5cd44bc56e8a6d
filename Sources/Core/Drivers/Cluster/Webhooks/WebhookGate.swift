import ClusterModel
import Planning
import Synchronization

/// Sets aside the webhooks that would keep a cluster from coming up, once in a run. The command puts them back when it ends.
package final class WebhookGate: Sendable {
    enum Scope {
        /// The webhooks that block nodes, or the pods of webhooks.
        case nodes
        /// All webhooks that are down. During a restore, their pods return only after the add-ons have been installed.
        case everything
    }

    private let queue = WorkQueue()
    private let opened = Mutex<Set<Scope>>([])

    package init() {}

    func open(for scope: Scope, in cluster: any ClusterAccess, state: ClusterState, context: StepContext) async throws {
        guard state.canSetWebhooksAside else { return }
        try await queue.run {
            guard !self.opened.withLock({ $0.contains(scope) }) else { return }
            let served = try await cluster.served(among: cluster.admissionWebhooks())
            let down: [ServedWebhooks.Entry]
            let webhooks: [AdmissionWebhook]
            switch scope {
            case .nodes:
                down = try await cluster.downIfAnyCanBlock(served)
                webhooks = served.blockers(among: down).map(\.webhook)
            case .everything:
                down = try await cluster.down(among: served.entries)
                webhooks = down.map(\.webhook)
            }
            if !webhooks.isEmpty {
                for webhook in webhooks where !webhook.isSetAside {
                    context.progress("setting the webhook \(webhook.name) aside until its pods run")
                }
                try await cluster.patchConfigurations(of: webhooks, WebhookExemption(for: down).patch(adding:to:))
                // The API servers learn of the change through a watch.
                try await context.run.pause(.seconds(1))
            }
            self.opened.withLock { _ = $0.insert(scope) }
        }
    }
}
