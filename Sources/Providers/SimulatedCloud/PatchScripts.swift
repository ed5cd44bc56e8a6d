import Bootstrap
import ClusterModel

/// Simulates the scripts that update a machine's operating system.
enum PatchScripts {
    private static let start = SystemPatch.upgradeScript(isFirst: true)
    private static let poll = SystemPatch.upgradeScript(isFirst: false)

    /// Returns a label for the log and whether the script changes the machine, or nil for any other script.
    static func describe(_ script: String) -> (label: String, changes: Bool)? {
        switch script {
        case SystemPatch.checkScript: ("list upgrades", false)
        case start: ("upgrade packages", true)
        case poll: ("check the upgrade", false)
        case SystemPatch.bootIDScript: ("read the boot id", false)
        default: script.hasSuffix(SystemPatch.bootIDScript) ? ("reboot", true) : nil
        }
    }

    static func answer(_ script: String, on machine: inout Simulator.Machine, _ moment: Moment) -> String {
        let upgrades = machine.upgrades ?? []
        switch script {
        case SystemPatch.checkScript: return upgrades.map { "package \($0)\n" }.joined()
        case start:
            if upgrades.contains(where: { $0.hasPrefix("linux-image") }) { machine.needsReboot = true }
            machine.upgrades = upgrades.contains("broken") ? ["broken"] : nil
            return "running\n"
        case poll: return upgrades.isEmpty ? "ended 0\n" : "ended 1\nE: Sub-process /usr/bin/dpkg returned an error code (1)\n"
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
