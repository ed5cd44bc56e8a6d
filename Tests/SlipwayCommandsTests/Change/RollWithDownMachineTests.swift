import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// A StatefulSet has one pod on a worker that is down, and gets it back only once that node is deleted or works again.
@Suite struct RollWithDownMachineTests {
    private static let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
    private static let healthy = "demo-nodes-a-1"
    private static let down = "demo-nodes-a-3"

    enum Fault: CaseIterable, Sendable { case poweredOff, hung, stoppedKubelet }

    private func withDownWorker(_ fault: Fault, _ body: (Shell) async throws -> Void) async throws {
        try await Self.cluster.withCopy { shell in
            let database = Simulator.Workload("db", kind: .statefulSet)
            shell.simulator.network(try shell.uid) { $0.deploy(database, on: [Self.down, Self.healthy]) }
            shell.simulator.machine(Self.down) { machine in
                switch fault {
                case .poweredOff: machine.record.status = .stopped
                case .hung:
                    machine.hangs = true
                    machine.services[.kubelet] = .failed
                case .stoppedKubelet:
                    machine.services[.kubelet] = .failed
                    machine.seemsReadyUntil = shell.clock.now.addingTimeInterval(90)
                }
            }
            shell.simulator.changes.clear()
            try await body(shell)
            #expect(shell.simulator.monitor?.violations == [])
        }
    }

    private func run(_ line: String, _ shell: Shell) async -> (code: Int32, text: String) {
        let run = await shell.run(Shell.arguments(line))
        return (run.code, (run.output + run.messages).replacing(/\s+/, with: " "))
    }

    private func readyDatabasePods(_ shell: Shell) -> Int {
        let pods: [PodObservation] = shell.simulator.with { $0.networks.values.flatMap(\.pods) }
        return pods.count { $0.labels["app"] == "db" && $0.isServing }
    }

    /// - Parameter count: 2 makes the machine surplus, and 3 replaces it.
    @Test(arguments: Fault.allCases, [2, 3]) func downMachineGoesBeforeAHealthyOneIsDrained(fault: Fault, count: Int) async throws {
        try await withDownWorker(fault) { shell in
            try await shell.require("set pools.nodes.count=\(count) pools.nodes.instanceType=local.medium")
            try await shell.require("rolling-update --yes")
            let changes: [String] = shell.simulator.changes.all
            let unlisted: Int? = changes.firstIndex(of: "api delete node \(Self.down)")
            let evicted: Int? = changes.firstIndex { $0.hasPrefix("api evict") && $0.contains("db-1") }
            let sizes: [String] = shell.machines(.worker).map { $0.instanceType }
            #expect(try #require(unlisted, "\(changes)") < #require(evicted, "\(changes)"))
            #expect(sizes == Array(repeating: "local.medium", count: count))
            #expect(readyDatabasePods(shell) == 2)
        }
    }

    @Test func previewAnnouncesAnOutageOnlyIfTheGuardIsOff() async throws {
        try await withDownWorker(.poweredOff) { shell in
            try await shell.require("set pools.nodes.count=2 pools.nodes.instanceType=local.medium")
            let guarded = await run("rolling-update", shell)
            let waived = await run("rolling-update --skip-pod-wait", shell)
            #expect(guarded.code == 0)
            #expect(!guarded.text.contains("StatefulSet default/db"), "\(guarded.text)")
            #expect(waived.text.contains("StatefulSet default/db"), "\(waived.text)")
            #expect(waived.text.contains("down until the only ready pod has been replaced"), "\(waived.text)")
        }
    }

    @Test func blockedDrainNamesTheDownNodeAndARemedyThatWorks() async throws {
        try await withDownWorker(.hung) { shell in
            let command = "rolling-update --machine \(Self.healthy) --yes"
            let refused = await run(command, shell)
            let remedy = "if it stays down, replace it: slipway rolling-update cluster demo --machine \(Self.down) --yes"
            #expect(refused.code != 0)
            #expect(refused.text.contains("those on \(Self.healthy); default/db-0 is on \(Self.down), which is down"), "\(refused.text)")
            #expect(refused.text.contains(remedy), "\(refused.text)")
            #expect(readyDatabasePods(shell) == 1)

            try await shell.require("rolling-update --machine \(Self.down) --yes")
            try await shell.require(command)
            let workers: [String] = shell.machines(.worker).map(\.name)
            #expect(Set(workers).isDisjoint(with: [Self.healthy, Self.down]))
            #expect(readyDatabasePods(shell) == 2)
        }
    }
}
