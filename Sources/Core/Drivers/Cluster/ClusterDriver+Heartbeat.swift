import Bootstrap
import ClusterModel
import Foundation
import Synchronization

extension ClusterDriver {
    private static let heartbeatTimeout: Duration = .seconds(120)
    /// Kubelet compares the node's status with its own every ten seconds. After this long, it would have reported any difference.
    private static let timeToReport: TimeInterval = 15

    private enum KubeletOutcome {
        case reported
        case crashing
    }

    /// Waits for the first heartbeat of a restarted kubelet, which may report not ready. Until then the node shows the old status.
    /// Timestamps have whole seconds, and a heartbeat from the second of the start counts, because the next one takes minutes.
    ///
    /// A restore can take that heartbeat away again, so a kubelet that keeps renewing its lease counts too.
    func waitForHeartbeat(of name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        guard try await cluster.lastHeartbeat(of: name) != nil else { return }
        guard let start = try await kubeletStart(on: name, state: state) else { return }

        let firstRenewal = Mutex<Date?>(nil)
        let restarts = Mutex(ServiceStability([.kubelet]))
        let script = ServiceStability([.kubelet]).script
        let outcome = try await context.poll(every: .milliseconds(500), for: Self.heartbeatTimeout) { lines -> KubeletOutcome? in
            if let heartbeat = try await cluster.lastHeartbeat(of: name), heartbeat >= start {
                return .reported
            }
            if let renewal = try await cluster.lastLeaseRenewal(of: name), renewal >= start {
                let first = firstRenewal.withLock { $0 } ?? renewal
                firstRenewal.withLock { $0 = first }
                guard renewal.timeIntervalSince(first) < Self.timeToReport else { return .reported }
            }
            lines.report("waiting for kubelet's first heartbeat")
            let output = try await machines.run(script, on: name, state: state, doing: "watching kubelet").text
            let stability = restarts.withLock { $0.record(output) }
            return stability == .crashing(.kubelet) ? .crashing : nil
        }
        guard outcome != .reported else { return }

        let cause = outcome == .crashing ? "it keeps crashing" : "it has sent no heartbeat within \(Self.heartbeatTimeout)"
        throw await machines.failure(of: .kubelet, on: name, state: state, doing: "waiting for kubelet to report", cause: cause)
    }

    private func kubeletStart(on name: String, state: ClusterState) async throws -> Date? {
        let script = HostScript(
            .readKubeletStartTime, "date +%s --date \"$(systemctl show --value --property=ActiveEnterTimestamp kubelet)\"")
        let response = try await machines.run(script, on: name, state: state, doing: "reading kubelet's start time")
        let seconds = Double(response.text.trimmingCharacters(in: .whitespacesAndNewlines))
        return seconds.map { Date(timeIntervalSince1970: $0) }
    }
}

extension ClusterAccess {
    fileprivate func lastHeartbeat(of name: String) async throws -> Date? {
        let node = try await get(path: "/api/v1/nodes/\(name)")
        let conditions = node?["status"]?["conditions"]?.elements ?? []
        let ready = conditions.first { $0["type"]?.text == "Ready" }
        return ready?["lastHeartbeatTime"]?.text.flatMap { try? Date($0, strategy: .iso8601) }
    }

    fileprivate func lastLeaseRenewal(of name: String) async throws -> Date? {
        let lease = try await get(path: "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/\(name)")
        guard let time = lease?["spec"]?["renewTime"]?.text else { return nil }
        // The time has microseconds, which the parser may reject.
        return try? Date("\(time.prefix(19))Z", strategy: .iso8601)
    }
}
