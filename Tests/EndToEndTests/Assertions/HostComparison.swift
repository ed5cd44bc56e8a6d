import Foundation
import TestSupport

extension Bench {
    /// What is not on the host as it was before the first test. With other machines on the host, only what carries our names.
    func hostDifferences() async throws -> [String] {
        var found: [String] = []
        // The kernel removes things a little later than it is asked to, and programs of other tests come and go.
        _ = try? await until(within: .seconds(120), every: .seconds(1), "the host is as it was") {
            found = try await differencesNow()
            return found.isEmpty ? true : nil
        }
        return found
    }

    private func differencesNow() async throws -> [String] {
        let after = try await HostSnapshot.take()
        let own = uids.map { HostMachines(uid: $0) }.flatMap { $0.traces() } + leftovers()
        let ours = try await after.differences(from: before).filter { line in
            !Setup.isSharedHost || uids.contains { line.contains($0) } || line.contains(folder)
        }
        return own + ours
    }

    /// Processes that are still there of programs that this run started.
    private func leftovers() -> [String] {
        HostMachines.names(in: "/proc").compactMap { name -> String? in
            guard Int32(name) != nil, Int32(name) != getpid() else { return nil }
            let command = HostMachines.text("/proc/\(name)/cmdline").replacing("\0", with: " ")
            let environment = HostMachines.text("/proc/\(name)/environ")
            guard command.contains(folder) || environment.contains(folder) else { return nil }
            return "process \(name): \(command)"
        }
    }
}
