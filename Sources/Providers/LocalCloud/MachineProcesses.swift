import ClusterModel
import Glibc

/// The processes of one machine, found by its cgroup.
struct MachineProcesses: Sendable {
    let cgroups: Cgroups
    let cgroup: String

    /// The signal that tells a machine's PID 1 to power off (`SIGRTMIN+4`, systemd(1)).
    private static let powerOff: Int32 = 34 + 4

    var leader: ProcessStatus? {
        get throws { try cgroups.leader(cgroup) }
    }

    /// Signals the machine to power off, and kills it if it is still running after `timeout`.
    func stop(timeout: Duration) async throws {
        let clock = ContinuousClock()
        let deadline = clock.now + timeout
        if let leader = try leader {
            Glibc.kill(leader.pid, Self.powerOff)
            while clock.now < deadline, try self.leader?.pid == leader.pid {
                try await RunContext.live.pause(.milliseconds(50))
            }
        }
        try await kill()
    }

    /// Kills the machine and removes its cgroups. Succeeds if nothing is running.
    func kill() async throws {
        let clock = ContinuousClock()
        // systemd treats a unit as failed if it exits without being asked to stop.
        if MachineLaunch.hostRunsSystemd, try !cgroups.members(cgroup).isEmpty {
            _ = try await Tool.attempt("systemctl", ["stop", "--no-block", "\(cgroup).service"])
        }
        // Killing PID 1 kills the machine's other processes, and systemd-nspawn then exits by itself.
        if let leader = try leader { Glibc.kill(leader.pid, SIGKILL) }
        let gentle = clock.now + .seconds(2)
        let deadline = clock.now + .seconds(30)
        while try !cgroups.remove(cgroup) {
            let members = try cgroups.members(cgroup)
            if clock.now >= gentle {
                for pid in members { Glibc.kill(pid, SIGKILL) }
                // Thaw only after the signal: a frozen machine's pods may be running elsewhere by now, and must not resume here.
                try cgroups.thaw(cgroup)
            }
            guard clock.now < deadline else {
                let left = members.sorted().compactMap { ProcessStatus.read("\($0)") }.map { "\($0.pid) (\($0.command))" }
                throw SlipwayError(
                    .failed, doing: "stopping the machine's processes",
                    cause: left.isEmpty ? "its cgroups are still in use" : "still there: \(left.prefix(5).joined(separator: ", "))",
                    retry: .transient)
            }
            try await Task.sleep(for: .milliseconds(20))
        }
    }
}
