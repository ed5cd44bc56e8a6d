public import ClusterModel

/// A Kubernetes API that logs every call and throws for calls that the test didn't stub.
public final class FakeClusterAccess: ClusterAccess {
    public struct Answers: Sendable {
        public var health: (@Sendable () async -> APIHealth)?
        public var version: (@Sendable () async throws -> String)?
        public var nodes: (@Sendable () async throws -> [NodeObservation])?
        public var pods: (@Sendable (String?) async throws -> [PodObservation])?
        public var podsOnNode: (@Sendable (String) async throws -> [PodObservation])?
        public var disruptionBudgets: (@Sendable () async throws -> [DisruptionBudget])?
        public var evict: (@Sendable (PodObservation) async throws -> EvictionAnswer)?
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
    private let answers: Answers

    public init(log: CallLog = CallLog(), _ prepare: (inout Answers) -> Void = { _ in }) {
        var answers = Answers()
        prepare(&answers)
        self.answers = answers
        self.log = log
    }

    private func noted<Answer>(_ entry: String, _ answer: Answer?) throws -> Answer {
        log.add("api.\(entry)")
        guard let answer else { throw UnexpectedCall("api.\(entry)") }
        return answer
    }

    /// Returns the stubbed health. Without a stub, reports the API as unreachable and gives the reason.
    public func health() async -> APIHealth {
        do {
            return await (try noted("health", answers.health))()
        } catch {
            return APIHealth(status: .unreachable, details: ["\(error)"])
        }
    }

    public func version() async throws -> String { try await noted("version", answers.version)() }
    public func nodes() async throws -> [NodeObservation] { try await noted("nodes", answers.nodes)() }
    public func nodeChanges(since version: String?) async throws -> NodeChanges? { NodeChanges(version: nil, changed: try await nodes()) }
    public func pods(namespace: String?) async throws -> [PodObservation] { try await noted("pods", answers.pods)(namespace) }

    public func pods(onNode node: String) async throws -> [PodObservation] { try await noted("pods on \(node)", answers.podsOnNode)(node) }
    public func disruptionBudgets() async throws -> [DisruptionBudget] {
        try await noted("disruptionBudgets", answers.disruptionBudgets)()
    }
    public func evict(_ pod: PodObservation) async throws -> EvictionAnswer { try await noted("evict \(pod.name)", answers.evict)(pod) }
    public func deletePod(_ pod: PodObservation) async throws { try await noted("deletePod \(pod.name)", answers.deletePod)(pod) }

    @discardableResult
    public func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation? {
        try await noted("patchNode \(name)", answers.patchNode)(name, patch)
    }

    public func deleteNode(_ name: String) async throws { try await noted("deleteNode \(name)", answers.deleteNode)(name) }

    private static func title(_ object: JSONValue) -> String {
        "\(object["kind"]?.text ?? "?")/\(object["metadata"]?["name"]?.text ?? "?")"
    }

    public func apply(_ object: JSONValue) async throws { try await noted("apply \(Self.title(object))", answers.apply)(object) }
    public func delete(_ object: JSONValue) async throws { try await noted("delete \(Self.title(object))", answers.delete)(object) }

    public func forecast(applying object: JSONValue) async throws -> ApplyForecast {
        try await noted("forecast \(Self.title(object))", answers.forecast)(object)
    }

    public func names(of kind: ObjectKind, label: String) async throws -> Set<String>? {
        try await noted("names of \(kind.kind)", answers.names)(kind)
    }

    public func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] {
        try await noted("boundVolumes", answers.boundVolumes)(nodes)
    }

    public func rewrite(path: String) async throws { try await noted("rewrite \(path)", answers.rewrite)(path) }

    public func get(_ object: JSONValue) async throws -> JSONValue? {
        try await noted("get \(Self.title(object))", answers.getObject)(object)
    }

    public func get(path: String) async throws -> JSONValue? { try await noted("get \(path)", answers.get)(path) }

    public func events(kind: String, name: String) async throws -> [String] {
        try await noted("events \(kind)/\(name)", answers.events)(kind, name)
    }

    public func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String] {
        try await noted("log \(pod.name) \(container)", answers.log)(pod)
    }

    public func metrics() async throws -> String { try await noted("metrics", answers.metrics)() }

    public func probe(_ request: APIProbeRequest) async throws -> String? { throw UnexpectedCall("api.probe") }

    public func close() async { log.add("api.close") }
}
