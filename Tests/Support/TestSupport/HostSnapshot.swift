import Foundation
import HostFiles

/// What local machines could leave on their host, or change there: taken before and after, it shows that they did not. What counts
/// is said in `scripts/host-snapshot` alone. Meant for a host on which nobody else makes machines meanwhile.
public struct HostSnapshot: Sendable {
    private static let path = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../../scripts/host-snapshot").standardizedFileURL

    private let lines: String

    /// The script, for another host's shell.
    public static func script() throws -> String { try String(contentsOf: path, encoding: .utf8) }

    /// What the script printed, here or on another host.
    public init(lines: String) { self.lines = lines }

    /// Looks at this host. Takes a moment; blocks no thread of Swift's pool.
    public static func take() async throws -> HostSnapshot {
        try await BlockingWork.run { HostSnapshot(lines: try run([])) }
    }

    /// The same of a host that has come to rest. The kernel takes its time to remove what was there a moment ago, and programs of other
    /// tests come and go: in a snapshot to compare with they would be missed ever after.
    public static func settled() async throws -> HostSnapshot {
        var last = try await take()
        for _ in 1...30 {
            try await Task.sleep(for: .milliseconds(200))
            let next = try await take()
            if next.lines == last.lines { break }
            last = next
        }
        return last
    }

    /// What is in this snapshot and was not in the earlier one (`new`), or the other way round (`gone`). Empty when nothing has changed.
    public func differences(from earlier: HostSnapshot) async throws -> [String] {
        try await BlockingWork.run {
            let folder = FileManager.default.temporaryDirectory.appendingPathComponent("host-snapshot-\(UUID().uuidString)")
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            defer { try? FileManager.default.removeItem(at: folder) }
            let files = [folder.appendingPathComponent("before"), folder.appendingPathComponent("after")]
            for (snapshot, file) in zip([earlier, self], files) { try Data(snapshot.lines.utf8).write(to: file) }
            return try Self.run(["--compare"] + files.map(\.path)).split(separator: "\n").map(String.init)
        }
    }

    private static func run(_ arguments: [String]) throws -> String {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = [path.path] + arguments
        let pipe = Pipe()
        process.standardOutput = pipe
        process.standardInput = FileHandle.nullDevice
        try process.run()
        let output = pipe.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        // 1: they differ.
        guard process.terminationStatus <= 1 else { throw CocoaError(.executableLoad) }
        return String(decoding: output, as: UTF8.self)
    }
}
