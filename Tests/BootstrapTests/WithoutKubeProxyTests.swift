import Bootstrap
import ClusterModel
import Foundation
import Testing

/// The content of nodes whose pod network replaces kube-proxy.
@Suite struct WithoutKubeProxyTests {
    private func content(_ role: MachineRole, on provider: CloudProvider = .local, kubeProxy: Bool? = false) throws -> NodeContent {
        var input = try Fixture.input(role, version: "1.36.3")
        input.provider = provider
        input.sharesAPIAddress = provider.traits.sharesAPIAddress
        input.network.provider = .other
        input.network.kubeProxy = kubeProxy
        return try NodeContent.render(input)
    }

    @Test func onlyTheAPIProxyOfHostsKeepsItsCertificate() throws {
        func files(_ content: NodeContent) -> [String] { content.files.map(\.path).filter { $0.contains("kube-proxy") } }
        #expect(files(try content(.worker)) == [])
        #expect(files(try content(.controlPlane, on: .hosts)) == [])
        let worker = try content(.worker, on: .hosts)
        #expect(files(worker) == ["/etc/kubernetes/pki/kube-proxy.crt", "/etc/kubernetes/pki/kube-proxy.key"])
        #expect(worker.effects(ofChanged: files(worker) + ["/etc/kubernetes/pki/ca.crt"]).restart == [.kubelet])
    }

    /// A load balancer can't route a connection back to its source.
    @Test func controlPlaneOnAWSResolvesTheAPIToItself() async throws {
        func unit(_ content: NodeContent) -> String { content.text(at: "\(NodePaths.units)/kubelet.service") }
        #expect(!unit(try content(.worker, on: .aws)).contains("local-api-name"))
        #expect(!unit(try content(.controlPlane, on: .aws, kubeProxy: nil)).contains("local-api-name"))
        let node = try content(.controlPlane, on: .aws)
        #expect(unit(node).contains(#/ExecStartPre=\S+/slipway-local-api-name[\s\\]+100\.96\.8\.2\n/#))
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        try folder.write("127.0.0.1 localhost", to: "etc/hosts")
        let script = try #require(node.files.first { $0.path.hasSuffix("/slipway-local-api-name") })
        for _ in 1...2 { _ = try await Shell.run("SYSTEM_ROOT=\(folder.path)\nset -- api.example\n" + node.text(at: script.path)) }
        #expect(folder.read("etc/hosts") == "127.0.0.1 localhost\n127.0.0.1 api.example\n")
    }

    @Test func kubeletStartsAfterARebootWithoutServices() async throws {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        try folder.write("", to: "known")
        let node = try content(.worker)
        let unit = node.text(at: "\(NodePaths.units)/kubelet.service")
        let passed = try #require(unit.firstMatch(of: #/GATE_PASSED=([\w/-]+)/#)).1
        let gate = try #require(node.files.first { $0.path.hasSuffix("/slipway-network-gate") })
        let settings = "GATE_PASSED=\(passed) GATE_KNOWN=\(folder.path)/known GATE_SECONDS=0 API_HOST=api API_PORT=1 SERVICE_IP=service"
        let result = try await Shell.run("socat() { return 1; }\n\(settings)\n" + node.text(at: gate.path))
        #expect(result.status == 0, "\(result.errors)")
    }
}
