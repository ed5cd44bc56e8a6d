import ClusterModel
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

/// The output of a rolling update that plans again, because an old machine's kubelet stops once the first new machine is created.
@Suite struct ReplanOutputTests {
    private func roll(_ options: String, height: Int? = nil) async throws -> Shell.Run {
        try await Shell.withCluster { original in
            var shell = original
            try await shell.require("set pools.nodes.count=2")
            try await shell.require("update --yes")
            shell.simulator.network(try shell.uid) { network in
                network.pods = []
                network.deploy(Simulator.Workload("db", kind: .statefulSet), on: ["demo-nodes-a-1", "demo-nodes-a-2"])
            }
            try await shell.require("set pools.nodes.instanceType=local.medium")
            shell.height = height
            let isStopped = Mutex(false)
            shell.simulator.fail { [simulator = shell.simulator, clock = shell.clock] call, isDone in
                guard isDone, call.hasPrefix("createMachine"), !isStopped.withLock({ $0 }) else { return nil }
                isStopped.withLock { $0 = true }
                simulator.machine("demo-nodes-a-1") { machine in
                    machine.services[.kubelet] = .inactive
                    machine.seemsReadyUntil = clock.now.addingTimeInterval(90)
                }
                return nil
            }
            defer { shell.simulator.fail(nil) }
            return await shell.run(Shell.arguments("rolling-update --yes \(options)"))
        }
    }

    @Test(arguments: [nil, 40] as [Int?]) func textDoesNotReadAsAFailure(height: Int?) async throws {
        let run = try await roll("", height: height)
        #expect(run.code == 0, "\(run)")
        #expect(run.messages.contains("needs a new plan: kubelet or containerd has stopped on demo-nodes-a-1"), "\(run)")
        #expect(run.messages.contains("planning again"), "\(run)")
        #expect(!run.messages.contains("failed"), "\(run)")
    }

    @Test func jsonKeepsEveryEvent() async throws {
        let run = try await roll("-o json")
        let text = run.output + run.messages
        #expect(run.code == 0, "\(run)")
        for kind in ["step-failed", "step-skipped"] { #expect(text.contains(kind), "\(run)") }
        #expect(!text.contains("isOfStalePlan"))
    }
}
