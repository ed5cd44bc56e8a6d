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

    @Test func workersDoNotChange() throws {
        #expect(try input("podSecurity: restricted", role: .worker) == input("deletionProtection: false", role: .worker))
    }

    private func errors(_ fields: String, version: String = "1.36.3") -> [String] {
        guard case .failure(let failure) = decode(fields, version: version) else { return [] }
        return failure.diagnostics.filter { $0.severity == .error }.map(\.message)
    }

    @Test func releaseWithoutPodSecurityIsRefused() throws {
        #expect(errors("podSecurity: baseline", version: "1.20.2") == ["Kubernetes 1.20.2 has no Pod Security admission"])
        // `create` may choose the release after the spec was read.
        var cluster = try decode("podSecurity: baseline").get().cluster
        cluster.spec.kubernetesVersion = KubernetesVersion("1.20.2")
        #expect(throws: SlipwayError.self) { try SpecValidation.checkRelease(of: cluster) }
    }

    @Test(arguments: [
        ("admission-control-config-file: /etc/admission.yaml", 1), ("disable-admission-plugins: 'LimitRanger,PodSecurity'", 1),
        ("disable-admission-plugins: LimitRanger", 0),
    ])
    func flagsThatWouldTurnItOffAreRefused(flag: String, count: Int) {
        let components = "components: {apiServer: {flags: {\(flag)}}}, controlPlane: {files: [{path: /etc/admission.yaml, content: a}]}"
        #expect(errors(components) == [])
        #expect(errors("podSecurity: baseline, \(components)").count == count)
    }
}
