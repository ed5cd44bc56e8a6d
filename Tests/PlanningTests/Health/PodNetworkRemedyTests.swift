import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct PodNetworkRemedyTests {
    private static let noNetwork =
        "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
        + "message:Network plugin returns error: cni plugin not initialized"

    /// Returns the remedy for a worker that isn't ready.
    private func remedy(network: PodNetworkProvider?, message: String) throws -> String {
        var cluster = Fixtures.cluster()
        cluster.spec.network.provider = network
        var model = ModelCluster(cluster)
        try model.converge()
        let index = try #require(model.observation.cluster.nodes.firstIndex { $0.name == "demo-nodes-a-1" })
        model.observation.cluster.nodes[index].conditions = [.init(type: "Ready", status: "False", message: message)]
        let report = Validation.report(
            desired: model.desired, state: model.state, observation: model.observation, content: ModelCluster.content, now: model.now)
        let roots = report.grouped(state: model.state, observation: model.observation).rootProblems
        let problem = try #require(roots.first { $0.address == Address(.node, "demo-nodes-a-1") })
        return problem.remedy.text
    }

    @Test func nodeWithoutTheUsersNetworkPointsToItsPods() throws {
        let text = try remedy(network: .other, message: Self.noNetwork)
        #expect(text.hasSuffix("get pods --all-namespaces --field-selector spec.nodeName=demo-nodes-a-1"))
        #expect(text.contains("install a pod network") && !text.contains("kubelet"))
    }

    @Test func otherFaultsPointToKubelet() throws {
        #expect(try remedy(network: .other, message: "PLEG is not healthy").contains("journalctl -u kubelet"))
        #expect(try remedy(network: nil, message: Self.noNetwork).contains("journalctl -u kubelet"))
    }
}
