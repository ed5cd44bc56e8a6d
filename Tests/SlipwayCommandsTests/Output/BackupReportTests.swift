import ClusterModel
import Foundation
import Operations
import Testing

@testable import SlipwayCommands

/// The output and exit codes of `slipway validate backup`.
@Suite struct BackupReportTests {
    private static let json = """
        {"backup":"20261231T120000Z-7","cluster":"demo","differences":[{"broughtBack":["a","b"],"kind":"Secret","lost":["c"],\
        "namespace":"shop","reverted":[]}],"kubernetesVersion":"1.34.3","objects":9,"seconds":4.5,"secrets":2,\
        "skippedKinds":{"W.x.test":"why"},"source":"/state"}
        """

    @Test func reportKeepsItsJSONKeysAndPrintsCounts() throws {
        var report = try JSONDecoder().decode(BackupReport.self, from: Data(Self.json.utf8))
        #expect(try Render.json(report).filter { !$0.isWhitespace } == Self.json)
        func lines() -> [String] {
            BackupReportText.text(report).split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
        }
        #expect(lines().suffix(3) == ["NAMESPACE KIND LOST BROUGHT BACK REVERTED", "shop Secret 1 2 0", "skipped W.x.test: why"])
        report.notCompared = "no route"
        #expect(lines().contains("Not compared with the cluster: no route") && lines().contains("shop Secret 2"))
    }

    @Test func problemOfThisComputerIsNotBlamedOnTheBackup() {
        func code(_ status: Int32?, _ log: String) -> SlipwayError.Code {
            ThrowawayServer.failure(status: status, log: log, SupportedVersions.example).code
        }
        #expect(code(3, "gzip: stdin: unexpected end of file") == .no && code(4, "panic: freepages") == .no)
        #expect(code(3, "gzip: stdout: No space left on device") == .failed && code(4, "bind: address already in use") == .failed)
        #expect(code(127, "etcd: not found") == .failed && code(nil, "") == .failed)
    }

    @Test func missingKeyExitsWithTwo() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("backup", "cluster", "demo")
            let run = await shell.run("validate", "backup", "demo", "--key-file", "\(shell.folder)/none")
            #expect(run.code == 2 && run.output.isEmpty && run.messages.contains("key file"))
        }
    }
}
