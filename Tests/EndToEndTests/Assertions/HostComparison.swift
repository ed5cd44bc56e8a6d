import Foundation
import TestSupport

extension Harness {
    /// Returns how the host differs from before the first test. On a shared host, only this run's resources count.
    func hostDifferences() async throws -> [String] {
        var found: [String] = []
        // The kernel removes resources asynchronously, and other tests start and stop processes.
        _ = try? await until(within: .seconds(120), every: .seconds(1), "the host is unchanged") {
            found = try await differencesNow()
            return found.isEmpty ? true : nil
        }
        return found
    }

    private func differencesNow() async throws -> [String] {
        let own = uids.map { HostMachines(uid: $0) }.flatMap { $0.traces() } + leftovers()
        guard let before else { return own }
        return own + (try await HostSnapshot.take().differences(from: before))
    }

    /// Returns the processes that this run started and that are still running.
    private func leftovers() -> [String] {
        RunProcesses(folder: folder).running().map { "process \($0.pid): \($0.command)" }
    }
}
