import ClusterModel
import Testing

@testable import Planning

@Suite struct TaintRulesTests {
    private static let keys = [
        "hold", "ToBeDeletedByClusterAutoscaler", "node.kubernetes.io/out-of-service", "node.kubernetes.io/disk-pressure",
        "node.kubernetes.io/unreachable", "node.cloudprovider.kubernetes.io/uninitialized", "node.kubernetes.io/of-a-later-release",
    ]

    @Test(arguments: keys, keys) func anyTwoTaintsCloseAPool(first: String, second: String) throws {
        var scene = ProbeScene()
        scene.nodes[1].taints = [Taint(key: first, effect: .noExecute)]
        #expect(scene.causes.isEmpty)
        #expect(scene.warnings.count == (first == "hold" ? 0 : 1))
        scene.nodes[2].taints = [Taint(key: second, effect: .noExecute)]
        let root = try #require(scene.report().rootProblems.first)
        #expect(root.cause.hasPrefix("no node of pool nodes takes pods") && root.cause.contains(first) && root.cause.contains(second))
        let expected =
            first == second ? ["slipway.dev/pool=nodes \(first):NoExecute-"] : ["w1 \(first):NoExecute-", "w2 \(second):NoExecute-"]
        #expect(root.remedy.commands.map { $0.words.suffix(2).joined(separator: " ") } == expected)
        #expect(scene.warnings.isEmpty)
    }

    @Test func conditionOrRecentStartExplainsATaint() {
        var scene = ProbeScene(workers: 1)
        scene.nodes[1].taints = [Taint(key: "node.kubernetes.io/disk-pressure", effect: .noSchedule)]
        scene.nodes[1].conditions.append(.init(type: "DiskPressure", status: "True"))
        #expect(scene.causes.isEmpty)
        scene.nodes[1].taints = [Taint(key: "node.kubernetes.io/not-ready", effect: .noExecute)]
        #expect(scene.causes.count == 1)
        scene.print("uptime 5", on: "w1")
        #expect(scene.causes.isEmpty)
    }

    @Test(arguments: [(60, true), (3600, false)]) func autoscalerMayCloseTheLastNodeForAWhile(age: Int, isHealthy: Bool) {
        var scene = ProbeScene(workers: 1)
        scene.nodes[1].taints = [Taint(key: "ToBeDeletedByClusterAutoscaler", value: "\(ProbeScene.now - age)", effect: .noSchedule)]
        #expect(scene.causes.count == 1)
        scene.state.desired.spec.pools[0].maximum = 5
        #expect(scene.causes.isEmpty == isHealthy)
    }

    @Test func closedPoolExplainsPodsWithoutANode() {
        var scene = ProbeScene(workers: 1)
        scene.nodes[1].taints = [Taint(key: "node.kubernetes.io/out-of-service", effect: .noExecute)]
        scene.run("dns", on: "w1") { pod in (pod.node, pod.isReady, pod.details) = (nil, false, .init(unschedulable: "taints")) }
        let roots = scene.report([.init(.systemPods, "", [.init(Address(.pod, "shop/dns-w1"), "no node", "describe it")])]).rootProblems
        #expect(roots.map(\.kind) == [.closedPool] && roots.first?.consequences.count == 1)
    }
}
