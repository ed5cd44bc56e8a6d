import ClusterModel

/// A Kubernetes client that checks the fence before every mutating call.
struct FencedCluster: ClusterAccess {
    let base: any ClusterAccess
    let fence: Fence

    /// The time allowed for one API call.
    private static let callTime = Duration.seconds(30)

    func health() async -> APIHealth { await base.health() }
    func version() async throws -> String { try await base.version() }
    func nodes() async throws -> [NodeObservation] { try await base.nodes() }
    func nodeChanges(since version: String?) async throws -> NodeChanges? { try await base.nodeChanges(since: version) }
    func node(_ name: String) async throws -> NodeObservation? { try await base.node(name) }
    func pods(namespace: String?) async throws -> [PodObservation] { try await base.pods(namespace: namespace) }
    func pods(namespace: String, labels: [String: String]) async throws -> [PodObservation] {
        try await base.pods(namespace: namespace, labels: labels)
    }
    func pods(onNode node: String) async throws -> [PodObservation] { try await base.pods(onNode: node) }
    func podTemplates() async throws -> [PodTemplate] { try await base.podTemplates() }
    func disruptionBudgets() async throws -> [DisruptionBudget] { try await base.disruptionBudgets() }
    func disruptionBudgets(namespace: String) async throws -> [DisruptionBudget] { try await base.disruptionBudgets(namespace: namespace) }
    func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] { try await base.boundVolumes(among: nodes) }
    func names(of kind: ObjectKind, label: String) async throws -> Set<String>? { try await base.names(of: kind, label: label) }
    func forecast(applying object: JSONValue) async throws -> ApplyForecast { try await base.forecast(applying: object) }
    func rejection(of object: JSONValue, patch: JSONValue?) async throws -> String? { try await base.rejection(of: object, patch: patch) }
    func metadata(at path: String) async throws -> [JSONValue] { try await base.metadata(at: path) }
    func get(path: String) async throws -> JSONValue? { try await base.get(path: path) }
    func get(_ object: JSONValue) async throws -> JSONValue? { try await base.get(object) }
    func events(kind: String, name: String) async throws -> [String] { try await base.events(kind: kind, name: name) }
    func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String] {
        try await base.log(of: pod, container: container, lines: lines)
    }
    func metrics() async throws -> String { try await base.metrics() }
    func probe(_ request: APIProbeRequest) async throws -> String? { try await base.probe(request) }
    func close() async { await base.close() }

    func evict(_ pod: PodObservation) async throws -> EvictionResult {
        try await fence.acting(for: Self.callTime) { try await base.evict(pod) }
    }
    func deletePod(_ pod: PodObservation) async throws {
        try await fence.acting(for: Self.callTime) { try await base.deletePod(pod) }
    }
    @discardableResult
    func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation? {
        try await fence.acting(for: Self.callTime) { try await base.patchNode(name, patch) }
    }
    func patch(path: String, _ patch: JSONValue) async throws {
        try await fence.acting(for: Self.callTime) { try await base.patch(path: path, patch) }
    }
    func deleteNode(_ name: String) async throws {
        try await fence.acting(for: Self.callTime) { try await base.deleteNode(name) }
    }
    func apply(_ object: JSONValue) async throws {
        try await fence.acting(for: Self.callTime) { try await base.apply(object) }
    }
    func takeOverFields(of object: JSONValue, from managers: Set<String>) async throws {
        try await fence.acting(for: Self.callTime) { try await base.takeOverFields(of: object, from: managers) }
    }
    func rewrite(path: String) async throws {
        try await fence.acting(for: Self.callTime) { try await base.rewrite(path: path) }
    }
    func removeFinalizers(of object: JSONValue) async throws {
        try await fence.acting(for: Self.callTime) { try await base.removeFinalizers(of: object) }
    }
    func delete(_ object: JSONValue) async throws {
        try await fence.acting(for: Self.callTime) { try await base.delete(object) }
    }
}
