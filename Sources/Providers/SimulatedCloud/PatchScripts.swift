import Bootstrap
import ClusterModel

/// Simulates the scripts that update a machine's operating system.
enum PatchScripts {
    private static let start = SystemPatch.upgradePrefix(isFirst: true)
    private static let poll = SystemPatch.upgradePrefix(isFirst: false)

    /// Returns a label for the log and whether the script changes the machine, or nil for any other script.
    static func describe(_ script: String) -> (label: String, changes: Bool)? {
        switch script {
        case SystemPatch.checkScript: ("list upgrades", false)
        case _ where script.hasPrefix(start): ("upgrade packages", true)
        case _ where script.hasPrefix(poll): ("check the upgrade", false)
        case SystemPatch.bootIDScript: ("read the boot id", false)
        default: script.hasSuffix(SystemPatch.bootIDScript) ? ("reboot", true) : nil
        }
    }

    static func answer(_ script: String, on machine: inout Simulator.Machine, _ moment: Moment) -> String {
        let upgrades = machine.upgrades ?? []
        switch script {
        case SystemPatch.checkScript: return upgrades.map { "package \($0)\nversion \($0) 2\n" }.joined()
        case _ where script.hasPrefix(start):
            if upgrades.contains(where: { $0.hasPrefix("linux-image") }) { machine.needsReboot = true }
            // The archive of the package `unreachable` responds only to the check.
            let left = upgrades.filter { ["broken", "unreachable"].contains($0) }
            machine.upgrades = left.isEmpty ? nil : left
            return "running\n"
        case _ where script.hasPrefix(poll):
            if upgrades.contains("broken") { return "ended 1\nE: Sub-process /usr/bin/dpkg returned an error code (1)\n" }
            let isPending = upgrades.contains("unreachable") && script.contains("unreachable=2")
            return isPending ? "ended 3\nE: Failed to fetch InRelease\nNot upgraded: unreachable\n" : "ended 0\n"
        default:
            let before = machine.bootID
            if script.hasPrefix(SystemPatch.rebootScript(from: before)) {
                // Unlike a stop, a reboot keeps the public address.
                let address = machine.record.accessAddress
                machine.boot(moment)
                machine.record.accessAddress = address
            }
            return before + "\n"
        }
    }
}
