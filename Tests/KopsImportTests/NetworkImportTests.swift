import ClusterModel
import Testing

@testable import KopsImport

@Suite struct NetworkImportTests {
    @Test(arguments: [("/v2/project", 0), ("/v2", 0), ("/project", 1)])
    func mirrorWhosePathChangesIsReported(path: String, changed: Int) throws {
        let new = try Sample(cluster: "containerd: {registryMirrors: {docker.io: ['https://m.example.com\(path)']}}").imported()
        #expect(new.spec.registries?.first?.mirrors == ["https://m.example.com\(path)"])
        #expect(new.report.changed.count { $0.note.contains("appends /v2") } == changed)
    }

    @Test func proxyIsCarriedWithoutItsLogin() throws {
        let proxy = "{httpProxy: {host: p.example, port: 3128, user: ann, password: hunter2}, excludes: 'corp.example, 10.0.0.0/8'}"
        let new = try Sample(cluster: "egressProxy: \(proxy)").imported()
        #expect(new.spec.proxy == ProxySpec(http: "http://p.example:3128", noProxy: ["corp.example", "10.0.0.0/8"]))
        #expect(new.report.lost.count == 2)
        #expect(!"\(new.yaml) \(new.report)".contains("hunter2"))
    }
}
