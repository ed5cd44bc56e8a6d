import Addons
import ClusterModel
import Testing

@testable import Bootstrap
@testable import SpecFormat

/// The spec's rules judge settings by Slipway's own values, so these must be the ones that machines get.
@Suite struct OwnSettingsTests {
    @Test(arguments: [(CloudProvider.local, "1.36.3"), (.aws, "1.36.3"), (.aws, "1.20.2")])
    func valuesAreThoseOfTheMachines(provider: CloudProvider, version: String) throws {
        var input = try Fixture.input(version: version)
        input.provider = provider
        let content = try NodeContent.render(input)
        for component in FlagComponent.allCases where component != .kubeProxy {
            let words = content.text(at: NodePaths.unit(component.service.unit)).split { $0.isWhitespace || $0 == "\"" }
            for (name, value) in OwnSettings.flags(of: component) { #expect(words.contains("--\(name)=\(value)"), "\(component) \(name)") }
        }
        let kubelet = try #require(try JSONValue.documents(yaml: content.text(at: "/etc/kubernetes/kubelet.yaml")).first)
        for (path, value) in OwnSettings.kubelet {
            #expect(path.split(separator: ".").reduce(kubelet) { $0.members[String($1)] ?? .null } == value, "\(path)")
        }
        let compared = kubelet.members.filter { $0.key.hasPrefix("shutdown") || $0.key.hasPrefix("imageGC") }
        #expect(compared == OwnSettings.kubeletDefaults(on: provider, release: KubernetesVersion(version)))
    }
}
