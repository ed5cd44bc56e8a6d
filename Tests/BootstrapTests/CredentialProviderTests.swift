import Addons
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Bootstrap

@Suite struct CredentialProviderTests {
    private static let path = "/etc/kubernetes/credential-providers.yaml"
    private static let unit = "\(NodePaths.units)/kubelet.service"

    private func content(minor: Int, ecr: Bool) throws -> NodeContent {
        var input = try Fixture.input(.worker, version: "1.\(minor).0")
        input.pullsFromECR = ecr
        return try NodeContent.render(input)
    }

    @Test(arguments: 33...36) func kubeletConfigIsValidAndPointsToProviderBinary(minor: Int) throws {
        let content = try self.content(minor: minor, ecr: true)
        let facts = try Facts(minor: minor)
        let unit = content.text(at: Self.unit)
        let flags = try #require(facts.flags["kubelet"])
        #expect(Facts.unknownFlags(in: unit, known: flags) == [])
        #expect(unit.contains("--image-credential-provider-config=\(Self.path)"))
        let configuration = try #require(try JSONValue.documents(yaml: content.text(at: Self.path)).first)
        #expect(facts.unknownFields(in: configuration) == [])

        let provider: JSONValue = try #require(configuration["providers"]?.elements.first)
        let name: String = try #require(provider["name"]?.text)
        let flag = "--image-credential-provider-bin-dir="
        let words: [Substring] = unit.split(whereSeparator: \.isWhitespace)
        let found: Substring? = words.first { $0.hasPrefix(flag) }
        let folder: Substring = try #require(found).dropFirst(flag.count)
        let version = KubernetesVersion(major: 1, minor: minor, patch: 0)
        for role in MachineRole.nodeRoles {
            let paths: [String] = NodeBinaries(for: role, version, companions: nil, ecr: true).all.map(\.path)
            #expect(paths.contains("\(folder)/\(name)"))
        }
    }

    @Test func togglingECROnlyRestartsKubelet() throws {
        let (on, off) = (try content(minor: 36, ecr: true), try content(minor: 36, ecr: false))
        let changed: [String] = on.files.filter { off.file(at: $0.path) != $0 }.map(\.path)
        #expect(changed == [Self.path, Self.unit])
        #expect(on.effects(ofChanged: changed).restart == [.kubelet])
        #expect(off.effects(ofChanged: changed).restart == [.kubelet])
    }

    @Test func kubeletWithBuiltInProviderIsUnchanged() throws {
        let (on, off) = (try content(minor: 20, ecr: true), try content(minor: 20, ecr: false))
        #expect(on == off)
        #expect(NodeBinaries.forECR(KubernetesVersion(major: 1, minor: 20, patch: 2)).isEmpty)
    }
}
