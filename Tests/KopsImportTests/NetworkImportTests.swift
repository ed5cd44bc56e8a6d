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
}
