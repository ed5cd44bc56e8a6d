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
        try await results(
            of: [kubeletTest(kubelets)] + (includesScheduling ? schedulingTests(rereadsLeases: false) + schedulingPermissionTests : []))
    }

    func everything(
        kubelets: [String], nodes: [NodeObservation], pods: [PodObservation], includesRoles: Bool,
        errors: @escaping @Sendable () async throws -> APIErrors
    ) async throws -> Probes.API {
        let more: [Test] = [
            test(\.startEvents) { try await startEvents(of: pods) },
            queueTest(pods),
            { try await ExtensionProber(access: access).results(errors: errors) },
            test(\.apiServices) {
                try await items("/apis/apiregistration.k8s.io/v1/apiservices?labelSelector=!kube-aggregator.kubernetes.io/automanaged")
            },
            test(\.endingNamespaces) { try await endingNamespaces() },
            bindingsTest,
            test(\.budgets) { try await access.disruptionBudgets() },
            test(\.pendingClaims) { try await pendingClaims(of: pods) },
            test(\.strandedVolumes) { try await strandedVolumes(of: pods, among: nodes) },
            test(\.podsWithoutRole) { includesRoles ? try await podsWithoutRole() : [] },
        ]
        let permissions =
            ["deployment", "daemon-set", "statefulset", "job", "endpointslice"].map(permissionTest(controller:))
            + [permissionTest(.proxy, user: "system:kube-proxy", resource: "services")]
        return try await results(
            of: [reviewTests([kubeletTest(kubelets)] + schedulingPermissionTests + permissions)]
                + schedulingTests(rereadsLeases: true) + more)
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

    func networkPolicies() async throws -> IngressPolicies {
        IngressPolicies(try await items("/apis/networking.k8s.io/v1/networkpolicies"))
    }

    private var bindingsTest: Test {
        {
            let root = "/apis/rbac.authorization.k8s.io/v1"
            guard let bindings = try await access.get(path: "\(root)/clusterrolebindings")?["items"] else { return { _ in } }
            let lists = try await ["clusterroles", "namespaces/kube-system/rolebindings"].concurrentMap {
                try await access.metadata(at: "\(root)/\($0)")
            }
            let missing = MissingBindings(roles: lists[0], bindings: bindings.elements, systemBindings: lists[1])
            return { $0.missingBindings = missing }
        }
    }

    /// Looks for the objects at fault in only a few namespaces, because each takes a list for every resource.
    private func endingNamespaces() async throws -> [EndingNamespace] {
        let all = try await items("/api/v1/namespaces?fieldSelector=status.phase%3DTerminating").compactMap(EndingNamespace.init)
        let explained = try await all.prefix(10).concurrentMap(atOnce: 2) { namespace in
            var namespace = namespace
            for resource in namespace.resources.prefix(4) {
                let plural = resource.prefix { $0 != "." }
                let group = String(resource.drop { $0 != "." }.dropFirst())
                // Without the objects, the warning has the namespace's own status.
                guard let root = try? await access.root(of: group),
                    let objects = try? await access.metadata(at: "\(root)/namespaces/\(namespace.name)/\(plural)")
                else { continue }
                namespace.blockers += objects.compactMap { EndingNamespace.Blocker(resource: resource, metadata: $0) }
            }
            return namespace
        }
        return explained + all.dropFirst(explained.count)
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

    /// The longest time between two attempts of a component to get its lease.
    private static let leaseRetry = Duration.seconds(5)

    private func leaseAge(of service: NodeService) async throws -> Double? {
        let lease = try await access.get(path: "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/\(service.rawValue)")
        // The fraction has six digits, and doesn't matter here.
        let renewed = lease?["spec"]?["renewTime"]?.text.flatMap { try? Date("\($0.prefix(19))Z", strategy: .iso8601) }
        return renewed.map(run.now().timeIntervalSince)
    }

    /// - Parameter rereadsLeases: whether to read an expired lease once more, in case its component is about to renew it.
    private func schedulingTests(rereadsLeases: Bool) -> [Test] {
        let leases = ProbeRules.components.map { service -> Test in
            {
                var age = try await leaseAge(of: service)
                if rereadsLeases, age ?? 0 > ProbeRules.leaseTimeout {
                    try await run.pause(Self.leaseRetry)
                    age = try await leaseAge(of: service)
                }
                return { [age] in $0.leaseAges[service] = age }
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
