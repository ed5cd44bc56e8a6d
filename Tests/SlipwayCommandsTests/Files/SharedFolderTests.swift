import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// Runs every command that writes a file in a folder like /tmp, where another user got there first.
@Suite(.enabled(if: geteuid() == 0, "changing owners needs root")) struct SharedFolderTests {
    private static let stranger: uid_t = 61234

    /// What the other user has put into the shared folder.
    private enum Obstacle {
        case file(String)
        case link(String)
        /// The output's folder is a link to one of root's.
        case linkedFolder
        case folder
    }

    enum Writer: CaseIterable, Sendable {
        case kubeconfig, plan, terraform, report, issuer, manual, key

        /// The names that the command writes to in its output folder. A report never replaces a file, and an issuer has a subfolder.
        fileprivate var files: [String] {
            switch self {
            case .kubeconfig: ["out", "out.slipway-lock", "out.slipway-new"]
            case .plan: ["out", "out.slipway-\(getpid())"]
            case .terraform: ["main.tf"]
            case .manual: ["slipway.1"]
            case .key: ["out"]
            case .report, .issuer: []
            }
        }

        fileprivate func arguments(writingTo folder: String, spec: String) -> [String] {
            switch self {
            case .kubeconfig: ["export", "kubeconfig", "demo", "--kubeconfig", "\(folder)/out"]
            case .plan: ["plan", "cluster", "demo", "--out", "\(folder)/out"]
            case .terraform: ["plan", "cluster", "net", "-f", spec, "--target", "terraform", "--out", folder]
            case .report: ["report", "demo", "--out", "\(folder)/out"]
            case .issuer: ["export", "issuer", "demo", "--out", folder]
            case .manual: ["man", folder]
            case .key: ["state", "rotate-key", "--new-key-file", "\(folder)/out"]
            }
        }
    }

    @Test(arguments: Writer.allCases) func outputIsNotRedirected(_ writer: Writer) async throws {
        try await Shell.withCluster { shell in
            var spec = ""
            if writer == .issuer { _ = try await PodRolesTests().addIssuer(in: shell) }
            if writer == .terraform {
                let flags = ["--cloud", "aws", "--zones", "us-east-1a", "--access", "10.0.0.0/8", "--kubernetes-version", "1.20.2"]
                spec = try shell.write(await shell.run(["create", "cluster", "net", "--dry-run"] + flags).output, to: "net.yaml")
            }
            try await expectRefusals(of: writer.files, in: shell) { await shell.run(writer.arguments(writingTo: $0, spec: spec)) }
        }
    }

    @Test func exportToAnotherUsersOwnKubeconfigWarns() async throws {
        try await Shell.withCluster { shell in
            let path = try shell.write("", to: "theirs")
            let arguments = ["export", "kubeconfig", "demo", "--kubeconfig", path]
            #expect(await !shell.run(arguments).messages.contains("warning"))
            try #require(chown(path, Self.stranger, Self.stranger) == 0)
            let run = await shell.run(arguments)
            #expect(run.code == 0 && run.messages.contains("warning") && run.messages.contains("\(Self.stranger),"), "\(run.messages)")
        }
    }

    @Test func storeIsNotRedirected() async throws {
        try await Shell.with { shell in
            try await expectRefusals(of: [], in: shell) { await shell.run(LifecycleTests.create + ["--state", "\($0)/state"]) }
        }
    }

    @Test func mirrorIsNotRedirected() async throws {
        try await AssetTests.with { shell, _ in
            try await expectRefusals(of: ["stable.txt"], in: shell) { await shell.run(AssetTests.arguments + ["--mirror", $0]) }
        }
    }

    @Test func cacheIsNotRedirected() async throws {
        try await AssetTests.with { shell, _ in
            try await expectRefusals(of: ["downloads"], in: shell) { folder in
                var shell = shell
                shell.environment["SLIPWAY_CACHE"] = folder
                return await shell.run(AssetTests.arguments + ["--fetch"])
            }
        }
    }

    /// Under sudo, the cache may be the user's own, and the user's links are otherwise trusted.
    @Test(arguments: [true, false]) func partialDownloadIsNotWrittenThroughALink(isSymbolic: Bool) async throws {
        try await AssetTests.with { shell, _ in
            try #require(await shell.run(AssetTests.arguments + ["--fetch"]).code == 0)
            let downloads = "\(shell.folder)/cache/downloads"
            let file = "\(downloads)/\(try #require(try FileManager.default.contentsOfDirectory(atPath: downloads).first))"
            let target = try shell.write("untouched", to: "target")
            try #require(unlink(file) == 0 && (isSymbolic ? symlink(target, "\(file).part") : link(target, "\(file).part")) == 0)
            let run = await shell.run(AssetTests.arguments + ["--fetch"])
            #expect(run.code == 0, "\(run.messages)")
            #expect(FileManager.default.contents(atPath: target) == Data("untouched".utf8))
        }
    }

    @Test func knownHostsFileIsNotRedirected() async throws {
        try await Shell.with { shell in
            try await expectRefusals(of: ["known"], in: shell) { folder in
                do {
                    try KnownHostsFile.add([UnknownHostKey(file: "\(folder)/known", name: "a", key: "ssh-ed25519 YWJj", fingerprint: "")])
                    return Shell.Run(code: 0, output: "", messages: "")
                } catch {
                    return Shell.Run(code: (error as? SlipwayError)?.code == .refused ? 77 : 1, output: "", messages: "\(error)")
                }
            }
        }
    }

    /// Expects that `write` refuses each obstacle and changes nothing behind it, and that it works in a shared folder without one.
    private func expectRefusals(of files: [String], in shell: Shell, _ write: (String) async -> Shell.Run) async throws {
        let manager = FileManager.default
        func createFolder(_ path: String, mode: mode_t) throws -> String {
            try #require(mkdir(path, 0o700) == 0 && chmod(path, mode) == 0)
            return path
        }
        let obstacles: [Obstacle] = files.flatMap { [Obstacle.file($0), .link($0)] } + [.linkedFolder, .folder]
        for (index, obstacle) in obstacles.enumerated() {
            let shared = try createFolder("\(shell.folder)/shared-\(index)", mode: 0o1777)
            let closed = try createFolder("\(shell.folder)/closed-\(index)", mode: 0o700)
            var (folder, planted, watched) = (shared, "\(shared)/folder", "\(closed)/target")
            switch obstacle {
            case .file(let name):
                (planted, watched) = ("\(shared)/\(name)", "\(shared)/\(name)")
            case .link(let name):
                planted = "\(shared)/\(name)"
                try #require(symlink(watched, planted) == 0)
            case .linkedFolder:
                folder = planted
                try #require(symlink(closed, planted) == 0)
            case .folder:
                folder = try createFolder(planted, mode: 0o755)
                watched = "\(folder)/target"
            }
            try #require(manager.createFile(atPath: watched, contents: Data(), attributes: [.posixPermissions: 0o600]))
            try #require(lchown(planted, Self.stranger, Self.stranger) == 0)

            let run = await write(folder)
            let words = run.messages.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            #expect(run.code == 77 && words.contains("belongs to user \(Self.stranger)"), "\(obstacle): \(run.messages)")
            #expect(manager.contents(atPath: watched) == Data(), "\(obstacle)")
            #expect(try manager.contentsOfDirectory(atPath: closed).allSatisfy { $0 == "target" }, "\(obstacle)")
            if folder != shared { #expect(try manager.contentsOfDirectory(atPath: folder).allSatisfy { $0 == "target" }, "\(obstacle)") }
        }
        let run = await write(try createFolder("\(shell.folder)/shared", mode: 0o1777))
        #expect(run.code == 0, "\(run.messages)")
    }
}
