import ClusterModel

import struct Foundation.Date

/// Detects machines that stopped or terminated before they became reachable. Polls the cloud once for all machines.
actor BootWatch {
    /// The time after which a report that a machine is down is confirmed, and the minimum time between polls.
    static let interval: Duration = .seconds(2)
    /// The grace period for a machine that was never reported as running. The cloud may return a stale status right after a start.
    static let gracePeriod: Duration = .seconds(30)

    private let cloud: any Cloud
    private var lastAsked: Date?
    private var hasRun: Set<String> = []
    /// The time since which each machine has continuously been reported as stopped or terminated.
    private var downSince: [String: Date] = [:]
    /// The number of consecutive such reports for each machine.
    private var downReports: [String: Int] = [:]

    init(_ cloud: any Cloud) { self.cloud = cloud }

    /// Returns true once the machine was reported down twice in a row, after it was seen running or its grace period has passed.
    func hasEnded(_ machine: String, of cluster: ClusterIdentity, now: Date) async -> Bool {
        if lastAsked.map({ now.timeIntervalSince($0) >= Self.interval / .seconds(1) }) ?? true {
            lastAsked = now
            // A failed request leaves the known status unchanged.
            if let machines = try? await cloud.listMachines(cluster) { track(machines, now: now) }
        }
        guard let since = downSince[machine], downReports[machine, default: 0] > 1 else { return false }
        return hasRun.contains(machine) || now.timeIntervalSince(since) >= Self.gracePeriod / .seconds(1)
    }

    /// Returns whether the machine was reported down and one more report would confirm it.
    func suspects(_ machine: String) -> Bool { downSince[machine] != nil && hasRun.contains(machine) }

    private func track(_ machines: [MachineRecord], now: Date) {
        for machine in machines {
            switch machine.status {
            case .running:
                hasRun.insert(machine.name)
                downSince[machine.name] = nil
                downReports[machine.name] = nil
            case .stopped, .terminated:
                downSince[machine.name] = downSince[machine.name] ?? now
                downReports[machine.name, default: 0] += 1
            case .unknown: break
            }
        }
    }

    /// Returns the last lines of the console output, or an empty array if it is unavailable.
    func consoleLog(_ machine: String, of cluster: ClusterIdentity) async -> [String] {
        (try? await cloud.consoleTail(cluster, name: machine, lines: 20)) ?? []
    }
}
