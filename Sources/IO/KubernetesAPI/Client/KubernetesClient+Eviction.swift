public import ClusterModel
import Foundation

extension KubernetesClient {
    public func pods(onNode node: String) async throws -> [PodObservation] {
        try await reporting("listing the pods of the node", at: Address(.node, node)) {
            let selector = FieldSelector([("spec.nodeName", node)])
            return try await pods(at: try APIPath.pods(namespace: nil), query: [("fieldSelector", selector.text)])
        }
    }

    public func disruptionBudgets() async throws -> [DisruptionBudget] { try await disruptionBudgets(scope: "") }

    public func disruptionBudgets(namespace: String) async throws -> [DisruptionBudget] {
        try await disruptionBudgets(scope: "/namespaces/\(namespace.percentEncoded)")
    }

    /// Lists the budgets from `policy/v1`, falling back to `policy/v1beta1`.
    private func disruptionBudgets(scope: String) async throws -> [DisruptionBudget] {
        try await reporting("listing the disruption budgets") {
            for version in Self.policyVersions {
                let reference = ObjectReference(apiVersion: version, kind: "PodDisruptionBudget")
                guard let resource = try await resource(of: reference) else { continue }
                let path = "\(try APIPath.group(of: version))\(scope)/\(resource.name)"
                return try await list(DisruptionBudgetObject.self, at: path).map(\.observation)
            }
            return []
        }
    }

    /// Evicts a pod without retrying, because a 429 is a meaningful result here. A 500 can mean that two budgets cover the pod or that etcd
    /// is changing its leader. Only the former is permanent.
    public func evict(_ pod: PodObservation) async throws -> EvictionResult {
        try await reporting("evicting \(pod.title)") {
            let body: JSONValue = [
                "apiVersion": .string(try await evictionVersion()), "kind": "Eviction",
                "metadata": ["namespace": .string(pod.namespace), "name": .string(pod.name)],
                "deleteOptions": ["preconditions": ["uid": .string(pod.uid)]],
            ]
            let path = "\(try APIPath.pod(pod))/eviction"
            let answer = try await transport.exchange(
                APIRequest(.post, path, body: .init(type: "application/json", bytes: try body.canonicalBytes())), within: limits.call)
            if (200...299).contains(answer.status) { return .accepted }
            let failure = HTTPFailure(answer)
            switch failure.status {
            case 404 where failure.isMissingObject: return .gone
            // The UID precondition failed, so another pod now has this name.
            case 409: return .gone
            case 429: return .blocked(reason: failure.message)
            case 500 where failure.message.contains("more than one PodDisruptionBudget"): return .impossible(reason: failure.message)
            // The namespace is being deleted, which also deletes the pod.
            case 403 where failure.message.contains("it is being terminated"): return .blocked(reason: failure.message)
            default: throw KubernetesAPIError.refused(failure)
            }
        }
    }

    public func deletePod(_ pod: PodObservation) async throws {
        try await reporting("deleting the pod \(pod.title)") {
            let body: JSONValue = [
                "apiVersion": "v1", "kind": "DeleteOptions", "gracePeriodSeconds": 0, "preconditions": ["uid": .string(pod.uid)],
            ]
            let request = APIRequest(
                .delete, try APIPath.pod(pod), body: .init(type: "application/json", bytes: try body.canonicalBytes()))
            do {
                _ = try await unlessMissing { try await send(request) }
            } catch KubernetesAPIError.refused(let failure) where failure.status == 409 {
                return
            }
        }
    }

    private static let policyVersions = ["policy/v1", "policy/v1beta1"]

    /// Returns the `Eviction` version that discovery reports. Kubernetes 1.21 serves budgets in a newer version than evictions.
    private func evictionVersion() async throws -> String {
        let core = try await discovery.resources(of: "/api/v1") { try await self.readResources($0) }
        let eviction = core.first { $0.name == "pods/eviction" }
        guard let eviction else { throw KubernetesAPIError.unserved("the eviction of pods") }
        return "\(eviction.group ?? "policy")/\(eviction.version ?? "v1beta1")"
    }
}

/// The fields of a `PodDisruptionBudget` that Slipway reads, in either API version.
struct DisruptionBudgetObject: Decodable, Sendable {
    struct Spec: Decodable, Sendable {
        var selector: LabelSelector?
        var minAvailable: JSONValue?
        var maxUnavailable: JSONValue?
    }
    struct Status: Decodable, Sendable { var disruptionsAllowed: Int? }

    var metadata: ObjectMetadata
    var spec: Spec?
    var status: Status?

    var observation: DisruptionBudget {
        var budget = DisruptionBudget(
            namespace: metadata.namespace ?? "", name: metadata.name, selector: spec?.selector ?? LabelSelector(),
            disruptionsAllowed: status?.disruptionsAllowed ?? 0)
        budget.forbidsReplacement = spec?.maxUnavailable == 0 || spec?.maxUnavailable == "0%" || spec?.minAvailable?.number ?? 0 > 1
        return budget
    }
}
