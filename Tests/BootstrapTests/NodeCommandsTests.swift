import ClusterModel
import TestSupport
import Testing

@testable import Bootstrap

@Suite struct NodeCommandsTests {
    /// Otherwise the check of new binaries would miss a program or a flag that the units use.
    @Test(arguments: [true, false]) func workerCommandsMatchFullRender(runsKubeProxy: Bool) throws {
        var spec = Fixtures.cluster().spec
        spec.network.kubeProxy = runsKubeProxy
        let definition = DesiredMachine(
            name: "demo-nodes-a-1", pool: "nodes", zone: "local-a", role: .worker, ordinal: 1, instanceType: "local.small",
            podCIDR: Fixtures.cidr("10.244.7.0/24"))
        let input = try NodeContentInput(
            cluster: ClusterIdentity(name: "demo", uid: "0011aabb"), spec: spec, machine: definition, secretsVersion: "one")
        var brief = try NodeRenderer(input)
        var full = brief
        try brief.addCommands()
        try full.addComponents()
        #expect(brief.commands.count == (runsKubeProxy ? 2 : 1))
        #expect(brief.commands.map(\.arguments) == full.commands.map(\.arguments))
    }
}
