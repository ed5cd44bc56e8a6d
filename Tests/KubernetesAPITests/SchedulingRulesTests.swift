import ClusterModel
import Foundation
import Testing

@testable import KubernetesAPI

@Suite struct SchedulingRulesTests {
    private func traits(_ spec: String) throws -> PodObservation.Traits {
        let json = #"{"metadata": {"name": "p", "namespace": "shop", "labels": {"hash": "1"}}, "spec": {\#(spec)}}"#
        return try #require(try JSONDecoder().decode(PodObject.self, from: Data(json.utf8)).observation.traits)
    }

    @Test func requestsIncludeInitContainersSidecarsAndOverhead() throws {
        let spec = """
            "overhead": {"cpu": "10m"}, "containers": [{"resources": {"requests": {"cpu": "500m", "memory": "100Mi"}}}],
            "initContainers": [{"restartPolicy": "Always", "resources": {"requests": {"cpu": "100m", "memory": "50Mi"}}},
                               {"resources": {"requests": {"cpu": "200m", "memory": "900Mi"}}}]
            """
        #expect(try traits(spec).requests == ComputeResources(milliCPUs: 610, memoryMiB: 950))
        #expect(try traits(spec + #", "resources": {"requests": {"cpu": "2"}}"#).requests.milliCPUs == 2010)
        #expect(try traits(spec).rules == nil)
    }

    @Test func onlyRequiredRulesAreReadAndTheRestIsNamed() throws {
        let spec = """
            "schedulerName": "other", "containers": [{"ports": [{"hostPort": 53, "protocol": "UDP"}, {"containerPort": 80}],
                                                      "resources": {"requests": {"example.com/gpu": "1"}}}],
            "topologySpreadConstraints": [
              {"topologyKey": "zone", "maxSkew": 2, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {}, "matchLabelKeys": ["hash"],
               "nodeTaintsPolicy": "Honor"},
              {"topologyKey": "host", "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": {}}],
            "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
              {"topologyKey": "host", "labelSelector": {}, "namespaceSelector": {}},
              {"topologyKey": "host", "labelSelector": {}, "namespaceSelector": {"matchLabels": {"team": "a"}}}]}}
            """
        let rules = try #require(try traits(spec).rules)
        var spread = SchedulingRules.Spread(
            .init(topologyKey: "zone", selector: LabelSelector(matchLabels: ["hash": "1"]), namespaces: ["shop"]), maxSkew: 2)
        spread.honorsTaints = true
        #expect(rules.spread == [spread])
        #expect(rules.hostPorts == ["53/UDP"])
        #expect(rules.antiAffinity.count == 1 && rules.antiAffinity.first?.namespaces == nil)
        #expect(rules.ignored == ["requests for example.com/gpu", "the scheduler other", "pod affinity with a namespace selector"])
    }

    @Test(arguments: [(1, "Error", true), (1, "Unknown", false), (2, "Unknown", true)])
    func oneRestartWithTheMachineDoesNotCount(count: Int, reason: String, counts: Bool) throws {
        let container = #"{"restartCount": \#(count), "lastState": {"terminated": {"exitCode": 255, "reason": "\#(reason)"}}}"#
        let json = #"{"metadata": {"name": "p", "namespace": "shop"}, "status": {"containerStatuses": [\#(container)]}}"#
        let traits = try JSONDecoder().decode(PodObject.self, from: Data(json.utf8)).observation.traits
        #expect((traits?.hasRestarted == true) == counts)
    }

    @Test func nodeReportsItsRoom() throws {
        let json = #"{"metadata": {"name": "n"}, "status": {"allocatable": {"cpu": "1900m", "memory": "1664Mi", "pods": "1k"}}}"#
        let node = try JSONDecoder().decode(NodeObject.self, from: Data(json.utf8)).observation
        #expect(node.allocatable == ComputeResources(milliCPUs: 1900, memoryMiB: 1664))
        #expect(node.podLimit == 1000)
    }

    @Test(arguments: [
        ("safe-to-evict", "true", false), ("safe-to-evict", "false", true), ("safe-to-evict-local-volumes", "a", true),
        ("safe-to-evict-local-volumes", "a,b", false),
    ])
    func ownerCanMarkEmptyDirsAsExpendable(_ key: String, _ value: String, _ hasData: Bool) throws {
        let json = """
            {"metadata": {"name": "p", "annotations": {"cluster-autoscaler.kubernetes.io/\(key)": "\(value)"}},
             "spec": {"volumes": [{"name": "a", "emptyDir": {}}, {"name": "b", "emptyDir": {}}]}}
            """
        #expect(try JSONDecoder().decode(PodObject.self, from: Data(json.utf8)).observation.usesEmptyDir == hasData)
    }
}
