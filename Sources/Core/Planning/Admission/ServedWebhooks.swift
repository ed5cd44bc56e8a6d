import ClusterModel

/// The webhooks that fail closed and that the cluster's own pods serve. While those pods are down, the webhooks can block their return.
public struct ServedWebhooks: Sendable {
    public struct Entry: Sendable, Equatable {
        public var webhook: AdmissionWebhook
        public var service: AdmissionWebhook.Service
        /// The labels by which the Service selects pods, or nil if the Service doesn't exist.
        public var podLabels: [String: String]?

        public init(_ webhook: AdmissionWebhook, service: AdmissionWebhook.Service, podLabels: [String: String]?) {
            self.webhook = webhook
            self.service = service
            self.podLabels = podLabels
        }
    }

    public var entries: [Entry]
    /// The labels of each namespace.
    let namespaces: [String: [String: String]]

    public init(_ entries: [Entry] = [], namespaces: [String: [String: String]] = [:]) {
        self.entries = entries
        self.namespaces = namespaces
    }

    func intercepts(_ entry: Entry, anyOf requests: [AdmissionRequest]) -> Bool {
        requests.contains { entry.webhook.intercepts($0, namespaces: namespaces) }
    }

    /// Returns whether the nodes and controllers can't come into service while the webhook is down.
    public func blocksNodes(_ entry: Entry) -> Bool { intercepts(entry, anyOf: AdmissionRequest.ofStartingCluster) }

    /// Returns the webhooks that have to be set aside while all of these are down. The others return by themselves, or block nothing
    /// that the cluster needs.
    public func blockers(among down: [Entry]) -> [Entry] {
        func blocks(_ entry: Entry, _ other: Entry) -> Bool {
            other.podLabels.map { intercepts(entry, anyOf: AdmissionRequest.replacingPod(in: other.service.namespace, labels: $0)) } == true
        }
        var aside = down.filter(blocksNodes)
        var waiting = down
        while true {
            let closed = waiting.filter { !aside.contains($0) }
            // A webhook without a Service never returns.
            if let free = waiting.firstIndex(where: { entry in entry.podLabels != nil && !closed.contains { blocks($0, entry) } }) {
                waiting.remove(at: free)
            } else if let blocker = closed.first(where: { blocks($0, $0) })
                ?? closed.first(where: { one in waiting.contains { blocks(one, $0) } })
            {
                aside.append(blocker)
            } else {
                return aside
            }
        }
    }
}
