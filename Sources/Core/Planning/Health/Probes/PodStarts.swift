public import ClusterModel

public import struct Foundation.Date

/// Finds the nodes that keep failing to start pods. An error's text doesn't say whether the node or the pod is at fault, so this compares
/// the pods that fail with each other, and with those that run.
public enum PodStarts {
    enum Stage { case mount, sandbox, pull, container }

    struct Failure {
        var node: String
        var pod: PodObservation
        var stage: Stage
        var message: String
    }

    /// Pods that were made from one template, or a single pod without a controller.
    private struct Owner: Hashable {
        var namespace: String
        var name: String
        var revision: String?

        init(_ pod: PodObservation) {
            namespace = pod.namespace
            name = pod.controller.map { "\($0.kind)/\($0.name)" } ?? pod.name
            // An operator may give each of its pods another spec.
            revision = pod.controller?.isBuiltIn == true ? pod.labels["controller-revision-hash"] : pod.name
        }
    }

    private static let sandboxFailed = "FailedCreatePodSandBox"
    private static let mountFailed = "FailedMount"
    /// Kubelet pulls a pod's images only after it has mounted its volumes and created its sandbox.
    private static let pulling = "Pulling"
    public static let reasons = [sandboxFailed, mountFailed, pulling]

    /// The seconds for which a pod must have failed. Single failures are normal while a node or the API starts.
    private static let minimumDuration = 45.0

    public static func isAnySlow(among pods: [PodObservation], now: Date) -> Bool {
        pods.contains { $0.isWaitingForSandbox && now.timeIntervalSince1970 - Double($0.created) >= minimumDuration }
    }

    /// Returns one failure for each such node.
    /// - Parameter now: The control plane's time, as a Unix time.
    static func failures(of pods: [PodObservation], events: [JSONValue], now: Int?) -> [Failure] {
        let all = sandboxFailures(of: pods, events: events) + containerFailures(of: pods, now: now)
        guard !all.isEmpty else { return [] }
        let working = nodesByOwner(pods)
        return Dictionary(grouping: all, by: \.node).sorted { $0.key < $1.key }.compactMap { node, failures in
            let alike = Dictionary(grouping: failures, by: \.gist).sorted { $0.key < $1.key }.map(\.value)
            // A RuntimeClass may have been deleted since the other pods started.
            let comparable = failures.filter { $0.pod.details?.sandboxSettings?["runtimeClassName"] == nil }
            return comparable.first { working[Owner($0.pod)]?.contains { $0 != node } == true }
                ?? alike.first(where: haveNothingInCommon)?.first
        }
    }

    /// Returns the pods whose node can't pull an image that pods of the same template run on another node. That node may have had the
    /// image for long, so the registry may be at fault too.
    static func pullFailures(of pods: [PodObservation], now: Int?) -> [Failure] {
        guard let now else { return [] }
        let failing = pods.filter { $0.details?.unpulledImage != nil && !$0.isEnding && Double(now - $0.created) >= minimumDuration }
        guard !failing.isEmpty else { return [] }
        let working = nodesByOwner(pods)
        return failing.compactMap { pod in
            guard let node = pod.node, working[Owner(pod)]?.contains(where: { $0 != node }) == true else { return nil }
            return Failure(node: node, pod: pod, stage: .pull, message: pod.waiting ?? "")
        }
    }

    private static func nodesByOwner(_ pods: [PodObservation]) -> [Owner: Set<String>] {
        var nodes: [Owner: Set<String>] = [:]
        for pod in pods where pod.isServing { nodes[Owner(pod), default: []].insert(pod.node ?? "") }
        return nodes
    }

    /// Returns whether only their node can explain why these pods fail with the same error.
    private static func haveNothingInCommon(_ failures: [Failure]) -> Bool {
        let pods = failures.map(\.pod).uniqued(by: Owner.init)
        let isOneTeam = Set(pods.map(\.namespace)).count == 1
        guard failures.first?.stage != .container else { return !isOneTeam && Set(pods.map(\.details?.uncreatedImage)).count > 1 }
        let settings = pods.map { $0.details?.sandboxSettings ?? [:] }
        // One user may repeat a mistake with other values.
        return !(settings.first ?? [:]).contains { name, value in settings.allSatisfy { isOneTeam ? $0[name] != nil : $0[name] == value } }
    }

    private static func containerFailures(of pods: [PodObservation], now: Int?) -> [Failure] {
        guard let now else { return [] }
        return pods.compactMap { pod in
            guard pod.details?.uncreatedImage != nil, let node = pod.node, !pod.isEnding, Double(now - pod.created) >= minimumDuration
            else { return nil }
            return Failure(node: node, pod: pod, stage: .container, message: withoutIDs(pod.waiting ?? ""))
        }
    }

    private static func sandboxFailures(of pods: [PodObservation], events: [JSONValue]) -> [Failure] {
        guard !events.isEmpty else { return [] }
        let histories = Dictionary(grouping: events) { $0["involvedObject"]?["uid"]?.text ?? "" }
        let started = pods.filter { $0.podIP != nil && $0.details?.usesHostNetwork != true }
        let lastSuccess = Dictionary(started.map { ($0.node ?? "", Double($0.created)) }, uniquingKeysWith: max)
        return pods.filter(\.isWaitingForSandbox).compactMap { pod in
            guard let node = pod.node, let history = histories[pod.uid] else { return nil }
            // Kubelet's summary of all unmounted volumes has no cause.
            let errors = history.filter { !message(of: $0).hasPrefix("Unable to attach or mount volumes") }
            guard errors.allSatisfy(isOfSandbox), let since = errors.compactMap({ time($0["firstTimestamp"]) }).min(),
                let last = errors.max(by: { time($0["lastTimestamp"]) ?? 0 < time($1["lastTimestamp"]) ?? 0 }),
                (time(last["lastTimestamp"]) ?? 0) - since >= minimumDuration,
                // A node that has started a newer pod works.
                lastSuccess[node] ?? 0 <= since
            else { return nil }
            return Failure(node: node, pod: pod, stage: last["reason"]?.text == mountFailed ? .mount : .sandbox, message: message(of: last))
        }
    }

    /// Returns whether the event is about the sandbox, or the token's volume that Kubernetes adds. Users define all other volumes.
    private static func isOfSandbox(_ event: JSONValue) -> Bool {
        guard event["reason"]?.text == mountFailed else { return event["reason"]?.text == sandboxFailed }
        let text = message(of: event)
        // A service account that was deleted has no token.
        return text.contains(/volume "(kube-api-access|default-token)-/) && !text.contains("not found")
    }

    private static func message(of event: JSONValue) -> String {
        withoutIDs((event["message"]?.text ?? "").replacing("(combined from similar events): ", with: ""))
    }

    /// Each attempt has other IDs, which would make every report differ from the last.
    private static func withoutIDs(_ message: String) -> String { message.replacing(/\s"[0-9a-f]{64}"/, with: "") }

    private static func time(_ value: JSONValue?) -> Double? {
        value?.text.flatMap { try? Date($0, strategy: .iso8601) }?.timeIntervalSince1970
    }
}

extension PodStarts.Failure {
    /// The error without the names, paths and numbers that differ from pod to pod.
    fileprivate var gist: String {
        message.split(separator: " ").filter { word in !word.contains { $0.isNumber || "/-_".contains($0) } && word != "\"\(pod.name)\"" }
            .joined(separator: " ")
    }
}

extension PodObservation {
    /// Whether the pod has a node, but no sandbox yet.
    fileprivate var isWaitingForSandbox: Bool {
        node != nil && phase == "Pending" && !isEnding && waiting == nil && podIP == nil
    }
}

extension PodObservation.Controller {
    fileprivate var isBuiltIn: Bool { ["v1", "apps/v1", "batch/v1"].contains(apiVersion) }
}
