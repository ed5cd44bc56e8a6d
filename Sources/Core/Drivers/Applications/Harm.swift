package import ClusterModel
package import Foundation
package import Planning

/// An application that a change has left below its baseline.
package struct Harm: Sendable {
    package let status: ApplicationStatus
    package let entry: Baseline.Entry

    package var problem: String {
        "\(status.ready) of \(status.wanted) pods of \(status.application) are ready, down from \(entry.ready) before the change"
    }

    /// Returns those of the applications that are harmed now. One that its owner has deleted, exempted or scaled down isn't.
    static func find(among entries: [Baseline.Entry], in cluster: any ClusterAccess, now: Date) async throws -> [Harm] {
        try await entries.concurrentMap(atOnce: 8) { entry -> Harm? in
            let found = try await ApplicationStatus.read(entry.application, discounting: entry.ready, from: cluster)
            guard var status = found?.proven(since: entry, now: Int(now.timeIntervalSince1970)) else { return nil }
            guard let pods = status.pods else { return nil }
            let isExempt = pods.contains { $0.traits?.allowsDowntime == true }
            guard !isExempt else { return nil }

            if status.isCountGuessed {
                status.needs.wanted = max(status.wanted, entry.ready)
            }
            return entry.isHarmed(pods: pods, wanted: status.wanted) ? Harm(status: status, entry: entry) : nil
        }.compactMap(\.self)
    }
}

extension Baseline {
    /// Returns the applications that are below the baseline.
    /// - Parameter pods: all pods of the cluster, if the caller has read them already.
    package func harms(among pods: [PodObservation]? = nil, in cluster: any ClusterAccess, now: Date) async throws -> [Harm] {
        let all =
            if let pods {
                pods
            } else {
                try await cluster.pods(namespace: nil)
            }
        return try await Harm.find(among: suspects(among: all), in: cluster, now: now)
    }

    /// Returns the applications that may be harmed, going by all pods. Only those need their controllers read.
    func suspects(among pods: [PodObservation]) -> [Entry] {
        let all = pods.filter { !$0.isFinished }.byApplication
        return entries.filter { entry in
            let own = all[entry.application] ?? []
            if entry.isHarmed(pods: own, wanted: entry.ready) {
                return true
            }
            return own.contains { entry.isReplacement($0) && $0.traits?.hasRestarted == true }
        }
    }
}
