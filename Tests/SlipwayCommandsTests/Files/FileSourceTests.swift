import ClusterModel
import Foundation
import SpecFormat
import Testing

@Suite struct FileSourceTests {
    private static let base = "apiVersion: slipway.dev/v1alpha1\nkind: Cluster\nmetadata: {name: demo}\nspec: {cloud: {provider: local}}\n"
    private static let outside = "not-for-the-job-log"

    /// Prints the spec that results from a base, and from a file in the folder `prod` with one entry in `files`.
    private func dryRun(_ shell: Shell, _ fields: String) async throws -> Shell.Run {
        try FileManager.default.createDirectory(atPath: "\(shell.folder)/prod", withIntermediateDirectories: true)
        let later = try shell.write("spec:\n  nodeDefaults: {files: [{path: /etc/app.conf, \(fields)}]}\n", to: "prod/prod.yaml")
        return await shell.run("create", "cluster", "-f", try shell.write(Self.base, to: "base.yaml"), "-f", later, "--dry-run")
    }

    @Test func theFileNextToItsSpecIsReadByteForByte() async throws {
        try await Shell.with { shell in
            let text = "one\r\n\ttwo \u{FEFF}\r\n\r\n"
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/prod", withIntermediateDirectories: true)
            _ = try shell.write("next to the other spec", to: "app.conf")
            _ = try shell.write(text, to: "prod/app.conf")
            let run = try await dryRun(shell, "source: app.conf")
            try #require(run.code == 0, "\(run)")
            let file = try #require(try SpecDecoder.decode(run.output, file: "").get().cluster.spec.nodeDefaults?.files?.first)
            #expect(Array(file.content.utf8) == Array(text.utf8))
        }
    }

    @Test func badSourcesAreReportedAtTheirLine() async throws {
        try await Shell.with { shell in
            let (manager, folder) = (FileManager.default, "\(shell.folder)/prod")
            try manager.createDirectory(atPath: "\(folder)/.git", withIntermediateDirectories: true)
            try manager.createDirectory(atPath: "\(folder)/conf.d", withIntermediateDirectories: true)
            let outside = try shell.write(Self.outside, to: "prod-token")
            _ = try shell.write(Self.outside, to: "prod/.git/config")
            try manager.createSymbolicLink(atPath: "\(folder)/link", withDestinationPath: outside)
            try manager.createSymbolicLink(atPath: "\(folder)/up", withDestinationPath: "..")
            try Data([0x61, 0x0A, 0xFF]).write(to: URL(filePath: "\(folder)/binary"))
            try Data(repeating: 0x61, count: (1 << 20) + 1).write(to: URL(filePath: "\(folder)/large"))
            let cases = [
                ("source: missing", "there is no such file"), ("source: conf.d", "this is a folder"), ("source: large", "more than 1 MiB"),
                ("source: binary", "line 2 is not UTF-8"), ("source: ''", "not the name of a file"), ("source: ../prod-token", "outside"),
                ("source: '\(outside)'", "outside"), ("source: link", "outside"), ("source: up/prod-token", "outside"),
                ("source: .git/config", "can't be a source"), ("source: a, content: b", "both"), ("mode: '0600'", "is missing"),
            ]
            for (fields, words) in cases {
                let run = try await dryRun(shell, fields)
                #expect(run.code == 65 && run.messages.contains("prod.yaml:2:") && run.messages.contains(words), "\(fields): \(run)")
                #expect(!(run.output + run.messages).contains(Self.outside))
            }
        }
    }

    /// The user may have meant `content`, and pasted a secret.
    @Test func setDoesNotRepeatABadSource() async throws {
        try await Shell.with { shell in
            _ = await shell.run(LifecycleTests.create)
            let cases: [(String, Int32, String)] = [
                ("[/etc/a].source=PLANTED", 65, "there is no such file"), ("[/etc/a].source=/PLANTED", 65, "outside"),
                ("=[{path: /etc/a, source: PLANTED, secret: true}]", 65, "there is no such file"),
                ("[/etc/a].source={PLANTED: a}", 65, "expected text"), ("[/etc/a].source=*PLANTED", 64, "is not YAML"),
                ("[/etc/a]={source: *PLANTED}", 64, "is not YAML"),
            ]
            for (assignment, code, words) in cases {
                let run = await shell.run("set", "cluster", "demo", "pools.nodes.files\(assignment)")
                let text = (run.output + run.messages).split(whereSeparator: \.isWhitespace).joined(separator: " ")
                #expect(run.code == code && text.contains(words) && !text.contains("PLANTED"), "\(assignment): \(text)")
            }
        }
    }

    @Test func standardInputIsOneOfTheFiles() async throws {
        try await Shell.with { shell in
            let base = try shell.write(Self.base, to: "base.yaml")
            let later = "spec: {controlPlane: {files: [{path: /etc/a, source: '\(base)'}]}}"
            let run = await shell.run("validate", "spec", "-f", base, "-f", "-", input: later)
            #expect(run.code == 65 && run.messages.contains("standard input:1:") && run.messages.contains("outside"), "\(run)")
            #expect(await shell.run("validate", "spec", "-f", "-", "-f", "-", input: Self.base).code == 64)
        }
    }
}
