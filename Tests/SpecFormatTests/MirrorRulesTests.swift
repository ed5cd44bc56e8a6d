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

    @Test(arguments: [
        ("index.docker.io", "https://mirror.example", 1), ("docker.io", "https://1.dkr.ecr.eu-west-1.amazonaws.com/v2/hub", 1),
        ("docker.io", "https://harbor.example/v2/hub", 0),
    ])
    func mirrorThatServesNoPullGivesAWarning(name: String, url: String, warnings: Int) throws {
        var cluster = Fixtures.cluster()
        let others = try SpecValidation.check(cluster).count
        cluster.spec.registries = [RegistrySpec(name: name, mirrors: [url])]
        #expect(try SpecValidation.check(cluster).count == others + warnings)
    }
}
