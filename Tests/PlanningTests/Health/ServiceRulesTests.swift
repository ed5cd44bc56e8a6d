import Bootstrap
import ClusterModel
import Foundation
import Testing

@testable import Planning

@Suite struct ServiceRulesTests {
    private var scene = ProbeScene(workers: 3)

    /// Adds a Service with a ready pod on `w1`.
    private mutating func publish(_ name: String = "web", nodePort: Int = 30080, with more: JSONValue = [:]) throws {
        scene.run(name, on: "w1")
        let service: JSONValue = [
            "metadata": ["namespace": "shop", "name": .string(name)],
            "spec": ["type": "NodePort", "ports": [["port": 80, "nodePort": .int(nodePort)]]],
        ]
        let slice: JSONValue = [
            "metadata": ["namespace": "shop", "labels": ["kubernetes.io/service-name": .string(name)]], "ports": [["port": 8080]],
            "endpoints": [["addresses": ["10.244.1.5"], "nodeName": "w1", "targetRef": ["name": .string("\(name)-w1")]]],
        ]
        scene.probes.services.all += PublishedService.adding([slice], to: [try #require(PublishedService(service.merging(more)))])
    }

    private mutating func publishBalancer(spec: JSONValue = [:]) throws {
        try publish(with: ["spec": spec.merging(["type": "LoadBalancer"]), "status": ["loadBalancer": ["ingress": [["ip": "192.0.2.7"]]]]])
    }

    private var paths: [ServicePath] {
        let names = Set(scene.nodes.map(\.name))
        return ServicePlan(
            state: scene.state, nodes: scene.nodes, pods: scene.pods, networked: names, policies: scene.probes.services.policies
        )
        .paths(to: scene.probes.services.all)
    }

    private mutating func test(closing isClosed: (ServicePath) -> Bool = { _ in false }) {
        scene.probes.services.tested = paths
        scene.probes.services.closed = Set(paths.filter(isClosed))
    }

    @Test(arguments: [(1, 1), (3, 40), (200, 3), (200, 500)])
    mutating func everyNodeAndPortIsTestedWithLinearWork(workers: Int, services: Int) throws {
        scene = ProbeScene(workers: workers)
        for number in 0..<services { try publish("web\(number)", nodePort: 30000 + number) }
        let paths = paths
        #expect(Set(paths.map(\.node)).count == workers + 1)
        #expect(Dictionary(grouping: paths, by: \.service).values.count { Set($0.map(\.node)).count > 1 } == services)
        #expect(paths.count <= 9 * (workers + 1) + 2 * services)
        #expect(paths.allSatisfy { !$0.sources.contains($0.node ?? "") })
    }

    @Test mutating func localPolicyIsTestedOnlyOnNodesWithPods() throws {
        try publishBalancer(spec: ["externalTrafficPolicy": "Local"])
        #expect(paths.map(\.node) == ["w1"])
    }

    @Test(arguments: [("0.0.0.0/0", true), ("198.51.100.0/24", false)])
    mutating func sourceRangesKeepTheLoadBalancerFromBeingTested(range: String, isTested: Bool) throws {
        try publishBalancer(spec: ["loadBalancerSourceRanges": [.string(range)]])
        #expect(paths.contains { $0.target.host == "192.0.2.7" } == isTested)
        #expect(paths.count { $0.node != nil } == 4)
    }

    private static let policies: [(JSONValue, isTested: Bool, warns: Bool)] = [
        (["podSelector": ["matchLabels": ["app": "other"]]], true, false), (["policyTypes": ["Egress"]], true, false),
        (["ingress": [[:]]], true, false), (["ingress": [["ports": [["port": 8000, "endPort": 9000]]]]], true, false),
        (["ingress": [["from": [["ipBlock": ["cidr": "198.51.100.0/24"]]]]]], false, false),
        (["ingress": [["ports": [["port": "http"]]]]], false, false), (["ingress": [["ports": [["port": 443]]]]], false, true),
        (["podSelector": [:]], false, true),
    ]

    @Test(arguments: policies) mutating func networkPoliciesAreRespected(spec: JSONValue, isTested: Bool, warns: Bool) throws {
        try publish()
        scene.probes.services.policies = IngressPolicies([["metadata": ["namespace": "shop"], "spec": spec]])
        #expect(!paths.isEmpty && scene.warnings == ["unenforced-policy: nothing enforces the network policies of shop"])
        scene.state.desired.spec.addons = [AddonSpec(name: AddonSpec.networkPolicies)]
        #expect(paths.isEmpty != isTested)
        #expect(scene.warnings.isEmpty != warns)
    }

    @Test mutating func failureIsAttributedToTheNodeOrTheService() throws {
        try publishBalancer()
        test { $0.node == "w2" }
        #expect(scene.causes == ["node/w2: its node port 30080 doesn't lead to the ready pods of the Service shop/web"])
        test { $0.node != nil }
        #expect(scene.causes == ["cluster/demo: no node's port 30080 leads to the ready pods of the Service shop/web"])
        test { $0.node == nil }
        #expect(scene.causes.count == 1 && scene.causes[0].contains("accepts no connection at 192.0.2.7:80"))
    }

    @Test(arguments: [(BalancerHealth.Status.healthy, true), (.starting, true), (.failing, false), (.withoutTargets, false)])
    mutating func loadBalancerNeedsAHealthyTarget(status: BalancerHealth.Status, isHealthy: Bool) throws {
        try publishBalancer()
        test()
        scene.probes.services.balancers = [BalancerHealth(name: "a1", nodePorts: [30080], targets: [status])]
        #expect(
            scene.causes.map { $0.contains("the load balancer a1 of the Service shop/web has no healthy target") }
                == (isHealthy ? [] : [true]))
        // Health checks take a while to notice a new pod.
        scene.pods[0].traits?.readySince = ProbeScene.now - 10
        #expect(scene.causes.isEmpty == (status != .withoutTargets))
    }

    @Test mutating func deletedLoadBalancerIsMissed() throws {
        try publishBalancer()
        scene.state.desired.spec.addons = [AddonSpec(name: AddonSpec.loadBalancer)]
        #expect(scene.causes.isEmpty)
        scene.probes.services.balancers = []
        #expect(scene.causes == ["cluster/demo: the cloud has no load balancer for the Service shop/web"])
    }

    @Test(arguments: ["ip", "hostname"]) mutating func onlyANewNameGetsTimeToWork(field: String) throws {
        let entry: JSONValue = .object([field: field == "ip" ? "192.0.2.7" : "web.example.com"])
        let created = Date(timeIntervalSince1970: Double(ProbeScene.now - 60)).formatted(.iso8601)
        scene.state.desired.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        try publish(with: [
            "metadata": ["creationTimestamp": .string(created)], "spec": ["type": "LoadBalancer"],
            "status": ["loadBalancer": ["ingress": [entry]]],
        ])
        test { $0.node == nil }
        let isName: Bool = field == "hostname"
        #expect(scene.causes.isEmpty == isName && scene.warnings.isEmpty != isName)
        #expect(scene.rules.published.summary == "0 of 1 Service reached")
    }

    @Test mutating func deletedServiceIsNotCounted() throws {
        try publish()
        try publish("api", nodePort: 30081)
        test()
        scene.probes.services.all.removeLast()
        #expect(scene.rules.published.summary == "1 of 1 Service reached")
    }

    @Test mutating func misspelledTargetPortIsNotBlamedOnThePods() throws {
        try publish()
        let slice: JSONValue = [
            "metadata": ["namespace": "shop", "labels": ["kubernetes.io/service-name": "web"]],
            "endpoints": [["addresses": ["10.244.1.5"]]],
        ]
        let service = try #require(PublishedService(scene.probes.services.all[0].object.merging(["spec": ["selector": ["app": "web"]]])))
        scene.probes.services.all = PublishedService.adding([slice], to: [service])
        #expect(scene.rules.warnings.map { $0.remedy.text.hasPrefix("check that its targetPort") } == [true])
    }
}
