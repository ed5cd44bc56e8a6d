import Bootstrap
import ClusterModel
import Drivers
import Planning

/// Connects to the published Services as their users do, and asks the cloud for its load balancers' targets.
struct ServiceProber: Sendable {
    private typealias Connection = (source: String, target: ConnectionProbe.Target)

    let prober: Prober
    let api: APIProber
    let state: ClusterState

    /// Kube-proxy takes up to a second to follow a change.
    private static let settlingTime = Duration.seconds(2)
    private static let tries = 3
    private static let namesPerRequest = 40

    func results(policies: IngressPolicies, seen: Observation, networked: Set<String>) async throws -> ServiceProbes {
        var probes = ServiceProbes()
        probes.policies = policies
        probes.all = try await services()
        guard !probes.all.isEmpty else { return probes }
        let plan = ServicePlan(
            state: state, nodes: seen.cluster.nodes, pods: seen.cluster.workload?.pods ?? [], networked: networked, policies: policies)
        return try await withChildTasks { [probes] tasks in
            let balancers = tasks.start {
                try await prober.clients.infrastructure.cloud.loadBalancerService?.balancerHealth(state.identity)
            }
            var probes = try await connecting(as: plan, probes)
            do {
                probes.balancers = try await balancers.value
            } catch let error as SlipwayError where error.code != .tryAgain {
                // Credentials that were enough for an earlier release may lack a permission.
                probes.balancerFailure = error
            }
            return probes
        }
    }

    private func connecting(as plan: ServicePlan, _ start: ServiceProbes) async throws -> ServiceProbes {
        var probes = start
        probes.tested = plan.paths(to: probes.all)
        let first = plan.podConnections(behind: probes.tested, of: probes.all)
        let refused = try await closed(probes.tested.map { ($0.sources[0], $0.target) } + first.map { ($0.source, $0.target) }, tries: 1)
        let withClosedPods = Set(first.filter { refused[$0.source]?.contains($0.target) == true }.map(\.service))
        let suspects = probes.tested.filter { withClosedPods.contains($0.service) || refused[$0.sources[0]]?.contains($0.target) == true }
        guard !suspects.isEmpty else { return probes }

        try await prober.run.pause(Self.settlingTime)
        let before = try await services()
        let paths = ServicePlan.steady(suspects, from: start.all, to: before)
        let pods = plan.podConnections(behind: paths, of: before)
        let connections = paths.flatMap { path in path.sources.map { ($0, path.target) } } + pods.map { ($0.source, $0.target) }
        let again = try await closed(connections, tries: Self.tries)
        probes.all = try await services()
        let steady = ServicePlan.steady(paths, from: before, to: probes.all)
        // A path that couldn't be tested twice counts as neither open nor closed.
        let unsettled = Set(suspects).subtracting(steady)
        probes.tested.removeAll(where: unsettled.contains)
        probes.closed = Set(steady.filter { path in path.sources.allSatisfy { again[$0]?.contains(path.target) == true } })
        let steadyPods = plan.podConnections(behind: steady, of: before)
        probes.closedPods = Set(steadyPods.filter { again[$0.source]?.contains($0.target) == true }.map(\.target))
        return probes
    }

    /// Returns the targets that refuse connections, by the machine that tried.
    private func closed(_ connections: [Connection], tries: Int) async throws -> [String: Set<ConnectionProbe.Target>] {
        let bySource = Dictionary(grouping: connections, by: \.source).map {
            ($0.key, ConnectionProbe($0.value.map(\.target), tries: tries))
        }
        let results = try await bySource.concurrentMap(atOnce: max(1, bySource.count)) { source, probe in
            (source, Set(probe.closedTargets(in: try await prober.output(of: probe.script, on: source, state: state))))
        }
        return Dictionary(uniqueKeysWithValues: results)
    }

    private func services() async throws -> [PublishedService] {
        // Older releases can't select Services by type.
        let canSelect = (state.heldVersion ?? state.desired.spec.kubernetesVersion)?.isAtLeast(1, 33) == true
        let services = try await api.items("/api/v1/services" + (canSelect ? "?fieldSelector=spec.type!%3DClusterIP" : ""))
            .compactMap(PublishedService.init)
        let names = Set(services.map(\.name)).sorted()
        let slices = try await stride(from: 0, to: names.count, by: Self.namesPerRequest).map { names[$0...].prefix(Self.namesPerRequest) }
            .concurrentMap(atOnce: 4) { batch in
                try await api.access.endpointSlices(matching: "kubernetes.io/service-name%20in%20(\(batch.joined(separator: ",")))")
            }
        return PublishedService.adding(slices.flatMap(\.self), to: services)
    }
}

extension ClusterAccess {
    /// - Parameter selector: a label selector, encoded for a URL.
    func endpointSlices(matching selector: String, in namespace: String? = nil) async throws -> [JSONValue] {
        let slices = (namespace.map { "namespaces/\($0)/" } ?? "") + "endpointslices?labelSelector=\(selector)"
        var list = try await get(path: "/apis/discovery.k8s.io/v1/\(slices)")
        // Kubernetes 1.20 has only the beta version.
        if list == nil { list = try await get(path: "/apis/discovery.k8s.io/v1beta1/\(slices)") }
        return list?["items"]?.elements ?? []
    }
}
