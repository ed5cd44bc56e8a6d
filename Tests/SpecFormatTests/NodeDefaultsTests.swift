import ClusterModel
import SpecFormat
import TestSupport
import Testing

@Suite struct NodeDefaultsTests {
    private static let spec = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          cloud: {provider: local}
          nodeDefaults:
            kubelet: {maxPods: 200, evictionHard: {memory.available: 500Mi, nodefs.available: 5%}}
            files:
              - {path: /etc/a, content: common, mode: "0600"}
              - {path: /etc/b, content: common}
            setupScript: date
          pools:
            - name: plain
            - name: own
              kubelet: {evictionHard: {memory.available: 1Gi}}
              files: [{path: /etc/a, content: own}]
              setupScript: exit 0

        """

    @Test func everyNodeInheritsAndAPoolOverrides() throws {
        let cluster = try SpecDecoder.decode(Self.spec, file: "demo.yaml").get().cluster
        let defaults = try #require(cluster.spec.nodeDefaults)
        for name in [MachineRole.controlPlanePool, "plain"] {
            let group = try #require(cluster.spec.group(name))
            let (kubelet, files, script) = (group.kubelet, group.files, group.setupScript)
            #expect(kubelet == defaults.kubelet && files == defaults.files && script == "date")
        }
        let own = cluster.spec.resolvingNodeDefaults.pools[1]
        let kubelet: [String: JSONValue] = ["maxPods": 200, "evictionHard": ["memory.available": "1Gi", "nodefs.available": "5%"]]
        #expect(own.kubelet == kubelet && own.setupScript == "exit 0")
        #expect(own.files == [FileSpec(path: "/etc/a", content: "own"), FileSpec(path: "/etc/b", content: "common")])
        #expect(try SpecDecoder.decode(SpecEncoder.yaml(cluster), file: "").get().cluster == cluster)
    }

    @Test(arguments: [(#""a\r\nb\r\n""#, "Windows line endings"), (#""\uFEFFdate""#, "byte order mark")])
    func aScriptSavedOnWindowsGetsOneWarning(_ script: String, _ words: String) throws {
        let text = Self.spec.replacing("setupScript: date", with: "setupScript: \(script)")
        let warnings = try SpecDecoder.decode(text, file: "demo.yaml").get().warnings
        #expect(warnings.filter { $0.message.contains(words) }.count == 1, "\(warnings)")
    }

    @Test(arguments: [
        ("maxPods: 200", "maxPods: 9000", 7), ("path: /etc/b", "path: etc/b", 10),
        ("path: /etc/a, content: own", "path: /etc/b/c, content: x", 16), ("setupScript: exit 0", "setupScript: ''", 17),
        ("memory.available: 1Gi", "memory.available: 4Gi", 15), ("maxPods: 200", "kubeReserved: {memory: 8Gi}", 7),
    ]) func aProblemIsReportedOnceWhereItIsWritten(_ old: String, _ new: String, _ line: Int) throws {
        let result = SpecDecoder.decode(Self.spec.replacing(old, with: new), file: "demo.yaml")
        let found = try #require(throws: SpecDiagnostics.self) { try result.get() }
        #expect(found.errors.map(\.line) == [line], "\(found)")
    }
}
