public import ClusterModel

public import struct Foundation.Date

/// Finds the nodes that keep failing to start pods, from kubelet's events. A pod that fails because of its own spec doesn't count.
public enum PodStarts {
    private static let sandboxFailed = "FailedCreatePodSandBox"
    private static let mountFailed = "FailedMount"
    /// Kubelet pulls a pod's images only after it has mounted its volumes and created its sandbox.
    private static let pulling = "Pulling"
    public static let reasons = [sandboxFailed, mountFailed, pulling]

    /// The seconds for which a pod must have failed. Single failures are normal while a node or the API starts.
    private static let minimumDuration = 45.0

    /// Parts of the sandbox errors that a pod's own spec causes: its runtime class, sysctls, limits, profiles, name or extra networks.
    private static let ownSandboxErrors = [
        "no runtime for", "runtimeclass", "sysctl", "/proc/sys/", "oom-killed", "memory limit", "memory.max", "memory.limit_in_bytes",
        "cpu.max", "cpu.cfs_quota", "final child's pid", "init-p", "seccomp", "apparmor", "selinux", "user namespace", "fqdn",
        "sethostname", "network-attachment-definition", "bandwidth", "hostport",
    ]

    struct Failure {
        var node: String
        var pod: PodObservation
        var isMount: Bool
        var message: String
    }

    public static func isAnySlow(among pods: [PodObservation], now: Date) -> Bool {
        pods.contains { $0.isWaitingForSandbox && now.timeIntervalSince1970 - Double($0.traits?.created ?? 0) >= minimumDuration }
    }

    /// Returns one failure for each such node.
    static func failures(of pods: [PodObservation], events: [JSONValue]) -> [Failure] {
        let histories = Dictionary(grouping: events) { $0["involvedObject"]?["uid"]?.text ?? "" }
        let started = pods.filter { $0.podIP != nil && $0.details?.usesHostNetwork != true }
        let lastSuccess = Dictionary(started.map { ($0.node ?? "", Double($0.traits?.created ?? 0)) }, uniquingKeysWith: max)
        var failures: [String: Failure] = [:]
        for pod in pods where pod.isWaitingForSandbox {
            guard let node = pod.node, failures[node] == nil, let history = histories[pod.uid] else { continue }
            // Kubelet's summary of all unmounted volumes has no cause.
            let errors = history.filter { !message(of: $0).hasPrefix("Unable to attach or mount volumes") }
            guard errors.allSatisfy(isNodeError),
                let since = errors.compactMap({ time($0["firstTimestamp"]) }).min(),
                let last = errors.max(by: { time($0["lastTimestamp"]) ?? 0 < time($1["lastTimestamp"]) ?? 0 }),
                (time(last["lastTimestamp"]) ?? 0) - since >= minimumDuration,
                // A node that has started a newer pod works.
                lastSuccess[node] ?? 0 <= since
            else { continue }
            failures[node] = Failure(node: node, pod: pod, isMount: last["reason"]?.text == mountFailed, message: message(of: last))
        }
        return failures.values.sorted { $0.node < $1.node }
    }

    private static func isNodeError(_ event: JSONValue) -> Bool {
        let text = message(of: event).lowercased()
        switch event["reason"]?.text {
        case sandboxFailed?: return !ownSandboxErrors.contains { text.contains($0) }
        case mountFailed?:
            // Users define all other volumes, but Kubernetes adds the one with the service account's token.
            let isToken = text.contains("volume \"kube-api-access-") || text.contains("volume \"default-token-")
            return isToken && !text.contains("not found")
        default: return false
        }
    }

    private static func message(of event: JSONValue) -> String {
        (event["message"]?.text ?? "").replacing("(combined from similar events): ", with: "")
            // Each attempt has another sandbox ID, which would make every report differ from the last.
            .replacing(/\s"[0-9a-f]{64}"/, with: "")
    }

    private static func time(_ value: JSONValue?) -> Double? {
        value?.text.flatMap { try? Date($0, strategy: .iso8601) }?.timeIntervalSince1970
    }
}

extension PodObservation {
    /// Whether the pod has a node, but no sandbox yet.
    fileprivate var isWaitingForSandbox: Bool {
        node != nil && phase == "Pending" && !isEnding && waiting == nil && podIP == nil
    }
}
