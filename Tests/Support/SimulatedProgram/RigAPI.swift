import ClusterModel

/// Sends the calls about nodes, pods and their controllers to a real API server. The simulator answers those about the machines' health
/// and, unless the rig asks for them, those about the objects of add-ons.
struct RigAPI: ClusterAccess {
    let rig: Rig
    let real: any ClusterAccess
    let simulated: any ClusterAccess

    private static let operatorGroup = "rig.slipway.dev/v1"

    func nodes() async throws -> [NodeObservation] { try await real.nodes() }
    func nodeChanges(since version: String?) async throws -> NodeChanges? { try await real.nodeChanges(since: version) }
    func node(_ name: String) async throws -> NodeObservation? { try await real.node(name) }
    func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation? { try await real.patchNode(name, patch) }
    func deleteNode(_ name: String) async throws { try await real.deleteNode(name) }
    func pods(namespace: String?) async throws -> [PodObservation] { try await real.pods(namespace: namespace).map(onFastClock) }
    func pods(onNode node: String) async throws -> [PodObservation] { try await real.pods(onNode: node).map(onFastClock) }
    func pods(namespace: String, labels: [String: String]) async throws -> [PodObservation] {
        try await real.pods(namespace: namespace, labels: labels).map(onFastClock)
    }
    func podTemplates() async throws -> [PodTemplate] { try await real.podTemplates() }
    func disruptionBudgets() async throws -> [DisruptionBudget] { try await real.disruptionBudgets() }
    func disruptionBudgets(namespace: String) async throws -> [DisruptionBudget] { try await real.disruptionBudgets(namespace: namespace) }
    func patch(path: String, _ patch: JSONValue) async throws { try await real.patch(path: path, patch) }
    func evict(_ pod: PodObservation) async throws -> EvictionResult { try await real.evict(pod) }
    func deletePod(_ pod: PodObservation) async throws { try await real.deletePod(pod) }
    func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] { try await real.boundVolumes(among: nodes) }
    func events(kind: String, name: String) async throws -> [String] { try await real.events(kind: kind, name: name) }

    func get(_ object: JSONValue) async throws -> JSONValue? { try await server(of: object).get(object) }
    func apply(_ object: JSONValue) async throws { try await server(of: object).apply(object) }
    func rejection(of object: JSONValue, patch: JSONValue?) async throws -> String? {
        try await objects.rejection(of: object, patch: patch)
    }
    func metadata(at path: String) async throws -> [JSONValue] { try await objects.metadata(at: path) }
    func takeOverFields(of object: JSONValue, from managers: Set<String>) async throws {
        try await objects.takeOverFields(of: object, from: managers)
    }
    func delete(_ object: JSONValue) async throws { try await server(of: object).delete(object) }

    func get(path: String) async throws -> JSONValue? {
        let ofTrials = ["/apis/apps/", "/apis/batch/", "/apis/admissionregistration.k8s.io/", "/apis/\(Self.operatorGroup)"]
        guard ofTrials.contains(where: path.hasPrefix) || path.contains("/services/") || path.hasSuffix("/resourcequotas") else {
            let isOfMachines = ["/apis/coordination.k8s.io/", "/apis/storage.k8s.io/", "/apis/apiregistration.k8s.io/"].contains(
                where: path.hasPrefix)
            let isOfObjects =
                path.hasPrefix("/apis/") && !isOfMachines || path.contains("/configmaps") && !path.contains("fieldSelector")
                || path.contains("/secrets/") || path.hasSuffix("/persistentvolumeclaims") || path == "/api/v1"
            return try await (isOfObjects ? objects : simulated).get(path: path)
        }
        let object = try await real.get(path: path)
        guard let seconds = object?["spec"]?["minReadySeconds"]?.number else { return object }
        return object?.merging(["spec": ["minReadySeconds": .int(seconds * rig.speed)]])
    }

    func health() async -> APIHealth { await simulated.health() }
    func version() async throws -> String { try await simulated.version() }
    func forecast(applying object: JSONValue) async throws -> ApplyForecast { try await objects.forecast(applying: object) }
    func names(of kind: ObjectKind, label: String) async throws -> Set<String>? { try await objects.names(of: kind, label: label) }
    func removeFinalizers(of object: JSONValue) async throws { try await simulated.removeFinalizers(of: object) }
    func rewrite(path: String) async throws { try await simulated.rewrite(path: path) }
    func metrics() async throws -> String { try await simulated.metrics() }
    func probe(_ request: APIProbeRequest) async throws -> String? {
        guard case .createPod(let pod) = request, pod["metadata"]?["namespace"]?.text?.hasPrefix("trial-") == true else {
            return try await simulated.probe(request)
        }
        return try await real.probe(request)
    }
    func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String] {
        try await simulated.log(of: pod, container: container, lines: lines)
    }

    func close() async { await real.close() }

    private func server(of object: JSONValue) -> any ClusterAccess {
        object["kind"] == "Pod" || object["kind"] == "ReplicaSet" || object["apiVersion"]?.text == Self.operatorGroup ? real : objects
    }

    private var objects: any ClusterAccess { rig.hasObjects == true ? real : simulated }

    private func onFastClock(_ pod: PodObservation) -> PodObservation {
        guard let traits = pod.traits else { return pod }
        var pod = pod
        pod.traits?.created = rig.time(traits.created)
        pod.traits?.readySince = traits.readySince.map(rig.time)
        pod.traits?.unreadySince = traits.unreadySince.map(rig.time)
        return pod
    }
}
