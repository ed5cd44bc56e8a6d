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

    @Test func namespacesGetRoleBindingsAndNothingElse() throws {
        var access = AccessSpec(people: [UserSpec(name: "ana", role: .admin, namespaces: ["shop", "123"])])
        access.groups = [
            UserSpec(name: "web", role: .edit, namespaces: ["shop"]), UserSpec(name: "qa", role: .edit, namespaces: ["shop", "qa"]),
            UserSpec(name: "ops", role: .edit),
        ]
        let network = NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR)
        let input = AddonInput(version: SupportedVersions.example, network: network, workers: 1, resolvesOutside: true)
        let bindings = try #require(Addon.people(access)).objects(input).map { binding in
            let fields = [binding["kind"], binding["metadata"]?["namespace"], binding["roleRef"]?["name"]]
            return (fields + (binding["subjects"]?.elements ?? []).map { $0["name"] }).compactMap { $0?.text }.joined(separator: " ")
        }
        let expected: Set<String> = [
            "RoleBinding shop admin ana", "RoleBinding 123 admin ana", "ClusterRoleBinding edit oidc:ops", "RoleBinding qa edit oidc:qa",
            "RoleBinding shop edit oidc:web oidc:qa",
        ]
        #expect(Set(bindings) == expected)
    }
}
