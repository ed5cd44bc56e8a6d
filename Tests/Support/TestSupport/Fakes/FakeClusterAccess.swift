public import ClusterModel

/// A Kubernetes API that logs every call and throws for calls that the test didn't stub.
public final class FakeClusterAccess: ClusterAccess {
    public struct Stubs: Sendable {
        public var health: (@Sendable () async -> APIHealth)?
        public var version: (@Sendable () async throws -> String)?
        public var nodes: (@Sendable () async throws -> [NodeObservation])?
        public var pods: (@Sendable (String?) async throws -> [PodObservation])?
        public var podsOnNode: (@Sendable (String) async throws -> [PodObservation])?
        public var disruptionBudgets: (@Sendable () async throws -> [DisruptionBudget])?
        public var evict: (@Sendable (PodObservation) async throws -> EvictionResult)?
        public var deletePod: (@Sendable (PodObservation) async throws -> Void)?
        public var patchNode: (@Sendable (String, JSONValue) async throws -> NodeObservation?)?
        public var deleteNode: (@Sendable (String) async throws -> Void)?
        public var apply: (@Sendable (JSONValue) async throws -> Void)?
        public var forecast: (@Sendable (JSONValue) async throws -> ApplyForecast)?
        public var names: (@Sendable (ObjectKind) async throws -> Set<String>?)?
        public var boundVolumes: (@Sendable ([NodeObservation]) async throws -> [BoundVolume])?
        public var delete: (@Sendable (JSONValue) async throws -> Void)?
        public var rewrite: (@Sendable (String) async throws -> Void)?
        public var getObject: (@Sendable (JSONValue) async throws -> JSONValue?)?
        public var get: (@Sendable (String) async throws -> JSONValue?)?
        public var log: (@Sendable (PodObservation) async throws -> [String])?
        public var metrics: (@Sendable () async throws -> String)?
        public var events: (@Sendable (String, String) async throws -> [String])?
    }

    public let log: CallLog
    private let stubs: Stubs

    public init(log: CallLog = CallLog(), _ prepare: (inout Stubs) -> Void = { _ in }) {
        var stubs = Stubs()
        prepare(&stubs)
        self.stubs = stubs
        self.log = log
    }

    private func logged<Stub>(_ entry: String, _ stub: Stub?) throws -> Stub {
        log.add("api.\(entry)")
        guard let stub else { throw UnexpectedCall("api.\(entry)") }
        return stub
    }

    /// Returns the stubbed health. Without a stub, reports the API as unreachable and gives the reason.
    public func health() async -> APIHealth {
        do {
            return await (try logged("health", stubs.health))()
        } catch {
            return APIHealth(status: .unreachable, details: ["\(error)"])
        }
    }

    public func version() async throws -> String { try await logged("version", stubs.version)() }
    public func nodes() async throws -> [NodeObservation] { try await logged("nodes", stubs.nodes)() }
    public func nodeChanges(since version: String?) async throws -> NodeChanges? { NodeChanges(version: nil, changed: try await nodes()) }
    public func pods(namespace: String?) async throws -> [PodObservation] { try await logged("pods", stubs.pods)(namespace) }

    public func patch(path: String, _ patch: JSONValue) async throws { throw UnexpectedCall("api.patch \(path)") }
    public func pods(onNode node: String) async throws -> [PodObservation] { try await logged("pods on \(node)", stubs.podsOnNode)(node) }
    public func podTemplates() async throws -> [PodTemplate] { throw UnexpectedCall("api.podTemplates") }
    public func disruptionBudgets() async throws -> [DisruptionBudget] {
        try await logged("disruptionBudgets", stubs.disruptionBudgets)()
    }
    public func evict(_ pod: PodObservation) async throws -> EvictionResult { try await logged("evict \(pod.name)", stubs.evict)(pod) }
    public func deletePod(_ pod: PodObservation) async throws { try await logged("deletePod \(pod.name)", stubs.deletePod)(pod) }

    @discardableResult
    public func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation? {
        try await logged("patchNode \(name)", stubs.patchNode)(name, patch)
    }

    public func deleteNode(_ name: String) async throws { try await logged("deleteNode \(name)", stubs.deleteNode)(name) }

    private static func title(_ object: JSONValue) -> String {
        "\(object["kind"]?.text ?? "?")/\(object["metadata"]?["name"]?.text ?? "?")"
    }

    public func apply(_ object: JSONValue) async throws { try await logged("apply \(Self.title(object))", stubs.apply)(object) }
    public func delete(_ object: JSONValue) async throws { try await logged("delete \(Self.title(object))", stubs.delete)(object) }

    public func removeFinalizers(of object: JSONValue) async throws { throw UnexpectedCall("api.removeFinalizers") }

    public func forecast(applying object: JSONValue) async throws -> ApplyForecast {
        try await logged("forecast \(Self.title(object))", stubs.forecast)(object)
    }

    public func names(of kind: ObjectKind, label: String) async throws -> Set<String>? {
        try await logged("names of \(kind.kind)", stubs.names)(kind)
    }

    public func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] {
        try await logged("boundVolumes", stubs.boundVolumes)(nodes)
    }

    public func rewrite(path: String) async throws { try await logged("rewrite \(path)", stubs.rewrite)(path) }

    public func get(_ object: JSONValue) async throws -> JSONValue? {
        try await logged("get \(Self.title(object))", stubs.getObject)(object)
    }

    public func get(path: String) async throws -> JSONValue? { try await logged("get \(path)", stubs.get)(path) }

    public func events(kind: String, name: String) async throws -> [String] {
        try await logged("events \(kind)/\(name)", stubs.events)(kind, name)
    }

    public func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String] {
        try await logged("log \(pod.name) \(container)", stubs.log)(pod)
    }

    public func metrics() async throws -> String { try await logged("metrics", stubs.metrics)() }

    public func probe(_ request: APIProbeRequest) async throws -> String? { throw UnexpectedCall("api.probe") }

    public func close() async { log.add("api.close") }
}
