import ClusterModel

/// The effects of losing all pods of a webhook that fails closed.
extension LossAnalysis {
    /// Returns the fates without the replacements that such a webhook refuses, and a finding for each webhook that goes down.
    func applyingWebhooks(to fates: [Fate], assumingConditionsMatch: Bool) -> (fates: [Fate], findings: [Finding]) {
        let entries = webhooks.entries.filter { assumingConditionsMatch || !$0.webhook.hasConditions }
        guard !entries.isEmpty else { return (fates, []) }
        let outcomes = Dictionary(fates.map { ($0.pod, $0.outcome) }) { $1 }
        let down = entries.map { (entry: $0, pods: servers(of: $0)) }.filter { $0.pods.allSatisfy { outcomes[$0] != nil } }
        func blocks(_ entry: ServedWebhooks.Entry, _ pod: Int) -> Bool {
            let requests = AdmissionRequest.replacingPod(in: pods[pod].namespace, labels: pods[pod].labels)
            return webhooks.intercepts(entry, anyOf: AdmissionRequest.ofRunningCluster + requests)
        }
        var stuck = down
        func returns(_ pod: Int) -> Bool { outcomes[pod] == .moves && !stuck.contains { blocks($0.entry, pod) } }
        while let free = stuck.firstIndex(where: { $0.pods.contains(where: returns) }) { stuck.remove(at: free) }

        var fates = fates
        var blocking = Set<String>()
        for index in fates.indices where fates[index].outcome == .moves {
            guard let name = stuck.first(where: { blocks($0.entry, fates[index].pod) })?.entry.webhook.name else { continue }
            fates[index].outcome = .waits
            fates[index].cause = .webhook(name)
            blocking.insert(name)
        }
        // A webhook that is down already is no effect of the loss.
        let findings = down.filter { !$0.pods.isEmpty }.map { entry, servers -> Finding in
            let staysDown = stuck.contains { $0.entry == entry }
            let isAccepted = !blocking.contains(entry.webhook.name) && servers.allSatisfy { allowsDowntime(pods[$0]) }
            return Finding(
                kind: .webhook, isOutage: staysDown && !isAccepted, subject: "webhook \(entry.webhook.name)",
                effect: "loses its last ready pod, and refuses requests \(staysDown ? "for good" : "until that is replaced")",
                remedy: "run its pods in several zones, and exclude its own namespace with a namespaceSelector")
        }
        return (fates, findings)
    }

    private func servers(of entry: ServedWebhooks.Entry) -> [Int] {
        guard let labels = entry.podLabels else { return [] }
        return index.matching(LabelSelector(matchLabels: labels), in: [entry.service.namespace]).filter(isServing)
    }
}

extension ServedWebhooks {
    var hasConditions: Bool { entries.contains(where: \.webhook.hasConditions) }
}
