import ClusterModel

/// The effects of losing all pods of a webhook that fails closed.
extension LossAnalysis {
    private struct ServedWebhook {
        var entry: ServedWebhooks.Entry
        /// Its ready pods before the loss.
        var servers: [Int]
    }

    /// Returns the fates without the replacements that such a webhook refuses, and a finding for each webhook that goes down.
    func applyingWebhooks(to fates: [Fate], assumingConditionsMatch: Bool) -> (fates: [Fate], findings: [Finding]) {
        let entries = webhooks.entries.filter { assumingConditionsMatch || !$0.webhook.hasConditions }
        guard !entries.isEmpty else { return (fates, []) }

        let outcomes = Dictionary(fates.map { ($0.pod, $0.outcome) }, uniquingKeysWith: { _, last in last })
        let served = entries.map { ServedWebhook(entry: $0, servers: servers(of: $0)) }
        let down = served.filter { webhook in webhook.servers.allSatisfy { outcomes[$0] != nil } }
        let stuck = stayingDown(among: down, outcomes: outcomes)

        var fates = fates
        var blocking = Set<String>()
        for index in fates.indices where fates[index].outcome == .moves {
            guard let blocker = stuck.first(where: { blocks($0.entry, replacing: fates[index].pod) }) else { continue }
            let name = blocker.entry.webhook.name
            fates[index].outcome = .waits
            fates[index].cause = .webhook(name)
            blocking.insert(name)
        }

        // A webhook that is down already is no effect of the loss.
        let newlyDown = down.filter { !$0.servers.isEmpty }
        let findings = newlyDown.map { webhook -> Finding in
            let name = webhook.entry.webhook.name
            let staysDown = stuck.contains { $0.entry == webhook.entry }
            let isAccepted = !blocking.contains(name) && webhook.servers.allSatisfy { allowsDowntime(pods[$0]) }
            let duration = staysDown ? "for good" : "until that is replaced"
            return Finding(
                kind: .webhook, isOutage: staysDown && !isAccepted, subject: "webhook \(name)",
                effect: "loses its last ready pod, and refuses requests \(duration)",
                remedy: "run its pods in several zones, and exclude its own namespace with a namespaceSelector")
        }
        return (fates, findings)
    }

    /// A webhook returns once one of its pods moves, and no webhook that is still down blocks that. Its return may free others.
    private func stayingDown(among down: [ServedWebhook], outcomes: [Int: LossForecast.Pod.Outcome]) -> [ServedWebhook] {
        var stuck = down
        func isReplaced(_ pod: Int) -> Bool {
            outcomes[pod] == .moves && !stuck.contains { blocks($0.entry, replacing: pod) }
        }
        while let returning = stuck.firstIndex(where: { $0.servers.contains(where: isReplaced) }) {
            stuck.remove(at: returning)
        }
        return stuck
    }

    private func blocks(_ entry: ServedWebhooks.Entry, replacing pod: Int) -> Bool {
        let requests = AdmissionRequest.replacingPod(in: pods[pod].namespace, labels: pods[pod].labels)
        return webhooks.intercepts(entry, anyOf: AdmissionRequest.ofRunningCluster + requests)
    }

    private func servers(of entry: ServedWebhooks.Entry) -> [Int] {
        guard let labels = entry.podLabels else { return [] }
        return index.matching(LabelSelector(matchLabels: labels), in: [entry.service.namespace]).filter(isServing)
    }
}

extension ServedWebhooks {
    var hasConditions: Bool { entries.contains(where: \.webhook.hasConditions) }
}
