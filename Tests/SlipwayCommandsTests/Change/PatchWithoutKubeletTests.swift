import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// A patch skips a machine without kubelet, so that node stays as it is while the others are drained.
@Suite struct PatchWithoutKubeletTests {
    @Test func podOnANodeWithoutKubeletDoesNotLetTheOtherOneGo() async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 1).withCopy { shell in
            let workers: [String] = shell.machines(.worker).map(\.name)
            let (healthy, silent) = (workers[0], workers[1])
            shell.simulator.network(try shell.uid) { $0.deploy(Simulator.Workload("pair"), on: [healthy, silent]) }
            shell.simulator.machine(healthy) { $0.upgrades = ["linux-image-amd64"] }
            shell.simulator.machine(silent) { machine in
                machine.services[.kubelet] = .failed
                machine.seemsReadyUntil = shell.clock.now.addingTimeInterval(90)
            }
            let refused = await shell.run(Shell.arguments("patch --yes"))
            let pods: [PodObservation] = shell.simulator.with { $0.networks.values.flatMap(\.pods) }
            let isKept: Bool = pods.contains { $0.node == healthy && $0.labels["app"] == "pair" && $0.isServing }
            let text = refused.messages.replacing(/\s+/, with: " ")
            #expect(refused.code == 77, "\(text)")
            #expect(text.contains("default/pair wants 2 pods, and has no ready one besides those on \(healthy)"), "\(text)")
            #expect(isKept)
            #expect(shell.simulator.monitor?.violations == [])
        }
    }
}
