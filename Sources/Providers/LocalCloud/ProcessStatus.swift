import HostFiles

/// A process's status, read from /proc.
struct ProcessStatus: Sendable, Equatable {
    var pid: Int32
    /// Process ids from the host's namespace inwards; `[4711, 1]` is process 1 of a machine.
    var namespacePIDs: [Int32]
    var isDead: Bool
    var command: String

    /// Parses `/proc/PID/status`. Returns nil if the text is malformed.
    init?(status text: String) {
        var fields: [Substring: Substring] = [:]
        for line in text.split(separator: "\n") {
            guard let colon = line.firstIndex(of: ":") else { continue }
            fields[line[..<colon]] = line[line.index(after: colon)...]
        }
        guard let pid = fields["Pid"].flatMap({ Int32($0.filter { !$0.isWhitespace }) }), let state = fields["State"] else { return nil }
        self.pid = pid
        namespacePIDs = (fields["NSpid"] ?? "").split(whereSeparator: \.isWhitespace).compactMap { Int32($0) }
        isDead = state.contains { $0 == "Z" || $0 == "X" }
        command = (fields["Name"] ?? "").drop(while: \.isWhitespace).description
    }

    /// Returns nil if the process doesn't exist.
    static func read(_ pid: String) -> ProcessStatus? {
        guard let text = try? disk.text("/proc/\(pid)/status") else { return nil }
        return ProcessStatus(status: text)
    }

    /// Returns true for PID 1 of a PID namespace nested directly in one with `depth` levels. A pod's PID 1 is nested deeper, and
    /// systemd-nspawn itself less deeply.
    func isInit(below depth: Int) -> Bool {
        !isDead && namespacePIDs.count == depth + 1 && namespacePIDs.last == 1
    }
}
