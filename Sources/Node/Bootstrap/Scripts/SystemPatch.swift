public import ClusterModel
import Templates

/// Scripts that update a machine's operating system, and the parsers for their output.
public enum SystemPatch {
    /// The updates that a machine is waiting for.
    public struct Pending: Sendable, Equatable {
        /// The packages that an upgrade would install, sorted.
        public var packages: [String] = []
        /// The new version of each package that is already installed. New dependencies may change with the archive.
        public var versions: [String: String] = [:]
        /// Whether an earlier installation was interrupted.
        public var isUnfinished = false
        public var needsReboot = false
        /// Why the list of packages may be incomplete.
        public var problem: String?

        public init(packages: [String] = [], needsReboot: Bool = false) {
            self.packages = packages
            self.needsReboot = needsReboot
        }

        /// Parses the output of `checkScript`.
        public init(_ output: String, needsReboot: Bool) {
            let lines = output.split(separator: "\n")
            func values(_ key: String) -> [String] {
                lines.filter { $0.hasPrefix(key + " ") }.map { TerminalText.clean(String($0.dropFirst(key.count + 1))) }
            }
            packages = Set(values("package")).sorted()
            for words in values("version").map({ $0.split(separator: " ") }) where words.count == 2 {
                versions[String(words[0])] = String(words[1])
            }
            isUnfinished = lines.contains("unfinished")
            problem = values("problem").first
            self.needsReboot = needsReboot
        }

        public var needsUpgrade: Bool { !packages.isEmpty || isUnfinished }
    }

    /// A script that lists the available upgrades and changes nothing.
    public static let checkScript = HostScript(.listUpgrades, ProxyFile.load + NodeTemplates.patchCheckScript)

    /// Returns a script that starts the upgrade or reports on it.
    /// - Parameters:
    ///   - versions: the version that each package must at least have afterwards.
    ///   - isFirst: whether to ignore the result of an upgrade that an earlier run left behind.
    public static func upgradeScript(to versions: [String: String], isFirst: Bool) -> HostScript {
        let wanted = versions.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " ")
        let upgrade = "WANTED=\(wanted.shellQuoted)\n" + ProxyFile.load + NodeTemplates.patchUpgradeScript
        return HostScript(
            isFirst ? .startUpgrade : .checkUpgrade(versions: versions),
            "FRESH=\(isFirst ? "yes" : "")\nUPGRADE=\(upgrade.shellQuoted)\n" + NodeTemplates.patchRunScript)
    }

    public enum UpgradeEnd: Sendable {
        case succeeded, failed
        /// apt reported success, but some packages don't have the version of the plan.
        case incomplete
    }

    /// Parses the output of `upgradeScript`. Returns nil while the upgrade runs.
    public static func upgradeResult(from output: String) -> (end: UpgradeEnd, log: [String])? {
        let lines = output.split(separator: "\n").map(String.init)
        guard let first = lines.first, first.hasPrefix("ended ") else { return nil }
        return (first == "ended 0" ? .succeeded : first == "ended 3" ? .incomplete : .failed, Array(lines.dropFirst()))
    }

    /// A script that prints the id of the current boot.
    public static let bootIDScript = HostScript(.readBootID, "cat /proc/sys/kernel/random/boot_id")

    /// Returns a script that reboots the machine unless it has rebooted since `bootID`, so that repeating it is safe. It then prints
    /// the id of the current boot.
    public static func rebootScript(from bootID: String) -> HostScript {
        let read = bootIDScript.text
        return HostScript(
            .reboot(from: bootID), "[ \"$(\(read))\" != \(bootID.shellQuoted) ] || systemctl reboot --no-block || exit\n\(read)")
    }
}
