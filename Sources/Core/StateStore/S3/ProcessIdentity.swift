import Foundation
import HostFiles

/// Identifies a process uniquely across machines, boots, containers and reused PIDs.
struct ProcessIdentity: Codable, Sendable, Equatable {
    /// The machine's boot ID and the PID namespace.
    var machine: String
    var pid: Int32
    /// The start time, in kernel ticks since boot.
    var started: UInt64

    /// This process's identity; nil if the kernel doesn't provide it.
    static let current: ProcessIdentity? = {
        guard let machine = currentMachine, let found = read(getpid()) else { return nil }
        return ProcessIdentity(machine: machine, pid: getpid(), started: found.started)
    }()

    private static let currentMachine: String? = {
        guard let boot = try? SmallFile.text(at: "/proc/sys/kernel/random/boot_id"),
            let space = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/pid")
        else { return nil }
        return boot.trimmingCharacters(in: .whitespacesAndNewlines) + " " + space
    }()

    /// True only if the process is certainly dead: it would be visible from here, and isn't running.
    var isDead: Bool {
        guard machine == Self.currentMachine else { return false }
        guard let found = Self.read(pid) else { return !FileManager.default.fileExists(atPath: "/proc/\(pid)") }
        return found.started != started || found.hasEnded
    }

    private static func read(_ pid: Int32) -> (started: UInt64, hasEnded: Bool)? {
        guard let text = try? SmallFile.text(at: "/proc/\(pid)/stat"),
            // The command name, in parentheses, may contain any character.
            let end = text.lastIndex(of: ")")
        else { return nil }
        let fields = text[text.index(after: end)...].split(separator: " ")
        guard fields.count > 19, let started = UInt64(fields[19]) else { return nil }
        return (started, ["Z", "X"].contains(fields[0]))
    }
}
