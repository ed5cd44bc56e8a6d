import Foundation
import Glibc

/// Finds the processes of a run by the run's folder, which their arguments or their environment name.
struct RunProcesses {
    struct Entry {
        let pid: pid_t
        let command: String
        /// False if only the arguments name the folder, as those of a developer's pager may.
        let hasEnvironmentOfRun: Bool
    }

    let folder: String

    func running() -> [Entry] {
        HostMachines.names(in: "/proc").compactMap { name -> Entry? in
            guard let pid = pid_t(name), pid != getpid() else { return nil }
            let arguments = HostMachines.text("/proc/\(pid)/cmdline")
            let hasEnvironment = namesFolder(HostMachines.text("/proc/\(pid)/environ"))
            guard hasEnvironment || namesFolder(arguments) else { return nil }
            return Entry(pid: pid, command: arguments.replacing("\0", with: " "), hasEnvironmentOfRun: hasEnvironment)
        }
    }

    /// Ends the programs that have outlived their run, so that none of them writes to the folder again.
    /// - Parameter grace: How long they may take to exit by themselves. A mock needs that time to remove its machines.
    func end(grace: Duration = .seconds(180)) async throws {
        let deadline = ContinuousClock.now + grace
        _ = try await until("the programs of \(folder) have exited") { () -> Bool? in
            let entries = running()
            guard ContinuousClock.now >= deadline else { return entries.isEmpty ? true : nil }
            let own = entries.filter(\.hasEnvironmentOfRun)
            for entry in own { kill(entry.pid, SIGKILL) }
            return own.isEmpty ? true : nil
        }
    }

    /// The folder of another run may begin with this one's name, so the next character counts too.
    private func namesFolder(_ text: String) -> Bool {
        ["/", " ", "\0"].contains { text.contains(folder + $0) }
    }
}
