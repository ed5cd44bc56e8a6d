import ClusterModel
import Foundation
import Glibc
import TestTiers
import Testing

@testable import SSH

/// The parent of all suites in this folder. They are serialized because they start servers and count descriptors, which parallel tests
/// would disturb.
@Suite(.tier(.realTime), .serialized, .timeLimit(.minutes(10)))
enum SSHTests {}

/// Polls until `condition` is true. Returns false after `seconds`, whose default is generous enough for a busy machine.
nonisolated(nonsending) func eventually(within seconds: Int = 300, _ condition: () async throws -> Bool) async rethrows -> Bool {
    let end = ContinuousClock.now + .seconds(seconds)
    while true {
        if try await condition() { return true }
        guard ContinuousClock.now < end else { return false }
        try? await Task.sleep(for: .milliseconds(20))
    }
}

extension SSHOptions {
    /// Returns options with timeouts so long that a busy machine can't trigger them.
    /// - Parameter change: Shortens the timeouts that the test waits for.
    static func longTimeouts(_ change: (inout SSHOptions) -> Void = { _ in }) -> SSHOptions {
        var options = SSHOptions(connectBudget: .seconds(120), connectTimeout: .seconds(60), handshakeTimeout: .seconds(60))
        change(&options)
        return options
    }
}

func contents(of path: String) -> [UInt8]? {
    FileManager.default.contents(atPath: path).map(Array.init)
}

func text(of path: String) -> String? {
    contents(of: path).map { String(decoding: $0, as: UTF8.self) }
}

/// Returns a command that writes the PID of the shell running it to a file. `$$` would be the PID of the shell that wraps the script.
func writePID(in path: String) -> String { "read -r own rest < /proc/self/stat; echo $own > \(path)" }

/// Returns the PID that a script wrote to this file, or nil until the line is complete.
func process(in path: String) -> pid_t? {
    guard let line = text(of: path), line.hasSuffix("\n") else { return nil }
    return pid_t(line.dropLast())
}

/// Returns true if the process is running. A zombie does not count.
func isAlive(_ process: pid_t) -> Bool {
    guard let status = text(of: "/proc/\(process)/stat"), let end = status.lastIndex(of: ")") else { return false }
    return !status[end...].dropFirst().hasPrefix(" Z")
}

/// Returns pseudo-random bytes that are the same for the same seed.
func randomBytes(_ count: Int, seed: UInt64 = 1) -> [UInt8] {
    var state = seed
    let words = (0..<(count + 7) / 8).map { _ in
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return state ^ state >> 29
    }
    return words.withUnsafeBytes { Array($0.prefix(count)) }
}

extension SlipwayError {
    /// All the text of the error that a user would see.
    var fullText: String { ([description, hint?.text ?? ""] + log).joined(separator: "\n") }
}
