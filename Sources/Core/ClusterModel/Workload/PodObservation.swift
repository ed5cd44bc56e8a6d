public struct PodObservation: Codable, Sendable, Equatable {
    public var namespace: String
    public var name: String
    public var uid: String
    public var node: String?
    public var phase: String
    public var isReady: Bool
    public var podIP: String?
    public var labels: [String: String]
    /// The controller that recreates the pod after it is deleted.
    public var controller: Controller?
    /// Whether this is the mirror pod of a static pod.
    public var isMirror: Bool
    /// Whether it has an `emptyDir` volume that its owner hasn't marked as safe to evict.
    public var usesEmptyDir: Bool
    /// The persistent volume claims that the pod uses.
    public var claims: [String]?
    /// Kubelet's reason why the containers aren't running yet.
    public var waiting: String?
    /// Whether the pod is terminating.
    public var isEnding: Bool
    /// The termination grace period.
    public var gracePeriod: Seconds
    /// The finalizers, which block the pod's deletion until they are removed.
    public var finalizers: [String]?
    /// The first container that failed and isn't running again.
    public var crash: Crash?
    /// True if kubelet reports that none of its containers runs.
    public var isStopped: Bool?
    /// Extra fields for health checks. Nil for an ordinary pod, and in observations for planning.
    public var details: Details?
    /// The fields that decide whether the pod may be ended, and where its replacement can run. Nil in observations for planning.
    public var traits: Traits?

    public struct Traits: Codable, Sendable, Equatable {
        /// The creation time, as a Unix time.
        public var created: Int
        /// Whether the pod is a task that ends by itself, as opposed to a server.
        public var runsOnce: Bool
        /// Whether the pod has `Application.exemptionAnnotation`.
        public var allowsDowntime: Bool
        public var placement: PodPlacement
        public var requests: ComputeResources
        /// Nil if the pod has none.
        @Boxed public var rules: SchedulingRules?
        /// The Unix time since which the pod has been ready without a restart.
        public var readySince: Int?
        /// The Unix time at which the pod was last ready, or else at which it began to start. Nil if it is ready.
        public var unreadySince: Int?
        /// True if one of its containers has restarted.
        public var hasRestarted: Bool?
        /// The Unix time at which the grace period of a terminating pod ends.
        public var deletionTime: Int?

        public init(
            created: Int = 0, runsOnce: Bool = false, allowsDowntime: Bool = false, placement: PodPlacement = PodPlacement(),
            requests: ComputeResources = .zero
        ) {
            self.created = created
            self.runsOnce = runsOnce
            self.allowsDowntime = allowsDowntime
            self.placement = placement
            self.requests = requests
            self.rules = nil
        }
    }

    /// The fields that only a health check reads.
    public struct Details: Codable, Sendable, Equatable {
        /// Whether it is a long-running pod with one of Kubernetes' two critical priority classes.
        public var isCritical: Bool
        public var usesHostNetwork: Bool
        /// The node that a DaemonSet created it for. It is known before the pod is scheduled.
        public var targetNode: String?
        /// The scheduler's reason for not placing it.
        public var unschedulable: String?
        /// Until it has a sandbox, the values of those of its settings that can keep it from getting one.
        @Transient public var sandboxSettings: [String: String]?
        /// The image of a container that the runtime fails to create.
        @Transient public var uncreatedImage: String?
        /// The image of a container that its node fails to pull.
        @Transient public var unpulledImage: String?
        /// The TCP ports that its node forwards to it.
        @Transient public var forwardedPorts: [ForwardedPort]?

        public init(isCritical: Bool = false, usesHostNetwork: Bool = false, targetNode: String? = nil, unschedulable: String? = nil) {
            self.isCritical = isCritical
            self.usesHostNetwork = usesHostNetwork
            self.targetNode = targetNode
            self.unschedulable = unschedulable
        }
    }

    public struct ForwardedPort: Sendable, Equatable {
        /// Nil for all of the node's addresses.
        public var hostIP: IPv4Address?
        public var hostPort: Int
        public var containerPort: Int

        public init(hostIP: IPv4Address? = nil, hostPort: Int, containerPort: Int) {
            self.hostIP = hostIP
            self.hostPort = hostPort
            self.containerPort = containerPort
        }
    }

    public struct Crash: Codable, Sendable, Equatable {
        public var container: String
        public var exitCode: Int

        public init(container: String, exitCode: Int) {
            self.container = container
            self.exitCode = exitCode
        }
    }

    public struct Controller: Codable, Sendable, Equatable {
        public var apiVersion: String
        public var kind: String
        public var name: String

        public init(apiVersion: String = "apps/v1", kind: String, name: String) {
            self.apiVersion = apiVersion
            self.kind = kind
            self.name = name
        }
    }

    public init(
        namespace: String, name: String, uid: String, node: String?, phase: String, isReady: Bool, podIP: String?, labels: [String: String],
        controller: Controller? = nil, isMirror: Bool = false, usesEmptyDir: Bool = false, claims: [String]? = nil,
        waiting: String? = nil, isEnding: Bool = false, gracePeriod: Seconds = Seconds(30), finalizers: [String]? = nil
    ) {
        self.namespace = namespace
        self.name = name
        self.uid = uid
        self.node = node
        self.phase = phase
        self.isReady = isReady
        self.podIP = podIP
        self.labels = labels
        self.controller = controller
        self.isMirror = isMirror
        self.usesEmptyDir = usesEmptyDir
        self.claims = claims
        self.waiting = waiting
        self.isEnding = isEnding
        self.gracePeriod = gracePeriod
        self.finalizers = finalizers
    }

    /// Whether the pod ran to completion.
    public var isFinished: Bool { phase == "Succeeded" || phase == "Failed" }
    /// Whether Services send requests to the pod.
    public var isServing: Bool { isReady && !isEnding && !isFinished }
    public var title: String { "\(namespace)/\(name)" }
    public var placement: PodPlacement { traits?.placement ?? PodPlacement() }
    public var created: Int { traits?.created ?? 0 }
    public var priority: Int { traits?.rules?.priority ?? 0 }
    /// Whether every ordinary pod preempts it, as with pods that only reserve spare capacity.
    public var isPlaceholder: Bool { priority < 0 }
    /// Whether the scheduler has found no node for it.
    public var isUnschedulable: Bool { node == nil && !isEnding && details?.unschedulable != nil }
    public var belongsToJob: Bool { controller?.kind == "Job" }

    /// A reference to exactly this pod, in the form that `ClusterAccess.delete` takes.
    public var reference: JSONValue {
        ["apiVersion": "v1", "kind": "Pod", "metadata": ["name": .string(name), "namespace": .string(namespace), "uid": .string(uid)]]
    }

    /// Whether a terminating pod is so far past its grace period that it should be deleted without kubelet's confirmation.
    ///
    /// A finalizer keeps a pod either way. A pod with an identity or a volume must have stopped, or two copies could run at once.
    public func isStuck(terminatingFor seconds: Double) -> Bool {
        let isStateful = controller?.kind == "StatefulSet" || claims != nil
        return isEnding && seconds > Double(gracePeriod.value) + Self.confirmationTimeout && finalizers?.isEmpty != false
            && (isStopped == true || !isStateful)
    }

    /// Kubelet 1.20 can take a minute to confirm that a pod has ended.
    private static let confirmationTimeout = 60.0
}
