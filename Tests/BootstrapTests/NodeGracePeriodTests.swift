import Bootstrap
import ClusterModel
import Testing

/// How long the controller manager waits for a silent node.
@Suite struct NodeGracePeriodTests {
    /// Returns the values of the flag in the unit of a control plane node that runs workloads, after `change`.
    private func gracePeriods(_ change: (inout ClusterSpec) -> Void = { _ in }) throws -> [String] {
        var spec = Fixture.spec(version: "1.36.3", controlPlane: 3)
        spec.controlPlane.taints = []
        change(&spec)
        let machine = DesiredMachine(
            name: "demo-control-plane-a-1", pool: MachineRole.controlPlanePool, zone: "local-a", role: .controlPlane, ordinal: 1,
            instanceType: "local.small", podCIDR: Fixture.cidr("10.244.0.0/24"))
        let input = try NodeContentInput(cluster: Fixture.cluster, spec: spec, machine: machine, secretsVersion: "1", late: Fixture.late)
        let unit = try NodeContent.render(input).files.first { $0.path.hasSuffix("/\(NodeService.controllerManager.unit)") }
        guard case .text(let text) = try #require(unit).content else { return ["no text"] }
        return text.matches(of: /--node-monitor-grace-period=(\w+)/).map { String($0.1) }
    }

    @Test func isShortIfTheControlPlaneRunsWorkloads() throws {
        #expect(try gracePeriods() == ["30s"])
        #expect(try gracePeriods { $0.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec()) } == ["30s"])
        // Scaling the control plane must not restart the machines that stay.
        #expect(try gracePeriods { $0.controlPlane.count = 1 } == ["30s"])
    }

    @Test func keepsItsDefaultWhereAShortOneIsUnneededOrUnsafe() throws {
        #expect(try gracePeriods { $0.controlPlane.taints = nil } == [])
        #expect(try gracePeriods { $0.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1")) } == [])
        #expect(try gracePeriods { $0.pools[0].kubelet = ["nodeLeaseDurationSeconds": 120] } == [])
    }

    @Test func usersFlagWins() throws {
        let periods = try gracePeriods { spec in
            var components = ComponentsSpec()
            components.controllerManager = .init(flags: ["node-monitor-grace-period": "2m"])
            spec.components = components
        }
        #expect(periods == ["2m"])
    }
}
