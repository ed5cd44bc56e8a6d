import Foundation
import HostFiles

/// A snapshot of everything that local machines could change or leave behind on the host, as defined by
/// `scripts/testing/host-snapshot`. Comparing two snapshots only works if no other process creates machines in between.
public struct HostSnapshot: Sendable {
    private static let path = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../../scripts/testing/host-snapshot").standardizedFileURL

    private let lines: String

    /// Returns the script's text, for running it on another host.
    public static func script() throws -> String { try String(contentsOf: path, encoding: .utf8) }

    /// Creates a snapshot from the script's output on this or another host.
    public init(lines: String) { self.lines = lines }

    /// Takes a snapshot of this host without blocking Swift's thread pool.
    public static func take() async throws -> HostSnapshot {
        try await BlockingWork.run { HostSnapshot(lines: try run([])) }
    }

    /// Takes snapshots until two in a row match. The kernel removes resources with a delay, and other tests start short-lived processes. If
    /// the baseline included those, every later comparison would report them as missing.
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

    /// Returns the entries that were added (`new`) or removed (`gone`) since the earlier snapshot.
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
        // Exit status 1 means that the snapshots differ.
        guard process.terminationStatus <= 1 else { throw CocoaError(.executableLoad) }
        return String(decoding: output, as: UTF8.self)
    }
}
