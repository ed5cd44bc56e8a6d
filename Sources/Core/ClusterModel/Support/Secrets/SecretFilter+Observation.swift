extension SecretFilter {
    /// Returns the observation without secrets in the messages of machines, pods and the API. Plan files and the keeper store those.
    /// Names and labels stay as they are, because the planner needs them.
    public func hiding(_ original: Observation) -> Observation {
        var seen = original
        for case (let machine, .unreachable(var reason)) in seen.hosts {
            reason.text = hiding(reason.text)
            seen.hosts[machine] = .unreachable(reason: reason)
        }
        seen.cluster.api = hiding(seen.cluster.api)
        seen.cluster.controlPlane = seen.cluster.controlPlane.mapValues { hiding($0) }
        seen.cluster.names = seen.cluster.names.map { hiding($0) }
        seen.cluster.helmFailure = seen.cluster.helmFailure.map { hiding($0) }
        if let blocked = seen.cluster.blockedAPI { seen.cluster.blockedAPI?.cause = hiding(blocked.cause) }
        for (index, pod) in (original.cluster.workload?.pods ?? []).enumerated() {
            if let waiting = pod.waiting { seen.cluster.workload?.pods[index].waiting = hiding(waiting) }
        }
        return seen
    }

    private func hiding(_ health: APIHealth) -> APIHealth { APIHealth(status: health.status, details: health.details.map { hiding($0) }) }
}
