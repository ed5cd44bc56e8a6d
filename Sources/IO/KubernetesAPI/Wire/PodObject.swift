import ClusterModel
import Foundation

/// The fields of a core/v1 `Pod` that Slipway reads.
struct PodObject: Decodable, Sendable {
    struct Spec: Decodable, Sendable {
        struct Volume: Decodable, Sendable {
            struct Claim: Decodable, Sendable { var claimName: String }

            var name: String?
            var emptyDir: JSONValue?
            var persistentVolumeClaim: Claim?
        }

        struct Container: Decodable, Sendable {
            struct Resources: Decodable, Sendable {
                var requests: [String: String]?
                var limits: [String: String]?
            }
            struct Port: Decodable, Sendable {
                var hostIP: String?
                var containerPort: Int?
                var hostPort: Int?
                var `protocol`: String?
            }

            var resources: Resources?
            var ports: [Port]?
            var restartPolicy: String?
        }

        var nodeName: String?
        var containers: [Container]?
        var tolerations: [PodPlacement.Toleration]?
        var nodeSelector: [String: String]?
        var volumes: [Volume]?
        var terminationGracePeriodSeconds: Int?
        var priorityClassName: String?
        var restartPolicy: String?
        var hostNetwork: Bool?
        var affinity: Affinity?
        var initContainers: [Container]?
        var resources: Container.Resources?
        var overhead: [String: String]?
        var topologySpreadConstraints: [TopologyTerm]?
        var priority: Int?
        var schedulerName: String?
        var resourceClaims: [JSONValue]?
        var preemptionPolicy: String?
        var securityContext: JSONValue?
        var dnsConfig: JSONValue?
        var runtimeClassName: String?
        var hostUsers: Bool?
        var setHostnameAsFQDN: Bool?
    }

    struct Affinity: Decodable, Sendable {
        struct Node: Decodable, Sendable { var requiredDuringSchedulingIgnoredDuringExecution: Selector? }
        struct Pods: Decodable, Sendable { var requiredDuringSchedulingIgnoredDuringExecution: [TopologyTerm]? }
        struct Selector: Decodable, Sendable { var nodeSelectorTerms: [Term]? }
        struct Term: Decodable, Sendable {
            var matchExpressions: [Expression]?
            var matchFields: [Expression]?
        }
        struct Expression: Decodable, Sendable {
            var key: String?
            var `operator`: String?
            var values: [String]?

            /// Returns nil for a numeric comparison, which is assumed to match.
            func requirement(on label: String?) -> LabelSelector.Requirement? {
                guard let label, let known = LabelSelector.Requirement.Operator(rawValue: self.operator ?? "") else { return nil }
                return LabelSelector.Requirement(key: label, operator: known, values: values)
            }
        }

        var nodeAffinity: Node?
        var podAffinity: Pods?
        var podAntiAffinity: Pods?

        private var terms: [Term] { nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [] }

        var comparesNumbers: Bool { terms.flatMap { $0.matchExpressions ?? [] }.contains { $0.requirement(on: $0.key) == nil } }

        /// Only `metadata.name` can be matched as a field, and that is how a DaemonSet pins each pod to its node.
        var nodeName: String? { terms.first?.matchFields?.first?.values?.first }

        /// The terms as label selectors. A node's host name label equals its name.
        var selectors: [LabelSelector] {
            terms.map { term in
                let labels = (term.matchExpressions ?? []).compactMap { $0.requirement(on: $0.key) }
                let names = (term.matchFields ?? []).compactMap { $0.requirement(on: "kubernetes.io/hostname") }
                return LabelSelector(matchExpressions: labels + names)
            }
        }
    }

    struct Status: Decodable, Sendable {
        var phase: String?
        var podIP: String?
        var conditions: [ConditionObject]?
        var initContainerStatuses: [Container]?
        var containerStatuses: [Container]?
    }

    struct Container: Decodable, Sendable {
        struct State: Decodable, Sendable {
            var waiting: Waiting?
            var running: JSONValue?
            var terminated: Terminated?
        }
        struct Terminated: Decodable, Sendable {
            var exitCode: Int?
            var reason: String?
        }
        struct Waiting: Decodable, Sendable {
            var reason: String?
            var message: String?
        }

        var name: String?
        var image: String?
        var state: State?
        var lastState: State?
        var restartCount: Int?

        /// The runtime reports a container that ended with its machine as `Unknown`. That one restart says nothing about the container.
        var hasRestartedByItself: Bool { restartCount ?? 0 > (lastState?.terminated?.reason == "Unknown" ? 1 : 0) }

        /// The last crash, if the container has just failed or is waiting to restart.
        var crash: PodObservation.Crash? {
            let failure = state?.terminated?.exitCode.flatMap { $0 == 0 ? nil : $0 }
            let code = state?.waiting?.reason == "CrashLoopBackOff" ? lastState?.terminated?.exitCode : failure
            return code.map { PodObservation.Crash(container: name ?? "", exitCode: $0) }
        }
    }

    var metadata: ObjectMetadata
    var spec: Spec?
    var status: Status?
}

extension PodObject {
    private var containers: [Container] { (status?.initContainerStatuses ?? []) + (status?.containerStatuses ?? []) }

    /// The reason of the first waiting container that has a message. Containers that merely haven't started explain nothing.
    private var waiting: String? {
        containers.compactMap(\.state?.waiting).first { $0.message?.isEmpty == false }.map {
            [$0.reason, $0.message].compactMap(\.self).joined(separator: ": ")
        }
    }

    /// One-off tasks, such as the helper pods of a volume provisioner, are never ready.
    private var isService: Bool { (spec?.restartPolicy ?? "Always") == "Always" }

    private var traits: PodObservation.Traits {
        let created = metadata.creationTimestamp.flatMap { try? Date($0, strategy: .iso8601) }
        var traits = PodObservation.Traits(
            created: Int(created?.timeIntervalSince1970 ?? 0), runsOnce: !isService,
            allowsDowntime: metadata.annotations?[Application.exemptionAnnotation] == "true",
            placement: PodPlacement(
                tolerations: spec?.tolerations ?? [], nodeSelector: spec?.nodeSelector ?? [:], affinity: spec?.affinity?.selectors ?? []),
            requests: requests)
        traits.rules = schedulingRules
        traits.readySince = readySince
        traits.unreadySince = unreadySince
        traits.deletionTime = metadata.deletionTimestamp.flatMap { try? Int(Date($0, strategy: .iso8601).timeIntervalSince1970) }
        if status?.containerStatuses?.contains(where: \.hasRestartedByItself) == true { traits.hasRestarted = true }
        return traits
    }

    /// A container without a probe can restart so quickly that the condition never changes.
    private var readySince: Int? {
        guard let ready = status?.conditions?.first(where: { $0.type == "Ready" && $0.status == "True" }) else { return nil }
        let times: [String?] = [ready.lastTransitionTime] + containers.map { $0.state?.running?["startedAt"]?.text }
        return times.compactMap(\.self).max().flatMap { try? Int(Date($0, strategy: .iso8601).timeIntervalSince1970) }
    }

    private var unreadySince: Int? {
        let condition = status?.conditions?.first { $0.type == "Ready" && $0.status == "False" }
        return condition?.lastTransitionTime.flatMap { try? Int(Date($0, strategy: .iso8601).timeIntervalSince1970) }
    }

    /// Honors the annotations with which owners tell cluster-autoscaler that the data is expendable.
    private var hasEmptyDirData: Bool {
        let key = "cluster-autoscaler.kubernetes.io/safe-to-evict"
        let expendable = metadata.annotations?["\(key)-local-volumes"]?.components(separatedBy: ",") ?? []
        return metadata.annotations?[key] != "true"
            && (spec?.volumes ?? []).contains { $0.emptyDir != nil && !expendable.contains($0.name ?? "") }
    }

    /// Nil for an ordinary pod that has started.
    private var details: PodObservation.Details? {
        let hasPriority = ["system-cluster-critical", "system-node-critical"].contains(spec?.priorityClassName)
        var details = PodObservation.Details(
            isCritical: hasPriority && isService, usesHostNetwork: spec?.hostNetwork == true, targetNode: spec?.affinity?.nodeName,
            unschedulable: status?.conditions?.first { $0.type == "PodScheduled" && $0.status == "False" }?.message)
        if status?.phase == "Pending", status?.podIP == nil { details.sandboxSettings = sandboxSettings }
        details.uncreatedImage = containers.first { $0.state?.waiting?.reason == "CreateContainerError" }?.image
        details.unpulledImage = containers.first { ["ErrImagePull", "ImagePullBackOff"].contains($0.state?.waiting?.reason) }?.image
        details.forwardedPorts = forwardedPorts
        let isStarting = details.sandboxSettings != nil || details.uncreatedImage != nil || details.unpulledImage != nil
        let isOrdinary = !isStarting && details.forwardedPorts == nil
        return isOrdinary && details == PodObservation.Details() ? nil : details
    }

    var observation: PodObservation {
        let claims = spec?.volumes?.compactMap(\.persistentVolumeClaim?.claimName) ?? []
        var pod = PodObservation(
            namespace: metadata.namespace ?? "", name: metadata.name, uid: metadata.uid ?? "",
            node: spec?.nodeName.flatMap { $0.isEmpty ? nil : $0 }, phase: status?.phase ?? "",
            isReady: status?.conditions?.contains { $0.type == "Ready" && $0.status == "True" } ?? false,
            podIP: status?.podIP.flatMap { $0.isEmpty ? nil : $0 }, labels: metadata.labels ?? [:],
            controller: metadata.ownerReferences?.first { $0.controller == true }.map {
                .init(apiVersion: $0.apiVersion, kind: $0.kind, name: $0.name)
            },
            isMirror: metadata.annotations?["kubernetes.io/config.mirror"] != nil,
            usesEmptyDir: hasEmptyDirData, claims: claims.isEmpty ? nil : claims, waiting: waiting,
            isEnding: metadata.deletionTimestamp != nil,
            gracePeriod: Seconds(metadata.deletionGracePeriodSeconds ?? spec?.terminationGracePeriodSeconds ?? 30),
            finalizers: metadata.finalizers)
        pod.details = details
        pod.traits = traits
        pod.crash = containers.lazy.compactMap(\.crash).first
        if pod.isEnding, containers.allSatisfy({ $0.state?.running == nil }) { pod.isStopped = true }
        return pod
    }
}
