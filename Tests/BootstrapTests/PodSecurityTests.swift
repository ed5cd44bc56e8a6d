import Addons
import ClusterModel
import SpecFormat
import Testing
import Yams

@testable import Bootstrap

@Suite struct PodSecurityTests {
    private func decode(_ fields: String, version: String = "1.36.3") -> Result<ValidatedSpec, SpecDiagnostics> {
        let text = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: demo}
            spec: {kubernetesVersion: \(version), cloud: {provider: local}, \(fields)}
            """
        return SpecDecoder.decode(text, file: "demo.yaml", expectedName: nil)
    }

    private func input(_ fields: String, role: MachineRole = .controlPlane) throws -> NodeContentInput {
        let machine = DesiredMachine(
            name: "demo-a-1", pool: role == .worker ? "nodes" : MachineRole.controlPlanePool, zone: "local-a", role: role, ordinal: 1,
            instanceType: "local.small", podCIDR: Fixture.cidr("10.244.0.0/24"))
        return try NodeContentInput(
            cluster: Fixture.cluster, spec: decode(fields).get().cluster.spec, machine: machine, secretsVersion: "1", late: Fixture.late)
    }

    /// Returns the configuration that the API server reads for its PodSecurity plugin.
    private func configuration(_ fields: String) throws -> Node? {
        let text = try NodeContent.render(input(fields)).text(at: "/etc/kubernetes/admission.yaml")
        let plugins = try #require(try Yams.compose(yaml: text)?["plugins"]?.array())
        #expect(plugins.first?["name"]?.string == "EventRateLimit")
        return plugins.first { $0["name"]?.string == "PodSecurity" }?["configuration"]
    }

    @Test(arguments: ["baseline", "restricted"]) func apiServersEnforceTheLevel(_ level: String) throws {
        #expect(try configuration("podSecurity: \(level)")?["defaults"]?["enforce"]?.string == level)
        #expect(try configuration("deletionProtection: false") == nil)
    }
}
