public import ClusterModel

/// The facts about a controller that decide whether its only pod can be moved by a rollout, which starts the new pod first.
///
/// Slipway begins that rollout with an annotation on the pod template. Raising `replicas` wouldn't do: autoscalers and Git tools reset
/// it, and a crash would leave it raised.
public struct RolloutPolicy: Sendable, Equatable {
    /// A reason why the new pod can't start first. The raw value completes "because".
    public enum Obstacle: String, Sendable {
        case kind = "only a Deployment can run a second copy"
        case replicas = "the application wants more than one"
        case strategy = "the Deployment's strategy ends the old pod first"
        case paused = "the Deployment is paused"
        case unfinished = "a rollout is under way"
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
    }

    /// The pod template's annotation. Its value is the old pod's UID, so a rerun begins no second rollout.
    public static let annotation = "slipway.dev/replaced-pod"

    /// The value of `annotation`.
    public let replacedPod: String?
    /// The controller's reason for not creating a pod, such as a quota.
    public let failure: String?
    /// Whether all pods have the current template.
    public let isSettled: Bool
    private let version: JSONValue?
    private let ownObstacle: Obstacle?

    /// - Parameter controller: the application's object, if it exists.
    public init(of application: Application, controller: JSONValue?) {
        let (metadata, spec, status) = (controller?["metadata"], controller?["spec"], controller?["status"])
        replacedPod = spec?["template"]?["metadata"]?["annotations"]?[Self.annotation]?.text
        failure = status?["conditions"]?.elements.first { $0["type"] == "ReplicaFailure" }?["message"]?.text
        isSettled = status?["observedGeneration"] == metadata?["generation"] && status?["replicas"] == status?["updatedReplicas"]
        version = metadata?["resourceVersion"]
        ownObstacle = application.kind == "Deployment" && application.path != nil ? Self.obstacle(metadata: metadata, spec: spec) : .kind
    }

    private static func obstacle(metadata: JSONValue?, spec: JSONValue?) -> Obstacle? {
        func resolved(_ field: String, roundingUp: Bool) -> Int {
            let value = spec?["strategy"]?["rollingUpdate"]?[field]
            // A surge may exceed 100%.
            let percent = min(value?.text.flatMap { Int($0.dropLast()) } ?? 0, 100)
            return value?.number ?? CountOrPercent.percent(percent).count(of: 1, roundingUp: roundingUp)
        }
        let pod = spec?["template"]?["spec"]
        let volumes = pod?["volumes"]?.elements ?? []
        if spec?["replicas"] != 1 { return .replicas }
        if resolved("maxSurge", roundingUp: true) < 1 || resolved("maxUnavailable", roundingUp: false) > 0 { return .strategy }
        if spec?["paused"] == true { return .paused }
        if metadata?["ownerReferences"]?.elements.isEmpty == false { return .owned }
        if volumes.contains(where: { $0["hostPath"] != nil }) { return .hostPath }
        return pod?["nodeName"] == nil ? nil : .staysOnNode
    }

    /// Returns why the controller, the pod or a budget rules out a second copy, or nil if none does.
    public func obstacle(toReplacing pod: PodObservation, budgets: [DisruptionBudget]) -> Obstacle? {
        if let ownObstacle { return ownObstacle }
        if pod.claims != nil { return .claim }
        if pod.toleratesCordon { return .staysOnNode }
        if pod.isPlaceholder { return .placeholder }
        // Kubernetes doesn't apply budgets to a rollout.
        if budgets.contains(where: { $0.forbidsReplacement == true && $0.covers(pod) }) { return .budget }
        return isSettled || replacedPod == pod.uid ? nil : .unfinished
    }

    /// Returns the patch that sets or removes `annotation`. It fails if the Deployment has changed since it was read.
    public func patch(replacing uid: String?) -> JSONValue {
        let annotations = JSONValue.object([Self.annotation: uid.map(JSONValue.string) ?? .null])
        return ["metadata": ["resourceVersion": version ?? .null], "spec": ["template": ["metadata": ["annotations": annotations]]]]
    }
}
