/// The few calls of the Kubernetes API that Slipway needs.
public protocol ClusterAccess: Sendable {
    /// `/readyz`, verbose. Does not throw for an API that does not answer: that is a health, too.
    func health() async -> APIHealth
    /// `gitVersion` of `/version`.
    func version() async throws -> String
    func nodes() async throws -> [NodeObservation]
    /// The changes to nodes since an earlier result, or all nodes if `version` is nil.
    /// - Returns: nil if the API no longer has the changes since that version.
    func nodeChanges(since version: String?) async throws -> NodeChanges?
    /// One node, without asking for all others. Nil when there is none of the name.
    func node(_ name: String) async throws -> NodeObservation?
    func pods(namespace: String?) async throws -> [PodObservation]
    /// The pods that are bound to a node, in all namespaces. An empty name lists the pods that have no node yet.
    func pods(onNode node: String) async throws -> [PodObservation]
    func disruptionBudgets() async throws -> [DisruptionBudget]
    /// Asks once for the eviction of exactly this pod, within the budgets. Throws only when there is no answer or a refusal of another kind.
    func evict(_ pod: PodObservation) async throws -> EvictionAnswer
    /// Deletes exactly this pod at once, without its kubelet's word: of a machine that runs no pods any more. No such pod is not an error.
    func deletePod(_ pod: PodObservation) async throws
    /// Strategic merge patch on a node. Nil when there is no such node.
    @discardableResult
    func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation?
    /// No such node is not an error.
    func deleteNode(_ name: String) async throws
    /// Server-side apply of any object, with field manager `slipway` and force. API version, kind, name and namespace
    /// are read from the object; the resource's plural is discovered.
    func apply(_ object: JSONValue) async throws
    /// What `apply` would do, without doing it.
    func forecast(applying object: JSONValue) async throws -> ApplyForecast
    /// The objects of a kind that have a label, as `NAMESPACE/NAME`, or `NAME` where the kind has no namespaces. Those that are being
    /// deleted are left out. Nil when the API does not serve the kind.
    func names(of kind: ObjectKind, label: String) async throws -> Set<String>?
    /// The volumes of claims that not every node can have.
    func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume]
    /// Deletes an object, which is named as for `apply`; with its `metadata.uid` no other one. No such object is not an error.
    func delete(_ object: JSONValue) async throws
    /// Has the API write an object to etcd again, as it is. No such object is not an error.
    func rewrite(path: String) async throws
    /// Any object by its API path, nil when it does not exist.
    func get(path: String) async throws -> JSONValue?
    /// The object that this one names by its API version, kind, name and namespace; nil when it does not exist.
    func get(_ object: JSONValue) async throws -> JSONValue?
    /// The newest events that concern an object of this kind and name, oldest first.
    func events(kind: String, name: String) async throws -> [String]
    /// The last lines that a container wrote. If it is waiting to restart, they are from its previous run.
    func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String]
    /// What this API server counts, as Prometheus reads it.
    func metrics() async throws -> String
    /// Sends a request that changes nothing, once.
    /// - Returns: why it failed, or nil if it succeeded.
    func probe(_ request: APIProbeRequest) async throws -> String?
    func close() async
}

extension ClusterAccess {
    /// For those to whom a list costs nothing.
    public func node(_ name: String) async throws -> NodeObservation? { try await nodes().first { $0.name == name } }
}

public enum APIProbeRequest: Sendable, Equatable {
    /// Creates this pod as a dry run, which passes through all admission webhooks.
    case createPod(JSONValue)
    /// Asks a kubelet for its health through the API server, over the connection that `kubectl logs` and `exec` use.
    case kubelet(node: String)
    /// Asks whether a user is authorized to apply a verb to a core resource, in all namespaces.
    case authorize(user: String, verb: String, resource: String)
}

public struct NodeChanges: Sendable, Equatable {
    /// The resource version to pass to the next call. Nil if the API can't continue from here.
    public var version: String?
    /// The current state of each node that was added or modified.
    public var changed: [NodeObservation]
    public var deleted: [String]

    public init(version: String?, changed: [NodeObservation], deleted: [String] = []) {
        self.version = version
        self.changed = changed
        self.deleted = deleted
    }
}

public struct ObjectKind: Sendable, Hashable {
    public var apiVersion: String
    public var kind: String

    public init(apiVersion: String, kind: String) {
        self.apiVersion = apiVersion
        self.kind = kind
    }
}

/// What the API says of an object before it is applied.
public struct ApplyForecast: Sendable, Equatable {
    /// Fields that others have given other values, which would be overwritten, as `.spec.replicas (kubectl-edit)`.
    public var overwritten: [String]
    /// Why it would not take the object.
    public var refusal: String?
    /// Whether it would take the object if there were none of its name: all that it refuses is to change fields that stay as they are.
    public var isFixed: Bool

    public init(overwritten: [String] = [], refusal: String? = nil, isFixed: Bool = false) {
        self.overwritten = overwritten
        self.refusal = refusal
        self.isFixed = isFixed
    }
}

/// How to reach and whom to be at a cluster's API.
public struct APIEndpoint: Sendable {
    /// `https://ADDRESS:PORT`
    public var url: String
    /// Where to connect to instead of the URL's DNS name, which the server's certificate is still checked for. Nil: to the URL's.
    public var connectsTo: IPv4Address?
    /// More servers of the same API. Requests go to one of them all that is ready.
    public var others: [(url: String, connectsTo: IPv4Address?)] = []
    /// PEM of the certificate authority that the server's certificate is checked against.
    public var authority: String
    /// PEM of the client certificate.
    public var certificate: String
    /// PEM of the client's private key.
    public var key: Secret

    public init(url: String, connectsTo: IPv4Address? = nil, authority: String, certificate: String, key: Secret) {
        self.url = url
        self.connectsTo = connectsTo
        self.authority = authority
        self.certificate = certificate
        self.key = key
    }
}

public struct APIHealth: Codable, Sendable, Equatable {
    public enum Status: String, Codable, Sendable {
        case ready, notReady, unreachable
    }

    public var status: Status
    /// The failing checks, or why it could not be reached.
    public var details: [String]

    public init(status: Status, details: [String] = []) {
        self.status = status
        self.details = details
    }

    /// The failing checks, as `etcd failed`, of what `/readyz?verbose` says: a line for every check, `[+]name ok` or
    /// `[-]name failed: why`.
    public static func failures(in report: String) -> [String] {
        // Why is in the server's own log; to say that it is not said helps nobody.
        let untold = ": reason withheld"
        return report.split(whereSeparator: \.isNewline).filter { $0.hasPrefix("[-]") }.map { line in
            let failure = line.dropFirst(3).drop { $0 == " " }
            return String(failure.hasSuffix(untold) ? failure.dropLast(untold.count) : failure)
        }
    }
}

public struct NodeObservation: Codable, Sendable, Equatable {
    public struct Condition: Codable, Sendable, Equatable {
        public var type: String
        /// `True`, `False` or `Unknown`.
        public var status: String
        public var reason: String
        public var message: String

        public init(type: String, status: String, reason: String = "", message: String = "") {
            self.type = type
            self.status = status
            self.reason = reason
            self.message = message
        }
    }

    public var name: String
    public var providerID: String?
    public var podCIDR: String?
    public var labels: [String: String]
    public var annotations: [String: String]
    public var taints: [Taint]
    public var unschedulable: Bool
    public var conditions: [Condition]
    public var kubeletVersion: String
    public var addresses: [String]
    /// For patches that must apply to exactly this version of the node.
    public var resourceVersion: String?

    public init(
        name: String, providerID: String? = nil, podCIDR: String? = nil, labels: [String: String] = [:],
        annotations: [String: String] = [:], taints: [Taint] = [], unschedulable: Bool = false, conditions: [Condition] = [],
        kubeletVersion: String = "", addresses: [String] = [], resourceVersion: String? = nil
    ) {
        self.name = name
        self.providerID = providerID
        self.podCIDR = podCIDR
        self.labels = labels
        self.annotations = annotations
        self.taints = taints
        self.unschedulable = unschedulable
        self.conditions = conditions
        self.kubeletVersion = kubeletVersion
        self.addresses = addresses
        self.resourceVersion = resourceVersion
    }

    public func status(of condition: String) -> String? { conditions.first { $0.type == condition }?.status }
    public var isReady: Bool { status(of: "Ready") == "True" }
    /// Whether Slipway has opened it to pods.
    public var isAdmitted: Bool { !taints.contains(NodeDesign.startupTaint) }
    /// Whether it may be running a workload.
    public var isServing: Bool { isReady && isAdmitted }
    /// Whether new pods may be scheduled on it.
    public var takesPods: Bool { isServing && !unschedulable }
}

public struct PodObservation: Codable, Sendable, Equatable {
    public var namespace: String
    public var name: String
    public var uid: String
    public var node: String?
    public var phase: String
    public var isReady: Bool
    public var podIP: String?
    public var labels: [String: String]
    /// What makes it again when it is gone.
    public var controller: Controller?
    /// The API's image of a pod that kubelet runs from a file.
    public var isMirror: Bool
    public var usesEmptyDir: Bool
    /// The claims whose volumes it uses.
    public var claims: [String]?
    /// Why its containers do not run yet, in kubelet's words.
    public var waiting: String?
    /// It was told to end.
    public var isEnding: Bool
    /// How long it may take to end.
    public var gracePeriod: Seconds
    /// Those that keep the object from going until somebody takes them off.
    public var finalizers: [String]?
    /// The first container that failed and isn't running again.
    public var crash: Crash?
    /// True if kubelet reports that none of its containers runs.
    public var isStopped: Bool?
    /// Nil for an ordinary pod, and in the observation that a plan is made from.
    public var details: Details?

    /// The fields that only a health check reads.
    public struct Details: Codable, Sendable, Equatable {
        /// Whether it is a long-running pod with one of Kubernetes' two critical priority classes.
        public var isCritical: Bool
        public var usesHostNetwork: Bool
        /// The node that a DaemonSet created it for. It is known before the pod is scheduled.
        public var targetNode: String?
        /// The scheduler's reason for not placing it.
        public var unschedulable: String?

        public init(isCritical: Bool = false, usesHostNetwork: Bool = false, targetNode: String? = nil, unschedulable: String? = nil) {
            self.isCritical = isCritical
            self.usesHostNetwork = usesHostNetwork
            self.targetNode = targetNode
            self.unschedulable = unschedulable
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

    /// It ran to its end.
    public var isFinished: Bool { phase == "Succeeded" || phase == "Failed" }
    public var title: String { "\(namespace)/\(name)" }

    /// Names exactly this pod, as `ClusterAccess.delete` takes it.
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
