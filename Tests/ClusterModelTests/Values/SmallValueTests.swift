import ClusterModel
import Foundation
import Testing

@Suite struct KubernetesVersionTests {
    @Test func readsWithAndWithoutV() {
        #expect(KubernetesVersion("1.20.2") == KubernetesVersion(major: 1, minor: 20, patch: 2))
        #expect(KubernetesVersion("v1.20.2")?.description == "1.20.2")
        #expect(KubernetesVersion("1.20.2")?.tag == "v1.20.2")
    }

    @Test(arguments: [
        "", "1", "1.20", "1.20.2.3", "1.20.x", "1.20.2-rc.1", "V1.20.2", "vv1.20.2", "1..2", "+1.20.2", "1.20. 2",
        "99999999999999999999.1.1",
    ])
    func malformedVersionIsRejected(_ text: String) { #expect(KubernetesVersion(text) == nil) }

    @Test func ordersByNumbers() throws {
        let texts = ["1.9.10", "1.10.0", "1.20.2", "1.20.10", "2.0.0"]
        let versions = texts.compactMap { KubernetesVersion($0) }
        #expect(versions.shuffled().sorted().map(\.description) == texts)
        let version = try #require(KubernetesVersion("1.20.2"))
        #expect(version.isAtLeast(1, 20))
        #expect(version.isAtLeast(0, 99))
        #expect(!version.isAtLeast(1, 21))
        #expect(!version.isAtLeast(2, 0))
    }
}
