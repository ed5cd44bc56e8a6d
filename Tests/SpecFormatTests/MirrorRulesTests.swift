import ClusterModel
import TestSupport
import Testing

@testable import SpecFormat

@Suite struct MirrorRulesTests {
    @Test(arguments: [("http://0.0.0.0:5000", 1), ("https://mirror.example:99999", 1), ("https://mirror.example:65535", 0)])
    func unreachableMirrorURLGivesAWarning(url: String, warnings: Int) throws {
        var cluster = Fixtures.cluster()
        cluster.spec.registries = [RegistrySpec(name: "docker.io", mirrors: [url])]
        let found = try SpecValidation.check(cluster).filter { $0.message.hasPrefix("no machine can connect") }
        #expect(found.count == warnings)
    }
}
