import ClusterModel
import Engine
import Planning
import TestSupport
import Testing

@testable import Operations
@testable import SimulatedCloud

/// A failed roll must not mistake an established machine for a new one that never joined.
@Suite struct ServedMachineTests {
    private static let made = CreatedCluster(Fixtures.cluster(workers: 2))

    @Test func machineWhoseNodeWasDeletedIsKept() async throws {
        try await Self.made.copy { harness in
            let (served, rolled) = ("demo-nodes-a-1", "demo-nodes-a-2")
            #expect(try await harness.state().machines[served] != nil)
            harness.simulator.machine(served) { $0.hangs = true }
            harness.simulator.network(try await harness.uid) { $0.nodes.removeAll { $0.name == served } }
            do {
                _ = try await RollCluster(harness.context)(
                    "demo", options: .init(selection: .machine(rolled), removesOnFailure: true), yes: true
                ) { _ in }
                Issue.record("the roll continued without \(served)")
            } catch let failure as RunFailure {
                #expect(failure.report.errors.contains { $0.address?.name == served }, "\(failure.report.errors)")
            }
            #expect(try await harness.state().machines[served] != nil && harness.simulator.with { $0.machines[served] } != nil)
        }
    }

    /// A stopped machine can't report what is on its disk.
    @Test func stoppedUnreachableMachineWithoutNodeIsKept() async throws {
        try await Self.made.copy { harness in
            let (served, rolled) = ("demo-nodes-a-1", "demo-nodes-a-2")
            harness.simulator.with { contents in
                contents.machines[served]?.halt()
                contents.machines[served]?.hangs = true
            }
            harness.simulator.network(try await harness.uid) { $0.nodes.removeAll { $0.name == served } }
            await #expect(throws: RunFailure.self) {
                _ = try await RollCluster(harness.context)(
                    "demo", options: .init(selection: .machine(rolled), removesOnFailure: true), yes: true
                ) { _ in }
            }
            #expect(try await harness.state().machines[served] != nil && harness.simulator.with { $0.machines[served] } != nil)
        }
    }
}
