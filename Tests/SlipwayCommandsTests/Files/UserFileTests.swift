// The compiler attributes `stat` to whichever of these C modules it loads first.
import CDispatch
import CoreFoundation
import Foundation
import Glibc
import TestSupport
import Testing

@testable import SlipwayCommands

/// Paths from users may be devices, links, pipes or mount points, and must stay what they are.
@Suite struct UserFileTests {
    private static let isRoot = geteuid() == 0

    private func text(_ path: String) throws -> String { try String(contentsOfFile: path, encoding: .utf8) }

    private func status(_ path: String) throws -> stat {
        var found = stat()
        try #require(lstat(path, &found) == 0, "\(path) is gone")
        return found
    }

    /// Creates a private character device that behaves like /dev/null.
    private func device(_ shell: Shell) throws -> String {
        let path = "\(shell.folder)/null"
        try #require(mknod(path, S_IFCHR | 0o666, 1 << 8 | 3) == 0, "mknod: \(String(cString: strerror(errno)))")
        return path
    }

    @Test(.enabled(if: isRoot, "creating devices needs root")) func deviceIsNotReplaced() async throws {
        try await Shell.withCluster { shell in
            var shell = shell
            let null = try device(shell)
            let plan = await shell.run("plan", "cluster", "demo", "--out", null)
            #expect(plan.code == 0, "\(plan.messages)")
            shell.environment["KUBECONFIG"] = null
            let export = await shell.run("export", "kubeconfig", "demo")
            #expect(export.code == 0, "\(export.messages)")
            let found = try status(null)
            #expect(found.st_mode & S_IFMT == S_IFCHR && found.st_rdev == 1 << 8 | 3)
            #expect(try FileManager.default.contentsOfDirectory(atPath: shell.folder).filter { $0.hasPrefix("null") } == ["null"])
        }
    }

    @Test func planFollowsSymlinksAndIsPrivate() async throws {
        try await Shell.withCluster { shell in
            let real = try shell.write("old", to: "real.plan")
            chmod(real, 0o640)
            symlink("real.plan", "\(shell.folder)/link.plan")
            #expect(await shell.run("plan", "cluster", "demo", "--out", "\(shell.folder)/link.plan").code == 0)
            #expect(try status("\(shell.folder)/link.plan").st_mode & S_IFMT == S_IFLNK)
            #expect(try text(real).contains("\"plan\"") && status(real).st_mode & 0o777 == 0o600)
            #expect(await shell.run("plan", "cluster", "demo", "--out", "\(shell.folder)/new.plan").code == 0)
            #expect(try status("\(shell.folder)/new.plan").st_mode & 0o777 == 0o600)
        }
    }

    /// Containers mount single files, and the kernel doesn't allow renaming over them.
    @Test(.enabled(if: isRoot, "mounting needs root")) func bindMountedFileIsWrittenInPlace() async throws {
        try await Program.with { program in
            let made = try await program.run("create --yes")
            #expect(made.code == 0, "\(made.messages)")
            let run = try await program.run(
                """
                set -e
                echo '# a longer text than nothing, that must be gone' > outside; touch mounted demo.plan
                cp outside plan-outside
                unshare -m --propagation private bash -euc '
                  mount --bind outside mounted; mount --bind plan-outside demo.plan
                  KUBECONFIG=$PWD/mounted "$SLIPWAY" export kubeconfig demo
                  "$SLIPWAY" plan cluster demo --out demo.plan
                  "$SLIPWAY" apply demo.plan
                '
                grep -c "name: slipway-demo-" outside
                """)
            #expect(run.code == 0 && run.output.hasSuffix("\n2\n"), "\(run)")
            let gone = try await program.run(
                """
                unshare -m --propagation private bash -euc '
                  mount --bind outside mounted
                  KUBECONFIG=$PWD/mounted "$SLIPWAY" delete cluster demo --yes
                '
                grep -c slipway-demo- outside; ls
                """)
            #expect(gone.output.hasPrefix("0\n") && !gone.output.contains("slipway-"), "\(gone)")
        }
    }

    @Test func writeReplacesContentAndRejectsBadPaths() throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-file-\(UUID().uuidString)").path
        defer { unlink(path) }
        try UserFile.write(Array("old".utf8), to: path)
        try UserFile.write(Array("new and longer".utf8), to: path)
        #expect(try text(path) == "new and longer")
        #expect(throws: UserFile.Problem.self) { try UserFile.write([1], to: "\(path)/below") }
        #expect(throws: UserFile.Problem.self) { try UserFile.write([1], to: NSTemporaryDirectory()) }
        #expect(try text(path) == "new and longer")
    }

    // MARK: Reading

    @Test func specIsReadFromAPipe() async throws {
        try await Shell.with { shell in
            var ends: [Int32] = [0, 0]
            try #require(pipe(&ends) == 0)
            defer { close(ends[0]) }
            _ = Array(UsageTests.spec.utf8).withUnsafeBytes { write(ends[1], $0.baseAddress, $0.count) }
            close(ends[1])
            // This is the path that bash passes for `<(...)`.
            let run = await shell.run("create", "cluster", "demo", "-f", "/dev/fd/\(ends[0])", "--dry-run")
            #expect(run.code == 0 && run.output.contains("name: demo"), "\(run.messages)")
        }
    }

    @Test func specIsReadFromShellRedirections() async throws {
        try await Program.with { program in
            try Data(UsageTests.spec.utf8).write(to: URL(fileURLWithPath: "\(program.folder)/demo.yaml"))
            for script in [
                "slipway validate spec -f <(cat demo.yaml)", "cat demo.yaml | slipway validate spec -f /dev/stdin",
                "slipway validate spec -f /dev/stdin < demo.yaml", "cat demo.yaml | slipway validate spec -f -",
                "mkfifo fifo; cat demo.yaml > fifo & slipway validate spec -f fifo; code=$?; rm fifo; exit $code",
            ] {
                let run = try await program.run(script)
                #expect(run.code == 0 && run.messages.contains("is valid"), "\(script): \(run)")
            }
            for script in ["slipway validate spec -f - < .", "slipway validate spec -f - <&-"] {
                let run = try await program.run(script)
                #expect(run.code == 66 && run.messages.replacing(/\s+/, with: " ").contains("the file cannot be read"), "\(script): \(run)")
            }
        }
    }
}
