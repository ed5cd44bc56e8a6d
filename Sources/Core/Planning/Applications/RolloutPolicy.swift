public import ClusterModel

/// The facts about a controller that decide whether its only pod can be moved by a rollout, which starts the new pod first.
///
/// Slipway begins that rollout with an annotation on the pod template. Raising `replicas` wouldn't do: autoscalers and Git tools reset
/// it, and a crash would leave it raised.
///
/// If there is an `Obstacle`, `PodMove` decides between holding the pod back and evicting it.
public struct RolloutPolicy: Sendable {
    /// A reason why the new pod can't start first. The raw value completes "because".
    public enum Obstacle: String, Sendable, CaseIterable {
        case kind = "only a Deployment can run a second copy"
        case replicas = "the application wants more than one"
        case strategy = "the Deployment's strategy ends the old pod first"
        case paused = "the Deployment is paused"
        case stuck = "the Deployment's rollout is stuck"
        case optedOut = "the Deployment has the annotation slipway.dev/start-first=false"
        case quota = "a quota allows no second pod"
        case owned = "an operator owns the Deployment"
        case claim = "the pod has a volume claim"
        case hostPath = "the pod has a hostPath volume"
        case staysOnNode = "a new pod could start on the cordoned node"
        case placeholder = "the pod has a negative priority"
        case budget = "a disruption budget forbids replacing the pod"
        case noRoom = "no other node may be able to take a second pod"
        case repair = "the pod's machine is broken"
        case waived = "its downtime is allowed"
        case turnedOff = "update.startFirst is false"
        case earlierPlan = "an earlier release saved the plan"

        /// Whether the obstacle often ends by itself, or through the owner's ordinary work. A quota may have room at the drain only because
        /// another application has just lost a pod.
        var mayPass: Bool { [.paused, .stuck, .budget].contains(self) }
    }

    /// The state of a rollout, whoever has begun it.
    public enum Progress: Sendable {
        case none, progressing
        /// The new pods report an error, or the controller has given up on them.
        case stuck
    }

    /// The pod template's annotation. Its value is the old pod's UID, so a rerun begins no second rollout.
    public static let annotation = "slipway.dev/replaced-pod"
    /// With the value `false` on a Deployment, its only pod is evicted. Slipway still waits for the replacement.
    public static let startFirstAnnotation = "slipway.dev/start-first"
    public static let revisionAnnotation = "deployment.kubernetes.io/revision"

    /// The reasons of a Deployment's `Progressing` condition while it waits for new pods.
    private static let awaitingReasons = ["NewReplicaSetCreated", "FoundNewReplicaSet", "ReplicaSetUpdated"]

    /// The value of `annotation`.
    public let replacedPod: String?
    /// The controller's reason for not creating a pod, such as a quota.
    public let failure: String?
    /// Whether the status describes the controller's current spec.
    public let isObserved: Bool
    /// Whether all pods have the current template.
    public let isSettled: Bool
    /// Whether a rollout has yet to replace pods, or to see the last new one ready.
    public let isRollingOut: Bool
    /// The name of the newest revision, and the number of pods that have it.
    public let updated: (revision: String, count: Int)
    /// Nil for other kinds.
    public let statefulSetRevision: StatefulSetRevision?
    private let isOverdue: Bool
    private let resourceVersion: JSONValue?
    private let controllerObstacle: Obstacle?

    /// - Parameter controller: the application's object, if it exists.
    public init(of application: Application, controller: JSONValue?) {
        let metadata = controller?["metadata"]
        let spec = controller?["spec"]
        let status = controller?["status"]
        let conditions = status?["conditions"]?.elements ?? []
        let progressReason = conditions.first { $0["type"] == "Progressing" }?["reason"]?.text

        replacedPod = spec?["template"]?["metadata"]?["annotations"]?[Self.annotation]?.text
        failure = conditions.first { $0["type"] == "ReplicaFailure" }?["message"]?.text
        isObserved = status?["observedGeneration"] == metadata?["generation"]
        isSettled = isObserved && status?["replicas"] == status?["updatedReplicas"]
        isOverdue = progressReason == "ProgressDeadlineExceeded"

        statefulSetRevision = StatefulSetRevision(of: controller)
        let revision = status?["updateRevision"] ?? metadata?["annotations"]?[Self.revisionAnnotation]
        updated = (revision?.text ?? "", status?["updatedReplicas"]?.number ?? 0)
        resourceVersion = metadata?["resourceVersion"]

        if application.kind == "Deployment", application.path != nil {
            let isPaused = spec?["paused"] == true
            let awaitsNewPods = Self.awaitingReasons.contains { $0 == progressReason }
            isRollingOut = !isPaused && (!isSettled || awaitsNewPods)
            controllerObstacle = Self.obstacle(metadata: metadata, spec: spec)
        } else {
            isRollingOut = Self.isRollingOut(statefulSet: controller)
            controllerObstacle = .kind
        }
    }

    private static func isRollingOut(statefulSet: JSONValue?) -> Bool {
        let spec = statefulSet?["spec"]
        let status = statefulSet?["status"]
        guard let revision = StatefulSetRevision(of: statefulSet), spec?["updateStrategy"]?["type"] != "OnDelete" else { return false }
        guard status?["currentRevision"] != status?["updateRevision"] else { return false }
        guard revision.partition != 0 else { return true }

        // With a partition, the two revisions stay different.
        let members = spec?["replicas"]?.number ?? 1
        let dueMembers = members - revision.partition
        let updatedMembers = status?["updatedReplicas"]?.number ?? 0
        return updatedMembers < dueMembers
    }

    /// - Parameter pods: the application's pods.
    public func progress(among pods: [PodObservation]) -> Progress {
        guard isRollingOut else { return .none }
        // The errors are those of the previous version, which this one may fix.
        guard isObserved else { return .progressing }
        if isOverdue || failure != nil {
            return .stuck
        }

        let active = pods.filter { !$0.isEnding }
        guard let newest = active.max(by: { $0.created < $1.created }) else { return .progressing }
        let isFailing = pods.contains { $0.created == newest.created && $0.reportsError }
        return isFailing ? .stuck : .progressing
    }

    private static func obstacle(metadata: JSONValue?, spec: JSONValue?) -> Obstacle? {
        if spec?["replicas"] != 1 {
            return .replicas
        }
        if metadata?["annotations"]?[startFirstAnnotation] == "false" {
            return .optedOut
        }
        if endsOldPodFirst(strategy: spec?["strategy"]) {
            return .strategy
        }
        if spec?["paused"] == true {
            return .paused
        }
        if metadata?["ownerReferences"]?.elements.isEmpty == false {
            return .owned
        }

        let pod = spec?["template"]?["spec"]
        let volumes = pod?["volumes"]?.elements ?? []
        if volumes.contains(where: { $0["hostPath"] != nil }) {
            return .hostPath
        }
        if pod?["nodeName"] != nil {
            return .staysOnNode
        }
        return nil
    }

    private static func endsOldPodFirst(strategy: JSONValue?) -> Bool {
        let limits = strategy?["rollingUpdate"]
        return podCount(limits?["maxSurge"], roundingUp: true) < 1 || podCount(limits?["maxUnavailable"], roundingUp: false) > 0
    }

    /// Resolves a number or a percentage for a Deployment with one replica.
    private static func podCount(_ limit: JSONValue?, roundingUp: Bool) -> Int {
        if let number = limit?.number {
            return number
        }
        let percent = limit?.text.flatMap { Int($0.dropLast()) } ?? 0
        // A surge may exceed 100%.
        return CountOrPercent.percent(min(percent, 100)).count(of: 1, roundingUp: roundingUp)
    }

    /// Returns why the controller, the pod or a budget rules out a second copy, or nil if none does.
    /// A rollout that is progressing is none, because the drain waits for it.
    /// - Parameter pods: the application's pods.
    public func obstacle(toReplacing pod: PodObservation, among pods: [PodObservation], budgets: [DisruptionBudget]) -> Obstacle? {
        if let controllerObstacle {
            return controllerObstacle
        }
        if pod.claims != nil {
            return .claim
        }
        if pod.toleratesCordon {
            return .staysOnNode
        }
        if pod.isPlaceholder {
            return .placeholder
        }
        // Kubernetes doesn't apply budgets to a rollout.
        if budgets.contains(where: { $0.forbidsReplacement == true && $0.covers(pod) }) {
            return .budget
        }

        let isOwnersRollout = !isSettled && replacedPod != pod.uid
        if isOwnersRollout, progress(among: pods) == .stuck {
            return .stuck
        }
        return nil
    }

    /// Returns the patch that sets or removes `annotation`. It fails if the Deployment has changed since it was read.
    public func patch(replacing uid: String?) -> JSONValue {
        let annotations = JSONValue.object([Self.annotation: uid.map(JSONValue.string) ?? .null])
        return [
            "metadata": ["resourceVersion": resourceVersion ?? .null],
            "spec": ["template": ["metadata": ["annotations": annotations]]],
        ]
    }
}

extension PodObservation {
    /// Whether the pod should be starting, and Kubernetes says why it doesn't.
    fileprivate var reportsError: Bool {
        guard isActiveButUnready else { return false }
        return waiting != nil || crash != nil || isUnschedulable
    }
}
