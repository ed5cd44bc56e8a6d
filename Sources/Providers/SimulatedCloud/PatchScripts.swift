import ClusterModel

/// Simulates the scripts that update a machine's operating system. Each function returns its script's output.
extension Simulator.Machine {
    mutating func startUpgrade() -> String {
        let pending = upgrades ?? []
        if pending.contains(where: { $0.hasPrefix("linux-image") }) { needsReboot = true }
        // The archive of the package `unreachable` responds only to the check.
        let left = pending.filter { ["broken", "unreachable"].contains($0) }
        upgrades = left.isEmpty ? nil : left
        return "running\n"
    }

    func upgradeResult(wanting versions: [String: String]) -> String {
        let left = upgrades ?? []
        if left.contains("broken") { return "ended 1\nE: Sub-process /usr/bin/dpkg returned an error code (1)\n" }
        let isPending = left.contains("unreachable") && versions["unreachable"] == "2"
        return isPending ? "ended 3\nE: Failed to fetch InRelease\nNot upgraded: unreachable\n" : "ended 0\n"
    }

    mutating func reboot(from expected: String, _ moment: Moment) -> String {
        let before = bootID
        guard before == expected else { return before }
        // Unlike a stop, a reboot keeps the public address.
        let address = record.accessAddress
        boot(moment)
        record.accessAddress = address
        return before
    }
}
