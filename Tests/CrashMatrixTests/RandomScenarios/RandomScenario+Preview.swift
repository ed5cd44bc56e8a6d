import ClusterModel
import Foundation
import Operations
import StateStore
import Synchronization
import TestSupport

@testable import SimulatedCloud

extension RandomScenario {
    /// Previews a command on a copy of the cluster, so that the scenario's clock and failpoints stay as they are.
    /// - Returns: nil for a command whose preview has no plan.
    func preview(_ command: Command, spec: Cluster?, skipsPodWait: Bool = false) async throws -> PreviewPromise? {
        guard try await hasPreview(command) else { return nil }
        let files = try FolderCopy(of: harness.folder)
        let clock = TestClock(start: harness.clock.now)
        let simulator = Simulator(copying: harness.simulator, run: clock.context)
        let shown = Mutex<Plan?>(nil)
        let ending: PreviewPromise.Ending = try await Harness.withFolder { folder in
            try files.write(to: folder)
            let context = Harness(folder: folder, simulator: simulator, clock: clock).context()
            do {
                let results = try await command.perform(context, spec: spec, skipsPodWait: skipsPodWait, yes: false) { plan in
                    shown.withLock { $0 = plan }
                }
                return results.allSatisfy { $0.objection == nil } ? .succeeded : .refused
            } catch {
                return Self.ending(error)
            }
        }
        let document = try shown.withLock { $0 }.map { try JSONDecoder().decode(JSONValue.self, from: JSONEncoder().encode($0)) }
        return await PreviewPromise(
            preview: document ?? [:], ending: ending, store: "\(harness.folder)/state", machines: Set(harness.contents.machines.keys))
    }

    mutating func hold(_ promise: PreviewPromise?, calls: [String], failure: (any Error)?, isUndisturbed: Bool) async {
        let ending = Self.ending(failure)
        let found =
            await promise?.violations(calls: calls, ending: ending, messages: Self.text(failure), isUndisturbed: isUndisturbed) ?? []
        brokenPromises += found.map { "line \(log.count): \($0)" }
    }

    private func hasPreview(_ command: Command) async throws -> Bool {
        switch command {
        // These write to the store without a plan.
        case .backup, .keepRelease, .update(recovers: true, _, _): false
        // The preview of a restore that re-creates the cluster is an error that describes it.
        case .restore: try await harness.store.readState("demo")?.machines.isEmpty == false
        case .create, .update, .reconcile, .stop, .start, .upgrade, .roll, .rotate, .delete: true
        }
    }

    private static func ending(_ failure: (any Error)?) -> PreviewPromise.Ending {
        guard failure != nil else { return .succeeded }
        return Command.errors(in: failure).contains { [.refused, .invalidSpec].contains($0.code) } ? .refused : .failed
    }
}
