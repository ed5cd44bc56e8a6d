import ClusterModel

/// The fields of a core/v1 `Pod` that Slipway reads.
struct PodObject: Decodable, Sendable {
    struct Spec: Decodable, Sendable {
        struct Volume: Decodable, Sendable {
            struct Claim: Decodable, Sendable { var claimName: String }

            var emptyDir: JSONValue?
            var persistentVolumeClaim: Claim?
        }

        var nodeName: String?
        var volumes: [Volume]?
        var terminationGracePeriodSeconds: Int?
        var priorityClassName: String?
        var restartPolicy: String?
        var hostNetwork: Bool?
        var affinity: Affinity?
    }

    struct Affinity: Decodable, Sendable {
        struct Node: Decodable, Sendable { var requiredDuringSchedulingIgnoredDuringExecution: Selector? }
        struct Selector: Decodable, Sendable { var nodeSelectorTerms: [Term]? }
        struct Term: Decodable, Sendable { var matchFields: [Field]? }
        struct Field: Decodable, Sendable { var values: [String]? }

        var nodeAffinity: Node?

        /// Only `metadata.name` can be matched as a field, and that is how a DaemonSet pins each pod to its node.
        var nodeName: String? {
            nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms?.first?.matchFields?.first?.values?.first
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
        struct Terminated: Decodable, Sendable { var exitCode: Int? }
        struct Waiting: Decodable, Sendable {
            var reason: String?
            var message: String?
        }

        var name: String?
        var state: State?
        var lastState: State?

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

    /// Scheduling details, or nil for an ordinary pod that has a node.
    private var details: PodObservation.Details? {
        let hasPriority = ["system-cluster-critical", "system-node-critical"].contains(spec?.priorityClassName)
        // One-off tasks, such as the helper pods of a volume provisioner, are never ready.
        let isService = (spec?.restartPolicy ?? "Always") == "Always"
        let details = PodObservation.Details(
            isCritical: hasPriority && isService, usesHostNetwork: spec?.hostNetwork == true, targetNode: spec?.affinity?.nodeName,
            unschedulable: status?.conditions?.first { $0.type == "PodScheduled" && $0.status == "False" }?.message)
        return details == PodObservation.Details() ? nil : details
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
            usesEmptyDir: spec?.volumes?.contains { $0.emptyDir != nil } ?? false, claims: claims.isEmpty ? nil : claims, waiting: waiting,
            isEnding: metadata.deletionTimestamp != nil,
            gracePeriod: Seconds(metadata.deletionGracePeriodSeconds ?? spec?.terminationGracePeriodSeconds ?? 30),
            finalizers: metadata.finalizers)
        pod.details = details
        pod.crash = containers.lazy.compactMap(\.crash).first
        if pod.isEnding, containers.allSatisfy({ $0.state?.running == nil }) { pod.isStopped = true }
        return pod
    }
}
