import Foundation
import Testing

@Suite("RunProcessesTests")
struct RunProcessesTests {
    /// Waits until the file `$0` exists or the tests are gone, and then creates the file `$1`.
    private static let script = #"echo ready; until [ -e "$0" ]; do kill -0 $PPID || exit; sleep 0.1; done; sleep 0.5; : >"$1""#

    @Test("the cleanup waits for a program that is still writing")
    func cleanupWaitsForLastWrite() async throws {
        try await withFolder { base in
            let result = try await runScript(in: base, home: "\(base)/run-1/home") { _ in
                try Data().write(to: URL(filePath: "\(base)/go"))
                try await RunProcesses(folder: "\(base)/run-1").end()
                #expect(FileManager.default.fileExists(atPath: "\(base)/written"))
            }
            #expect(result.status == 0)
        }
    }

    @Test("the cleanup kills a program that doesn't exit by itself")
    func cleanupKillsAfterGrace() async throws {
        try await withFolder { base in
            let result = try await runScript(in: base, home: "\(base)/run-1/home") { _ in
                try await RunProcesses(folder: "\(base)/run-1").end(grace: .zero)
            }
            #expect(result.wasKilled)
        }
    }

    @Test("the cleanup spares another run's program, even if its arguments name the folder")
    func cleanupSparesOtherPrograms() async throws {
        try await withFolder { base in
            let processes = RunProcesses(folder: "\(base)/run-1")
            let result = try await runScript(in: base, home: "\(base)/run-12/home", extraArgument: processes.folder) { program in
                #expect(processes.running().contains { $0.pid == program.pid })
                try await processes.end(grace: .zero)
                try Data().write(to: URL(filePath: "\(base)/go"))
            }
            #expect(result.status == 0)
        }
    }

    private func runScript(
        in base: String, home: String, extraArgument: String = "", meanwhile: (RunningProgram) async throws -> Void
    ) async throws -> ProgramResult {
        try await Program.run(
            "/bin/sh", ["-c", Self.script, "\(base)/go", "\(base)/written", extraArgument],
            environment: ["HOME": home, "PATH": "/usr/bin:/bin"], outputsIn: base, limit: .seconds(60)
        ) { program in
            _ = try await until("the script has started") { program.output.isEmpty ? nil : true }
            try await meanwhile(program)
        }
    }

    private func withFolder(_ body: (String) async throws -> Void) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "slipway-processes-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await body(folder)
    }
}
