import ClusterModel
import Testing

@testable import Addons

/// Tests user names in the forms that companies and identity providers issue.
@Suite struct PeopleTests {
    @Test(arguments: [
        ("ana", "ana"), ("auth0|5f7c8ec7", "auth0|5f7c8ec7"), ("ana_example.com#EXT#@example.com", "ana_example.com#EXT#@example.com"),
        ("o'brien@example.com", "o'brien@example.com"), ("CORP\\ana", "CORP\\ana"), ("ana \"the first\"", "ana:20\"the:20first\""),
        ("corp/ana%", "corp:2Fana:25"), ("jörg@example.com", "jörg@example.com"),
    ])
    func userNameIsBoundVerbatim(_ name: String, _ part: String) throws {
        let addon = try #require(Addon.people(AccessSpec(people: [UserSpec(name: name, role: .edit)])))
        let network = NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR)
        let input = AddonInput(version: SupportedVersions.example, network: network, workers: 1, resolvesOutside: true)
        let binding = try #require(try addon.objects(input).first)
        #expect(binding["subjects"]?.elements.first?["name"]?.text == name)
        #expect(binding["metadata"]?["name"]?.text == "slipway:person:\(part)")
    }
}
