import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SpecFormat

@Suite struct RuntimeRulesTests {
    private func text(_ runtimes: String) -> String { Specs.text("pools: [{name: nodes, runtimes: [\(runtimes)]}]") }

    @Test func runtimesSurviveTheSpecAndTheState() throws {
        let runtimes = "{name: nvidia, binary: /usr/bin/n, default: true}, {name: gvisor, type: io.containerd.runsc.v1, configPath: /etc/r}"
        let cluster = try Specs.decode(text(runtimes)).get().cluster
        #expect(cluster.spec.pools.first?.runtimes?.map(\.summary) == ["/usr/bin/n default", "io.containerd.runsc.v1 /etc/r"])
        #expect(try Specs.decode(SpecEncoder.yaml(cluster)).get().cluster == cluster)
        #expect(try JSONDecoder().decode(Cluster.self, from: JSONEncoder().encode(cluster)) == cluster)
    }

    @Test(arguments: [
        "{name: a}", "{name: runc, binary: /a}", "{name: a.b, binary: /a}", "{name: a, binary: crun}", "{name: a, binary: '/a\"'}",
        "{name: a, type: runsc}", "{name: a, type: io.containerd.runsc.v1, binary: /usr/bin/runsc}",
        "{name: a, binary: /bin/containerd-shim-kata-v2}", "{name: a, binary: /a, configPath: /b}",
        "{name: a, binary: /a}, {name: a, binary: /b}", "{name: a, binary: /a, default: true}, {name: b, binary: /b, default: true}",
    ])
    func unusableRuntimeIsRefused(runtimes: String) {
        #expect(Specs.findings(text(runtimes)).contains { $0.severity == .error })
    }
}
