import Foundation
import Testing

@testable import SlipwayCommands

/// Runs the built binary from bash, with a simulator and all files in a temporary folder, for tests that need a real process.
struct Program: Sendable {
    let folder: String

    struct Run: Sendable {
        var code: Int32
        /// The standard output of the whole script.
        var output: String
        var messages: String
    }

    /// The binary with the simulated cloud, next to `$SLIPWAY_TEST_BINARY` or the test executable.
    private static var path: String { "\(shipped)-simulated" }

    static var shipped: String {
        let tests = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
        return ProcessInfo.processInfo.environment["SLIPWAY_TEST_BINARY"]
            ?? tests.deletingLastPathComponent().appendingPathComponent("slipway").path
    }

    static func with<Result>(_ body: (Program) async throws -> Result) async throws -> Result {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-program-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        return try await body(Program(folder: folder))
    }

    /// Runs a bash script in the folder. In it, `slipway` runs the binary and `create` creates a cluster.
    func run(_ script: String, environment: [String: String] = [:]) async throws -> Run {
        let process = Process()
        // A child inherits ignored signals, and one test can't reset them for the whole test process, so env does it.
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        let create = "slipway create cluster demo --cloud simulated --zones anywhere --node-count 2"
        process.arguments = [
            "--default-signal", "/bin/bash", "-c", "slipway() { \"$SLIPWAY\" \"$@\"; }; create() { \(create) \"$@\"; }\n\(script)",
        ]
        process.currentDirectoryURL = URL(fileURLWithPath: folder)
        process.environment = [
            "HOME": folder, "PATH": "/usr/bin:/bin:/usr/sbin:/sbin", "SLIPWAY": Self.path, "SLIPWAY_STATE": "\(folder)/state",
            "SLIPWAY_KEY_FILE": "\(folder)/key", "KUBECONFIG": "\(folder)/kubeconfig",
        ].merging(environment) { $1 }
        let names = ["output", "messages"].map { "\(folder)/.\($0)-\(UUID().uuidString)" }
        let files = try names.map { name in
            _ = FileManager.default.createFile(atPath: name, contents: nil)
            return try #require(FileHandle(forWritingAtPath: name))
        }
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = files[0]
        process.standardError = files[1]
        // `waitUntilExit` would busy-wait on a whole core.
        let (running, end) = AsyncStream.makeStream(of: Void.self)
        process.terminationHandler = { _ in end.finish() }
        try process.runUnblocked()
        for await _ in running {}
        let texts = try names.map { try String(decoding: Data(contentsOf: URL(fileURLWithPath: $0)), as: UTF8.self) }
        return Run(code: process.terminationStatus, output: texts[0], messages: texts[1])
    }
}

extension Process {
    /// Starts the process with no signals blocked. A child inherits the calling thread's mask, and Swift's task threads block nearly all
    /// signals, so an agent could not be terminated, nor a remote command interrupted.
    func runUnblocked() throws {
        var none = sigset_t()
        var blocked = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, &blocked)
        defer { pthread_sigmask(SIG_SETMASK, &blocked, nil) }
        try run()
    }
}
