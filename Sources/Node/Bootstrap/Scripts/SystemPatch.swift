import ClusterModel
import Templates

/// Scripts that update a machine's operating system, and the parsers for their output.
public enum SystemPatch {
    /// The updates that a machine is waiting for.
    public struct Pending: Sendable, Equatable {
        /// The packages that an upgrade would install, sorted.
        public var packages: [String] = []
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
            isUnfinished = lines.contains("unfinished")
            problem = values("problem").first
            self.needsReboot = needsReboot
        }

        public var needsUpgrade: Bool { !packages.isEmpty || isUnfinished }
    }

    /// A script that lists the available upgrades and changes nothing.
    public static let checkScript = NodeTemplates.patchCheckScript

    /// Returns a script that starts the upgrade or reports on it.
    /// - Parameter isFirst: whether to ignore the result of an upgrade that an earlier run left behind.
    public static func upgradeScript(isFirst: Bool) -> String {
        "FRESH=\(isFirst ? "yes" : "")\nUPGRADE=\(NodeTemplates.patchUpgradeScript.shellQuoted)\n" + NodeTemplates.patchRunScript
    }

    /// Parses the output of `upgradeScript`. Returns nil while the upgrade runs.
    public static func upgradeResult(from output: String) -> (succeeded: Bool, log: [String])? {
        let lines = output.split(separator: "\n").map(String.init)
        guard let first = lines.first, first.hasPrefix("ended ") else { return nil }
        return (first == "ended 0", Array(lines.dropFirst()))
    }

    /// A script that prints the id of the current boot.
    public static let bootIDScript = "cat /proc/sys/kernel/random/boot_id"

    /// Returns a script that reboots the machine unless it has rebooted since `bootID`, so that repeating it is safe.
    public static func rebootScript(from bootID: String) -> String {
        "[ \"$(\(bootIDScript))\" != \(bootID.shellQuoted) ] || systemctl reboot --no-block"
    }
}
