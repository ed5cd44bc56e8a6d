import ClusterModel
import Foundation
import Planning
import Synchronization

/// The health tests that go through the Kubernetes API.
struct APIProber: Sendable {
    let access: any ClusterAccess
    let run: RunContext

    /// Each test returns the change that records its result, so that tests of different types can run concurrently.
    private typealias Test = @Sendable () async throws -> @Sendable (inout Probes.API) -> Void

    func basics(kubelets: [String], includesScheduling: Bool) async throws -> Probes.API {
        try await results(of: [kubeletTest(kubelets)] + (includesScheduling ? schedulingTests + schedulingPermissionTests : []))
    }

    func everything(
        kubelets: [String], nodes: [NodeObservation], pods: [PodObservation], version: KubernetesVersion?, includesRoles: Bool,
        errors: @escaping @Sendable () async throws -> APIErrors
    ) async throws -> Probes.API {
        // Older releases can't select Services by type.
        let selector = version?.isAtLeast(1, 33) == true ? "?fieldSelector=spec.type%3DLoadBalancer" : ""
        let more: [Test] = [
            test(\.startEvents) { try await startEvents(of: pods) },
            queueTest(pods),
            { try await ExtensionProber(access: access).results(errors: errors) },
            test(\.apiServices) {
                try await items("/apis/apiregistration.k8s.io/v1/apiservices?labelSelector=!kube-aggregator.kubernetes.io/automanaged")
            },
            test(\.loadBalancers) { try await items("/api/v1/services\(selector)").filter { $0["spec"]?["type"] == "LoadBalancer" } },
            test(\.budgets) { try await access.disruptionBudgets() },
            test(\.pendingClaims) { try await pendingClaims(of: pods) },
            test(\.strandedVolumes) { try await strandedVolumes(of: pods, among: nodes) },
            test(\.podsWithoutRole) { includesRoles ? try await podsWithoutRole() : [] },
        ]
        let permissions =
            ["deployment", "daemon-set", "statefulset", "job", "endpointslice"].map(permissionTest(controller:))
            + [permissionTest(.proxy, user: "system:kube-proxy", resource: "services")]
        return try await results(
            of: [reviewTests([kubeletTest(kubelets)] + schedulingPermissionTests + permissions)] + schedulingTests + more)
    }

    /// Runs tests that need access reviews, as each request to a kubelet does. A webhook on every kind gets those too, and if it hangs,
    /// they would take all of the client's connections. So one review goes first.
    private func reviewTests(_ tests: [Test]) -> Test {
        {
            let refusal = try await access.probe(.authorize(user: "system:kube-scheduler", verb: "watch", resource: "pods"))
            if let refusal, let webhook = APIProbeRequest.uncallableWebhook(in: refusal) {
                return { $0.webhookFailures[webhook] = refusal }
            }
            let changes = try await tests.concurrentMap { try await $0() }
            return { api in for change in changes { change(&api) } }
        }
    }

    func namespacesWithNetworkPolicies() async throws -> Set<String> {
        Set(try await items("/apis/networking.k8s.io/v1/networkpolicies").compactMap { $0["metadata"]?["namespace"]?.text })
    }

    private func results(of tests: [Test]) async throws -> Probes.API {
        try await tests.concurrentMap { try await $0() }.reduce(into: Probes.API()) { api, record in record(&api) }
    }

    private func test<Item: Sendable>(
        _ list: any WritableKeyPath<Probes.API, [Item]> & Sendable, _ read: @escaping @Sendable () async throws -> [Item]
    ) -> Test {
        {
            let items = try await read()
            return { $0[keyPath: list] += items }
        }
    }

    func items(_ path: String) async throws -> [JSONValue] { try await access.get(path: path)?["items"]?.elements ?? [] }

    /// The API scans all events for each list, so a cluster whose pods start promptly isn't asked.
    private func startEvents(of pods: [PodObservation]) async throws -> [JSONValue] {
        guard PodStarts.isAnySlow(among: pods, now: run.now()) else { return [] }
        return try await PodStarts.reasons.concurrentMap { try await items("/api/v1/events?limit=2000&fieldSelector=reason%3D\($0)") }
            .flatMap(\.self)
    }

    private func queueTest(_ pods: [PodObservation]) -> Test {
        {
            guard pods.contains(where: \.isStalled) else { return { _ in } }
            let unplaced = try await items("/api/v1/pods?limit=500&fieldSelector=spec.nodeName%3D,spec.schedulerName%3Ddefault-scheduler")
            // The scheduler holds these pods back, and doesn't say so in their status.
            let holds = ["schedulingGates", "resourceClaims", "workloadRef", "schedulingGroup"]
            let queued = unplaced.filter { pod in holds.allSatisfy { pod["spec"]?[$0] == nil } }.compactMap { $0["metadata"]?["uid"]?.text }
            return { $0.queuedPods = Set(queued) }
        }
    }

    private var schedulingTests: [Test] {
        let leases = ProbeRules.components.map { service -> Test in
            {
                let lease = try await access.get(path: "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/\(service.rawValue)")
                // The fraction has six digits, and doesn't matter here.
                let renewed = lease?["spec"]?["renewTime"]?.text.flatMap { try? Date("\($0.prefix(19))Z", strategy: .iso8601) }
                let age = renewed.map(run.now().timeIntervalSince)
                return { $0.leaseAges[service] = age }
            }
        }
        let admission: Test = {
            let refusal = try await access.probe(.createPod(TestObjects.dryRunPod))
            return { $0.podRefusal = refusal }
        }
        return leases + [admission]
    }

    private var schedulingPermissionTests: [Test] {
        [
            permissionTest(.scheduler, user: "system:kube-scheduler"),
            permissionTest(.controllerManager, user: "system:kube-controller-manager"), permissionTest(controller: "replicaset"),
        ]
    }

    /// A component that has lost its cluster role stays healthy, and keeps its lease, which another role allows.
    private func permissionTest(_ service: NodeService, user: String, resource: String = "pods") -> Test {
        {
            let denial = try await access.probe(.authorize(user: user, verb: "watch", resource: resource))
            // The dry run of a pod reports such a webhook.
            guard denial.flatMap(APIProbeRequest.uncallableWebhook) == nil else { return { _ in } }
            return { $0.missingPermissions[service] = $0.missingPermissions[service] ?? denial }
        }
    }

    /// Each controller of the controller manager has a service account of its own.
    private func permissionTest(controller: String) -> Test {
        permissionTest(.controllerManager, user: "system:serviceaccount:kube-system:\(controller)-controller")
    }

    /// Leaves some of the client's eight connections to the other tests.
    private static let kubeletsAtOnce = 6
    /// Each failure may take a timeout, so a firewall that blocks every kubelet mustn't cost one for each node.
    private static let kubeletFailureLimit = 6

    private func kubeletTest(_ nodes: [String]) -> Test {
        {
            let failures = Failures()
            let reached = try await nodes.concurrentMap(atOnce: Self.kubeletsAtOnce) { node -> String? in
                guard failures.byNode.withLock({ $0.count < Self.kubeletFailureLimit }) else { return nil }
                let failure = try await access.probe(.kubelet(node: node))
                failures.byNode.withLock { $0[node] = failure }
                return failure == nil ? node : nil
            }
            return { api in
                api.reachedKubelets = Set(reached.compactMap(\.self))
                api.kubeletFailures = failures.byNode.withLock(\.self)
            }
        }
    }

    private final class Failures: Sendable {
        let byNode = Mutex<[String: String]>([:])
    }

    private func awaitedClaims(of pods: [PodObservation]) -> Set<String> {
        Set(pods.filter { $0.node == nil }.flatMap { pod in (pod.claims ?? []).map { "\(pod.namespace)/\($0)" } })
    }

    /// A volume without a pod may lack a node on purpose, such as in a pool that has scaled to zero.
    private func strandedVolumes(of pods: [PodObservation], among nodes: [NodeObservation]) async throws -> [BoundVolume] {
        let wanted = awaitedClaims(of: pods)
        guard !wanted.isEmpty else { return [] }
        return try await access.boundVolumes(among: nodes).filter { $0.nodes.isEmpty && wanted.contains("\($0.namespace)/\($0.claim)") }
    }

    /// A claim without a pod may be pending on purpose, until its first use.
    private func pendingClaims(of pods: [PodObservation]) async throws -> [String] {
        try await awaitedClaims(of: pods).sorted().prefix(10).concurrentMap { claim -> String? in
            guard claim.wholeMatch(of: /[a-z0-9-]+\/[a-z0-9.-]+/) != nil else { return nil }
            let path = "/api/v1/namespaces/\(claim.replacing("/", with: "/persistentvolumeclaims/"))"
            return try await access.get(path: path)?["status"]?["phase"] == "Pending" ? claim : nil
        }.compactMap(\.self)
    }
}
