/// The subset of the Kubernetes API that Slipway needs.
public protocol ClusterAccess: Sendable {
    /// Queries `/readyz?verbose`. An API that doesn't respond is reported as unreachable.
    func health() async -> APIHealth
    /// Returns the `gitVersion` from `/version`.
    func version() async throws -> String
    func nodes() async throws -> [NodeObservation]
    /// Returns the changes to nodes since an earlier result, or all nodes if `version` is nil.
    /// - Returns: nil if the API no longer has the changes since that version.
    func nodeChanges(since version: String?) async throws -> NodeChanges?
    /// Returns one node without listing all of them, or nil if it doesn't exist.
    func node(_ name: String) async throws -> NodeObservation?
    func pods(namespace: String?) async throws -> [PodObservation]
    /// Returns the pods of a namespace that have all of these labels.
    func pods(namespace: String, labels: [String: String]) async throws -> [PodObservation]
    /// Returns the pods that are bound to a node, in all namespaces. An empty name lists the pods that have no node yet.
    func pods(onNode node: String) async throws -> [PodObservation]
    /// Returns the templates of all CronJobs and StatefulSets, and of the Deployments that are scaled to zero.
    func podTemplates() async throws -> [PodTemplate]
    func disruptionBudgets() async throws -> [DisruptionBudget]
    func disruptionBudgets(namespace: String) async throws -> [DisruptionBudget]
    /// Requests the eviction of exactly this pod, once. Throws only if there is no response, or for an error that `EvictionResult` doesn't
    /// cover.
    func evict(_ pod: PodObservation) async throws -> EvictionResult
    /// Force-deletes exactly this pod, if it exists, without waiting for its kubelet. Use it only if the machine no longer runs pods.
    func deletePod(_ pod: PodObservation) async throws
    /// Applies a strategic merge patch to a node. Returns nil if the node doesn't exist.
    @discardableResult
    func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation?
    /// Applies a JSON merge patch to the object at an API path, if it exists. The patched fields get a field manager of their own, so
    /// that `apply` leaves them alone.
    func patch(path: String, _ patch: JSONValue) async throws
    /// Deletes a node, if it exists.
    func deleteNode(_ name: String) async throws
    /// Applies any object by forced server-side apply, with the field manager `slipway`. The API version, kind, name and namespace come
    /// from the object, and the resource's plural from discovery.
    func apply(_ object: JSONValue) async throws
    /// Takes over the fields that these field managers set, so that the next `apply` removes those that it lacks. The object is identified
    /// as for `apply`. Its metadata keeps its owners.
    func takeOverFields(of object: JSONValue, from managers: Set<String>) async throws
    /// Performs `apply` as a dry run.
    func forecast(applying object: JSONValue) async throws -> ApplyForecast
    /// Tries what Helm's client-side mode does to an object, as a dry run.
    /// - Parameter patch: a JSON merge patch for the live object, or nil to create it.
    /// - Returns: why the API would reject that, or nil if it wouldn't or if that depends on other objects.
    func rejection(of object: JSONValue, patch: JSONValue?) async throws -> String?
    /// Returns the `metadata` of each object in the list at an API path, without transferring the rest.
    func metadata(at path: String) async throws -> [JSONValue]
    /// Returns the objects of a kind that have a label, as `NAMESPACE/NAME`, or as `NAME` if they are cluster-scoped. Omits objects that
    /// are being deleted. Returns nil if the API doesn't serve the kind.
    func names(of kind: ObjectKind, label: String) async throws -> Set<String>?
    /// Returns the persistent volumes that only some nodes can use.
    func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume]
    /// Deletes an object, if it exists. It is identified as for `apply`, and its `metadata.uid` must match if given.
    func delete(_ object: JSONValue) async throws
    /// Removes all finalizers of an object, if it exists. It is identified as for `delete`.
    func removeFinalizers(of object: JSONValue) async throws
    /// Makes the API write an object to etcd again, unchanged. Does nothing if the object doesn't exist.
    func rewrite(path: String) async throws
    /// Returns the object at an API path, or nil if it doesn't exist.
    func get(path: String) async throws -> JSONValue?
    /// Returns the object with the same API version, kind, name and namespace, or nil if it doesn't exist.
    func get(_ object: JSONValue) async throws -> JSONValue?
    /// Returns the latest events of the object with this kind and name, oldest first.
    func events(kind: String, name: String) async throws -> [String]
    /// Returns the last lines of a container's log. If the container is waiting to restart, they are from its previous run.
    func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String]
    /// Returns this API server's metrics in the Prometheus format.
    func metrics() async throws -> String
    /// Sends a request that changes nothing, once.
    /// - Returns: why it failed, or nil if it succeeded.
    func probe(_ request: APIProbeRequest) async throws -> String?
    func close() async
}

extension ClusterAccess {
    /// The default, for implementations in which `apply` replaces the whole object.
    public func takeOverFields(of object: JSONValue, from managers: Set<String>) async throws {}

    /// The default, for implementations that validate nothing.
    public func rejection(of object: JSONValue, patch: JSONValue?) async throws -> String? { nil }

    /// The default, for implementations in which whole objects are cheap.
    public func metadata(at path: String) async throws -> [JSONValue] {
        (try await get(path: path)?["items"]?.elements ?? []).compactMap { $0["metadata"] }
    }

    /// The default, for implementations in which listing all nodes is cheap.
    public func node(_ name: String) async throws -> NodeObservation? { try await nodes().first { $0.name == name } }

    /// The default, for implementations in which listing a namespace is cheap.
    public func pods(namespace: String, labels: [String: String]) async throws -> [PodObservation] {
        try await pods(namespace: namespace).filter { LabelSelector(matchLabels: labels).matches($0.labels) }
    }

    /// The default, for implementations in which listing all budgets is cheap.
    public func disruptionBudgets(namespace: String) async throws -> [DisruptionBudget] {
        try await disruptionBudgets().filter { $0.namespace == namespace }
    }
}

public enum APIProbeRequest: Sendable, Equatable {
    /// Creates this pod as a dry run, which passes through all admission webhooks.
    case createPod(JSONValue)
    /// Asks a kubelet for its health through the API server, over the connection that `kubectl logs` and `exec` use.
    case kubelet(node: String)
    /// Asks whether a user is authorized to apply a verb to a core resource, in all namespaces.
    case authorize(user: String, verb: String, resource: String)
    /// Creates an object in the collection at an API path, as a dry run.
    case create(JSONValue, in: String)
    /// Writes the object at an API path unchanged, as a dry run.
    case update(path: String)
    /// Connects to a Service's pods over TLS, through the API server. Any response counts as success.
    case service(namespace: String, name: String, port: Int)

    /// Returns the admission webhook that an API server's error says it couldn't call.
    public static func uncallableWebhook(in error: String) -> String? {
        error.firstMatch(of: /failed calling webhook "([a-z0-9.-]+)"/).map { String($0.1) }
    }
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

/// The result of a dry-run apply.
public struct ApplyForecast: Sendable, Equatable {
    /// Fields that others have changed and that would be overwritten, for example `.spec.replicas (kubectl-edit)`.
    public var overwritten: [String]
    /// The reason why the API would reject the object.
    public var refusal: String?
    /// Whether the API only rejects changes to immutable fields, and would accept the object as a new one.
    public var needsRecreation: Bool
    /// Whether changes to other objects may remove the reason for the refusal.
    public var dependsOnOthers = false

    public init(overwritten: [String] = [], refusal: String? = nil, needsRecreation: Bool = false) {
        self.overwritten = overwritten
        self.refusal = refusal
        self.needsRecreation = needsRecreation
    }
}

/// The address and credentials of a cluster's API.
public struct APIEndpoint: Sendable {
    /// `https://ADDRESS:PORT`
    public var url: String
    /// An address to connect to instead of resolving the URL's host. The certificate is still verified against the URL's host.
    public var connectsTo: IPv4Address?
    /// Additional servers of the same API. Requests go to any server that is ready.
    public var others: [(url: String, connectsTo: IPv4Address?)] = []
    /// PEM of the certificate authority that the server's certificate is checked against.
    public var authority: String
    /// PEM of the client certificate.
    public var certificate: String
    /// PEM of the client's private key.
    public var key: Secret

    public init(url: String, authority: String, certificate: String, key: Secret) {
        self.url = url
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
    /// The failing checks, or the reason why the API is unreachable.
    public var details: [String]

    public init(status: Status, details: [String] = []) {
        self.status = status
        self.details = details
    }

    /// Returns the failing checks in the output of `/readyz?verbose`, for example `etcd failed`. The output has one line per check:
    /// `[+]name ok` or `[-]name failed: why`.
    public static func failures(in report: String) -> [String] {
        // The reason is only in the server's log, so this suffix adds nothing.
        let withheldSuffix = ": reason withheld"
        return report.split(whereSeparator: \.isNewline).filter { $0.hasPrefix("[-]") }.map { line in
            let failure = line.dropFirst(3).drop { $0 == " " }
            // The server lists a hook as failed until it returns, and exits if the hook really fails.
            if failure.hasPrefix("poststarthook/") { return "\(failure.prefix { $0 != " " }) hasn't finished" }
            return String(failure.hasSuffix(withheldSuffix) ? failure.dropLast(withheldSuffix.count) : failure)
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
    /// The version for patches that must apply to exactly this state of the node.
    public var resourceVersion: String?
    /// The machine's processors and memory, before any reservation. Nil in observations for planning.
    public var capacity: ComputeResources?
    /// The resources and the number of pods that the node offers. Nil in observations for planning.
    public var allocatable: ComputeResources?
    public var podLimit: Int?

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
    /// Whether Slipway has removed the startup taint.
    public var isAdmitted: Bool { !taints.contains(DesiredNode.startupTaint) }
    /// Whether the node may be running a workload.
    public var isServing: Bool { isReady && isAdmitted }
    /// Whether new pods may be scheduled on the node.
    public var takesPods: Bool { isServing && !unschedulable }
}
