import ClusterModel
import Foundation
import Subprocess
import Testing

@testable import HostFiles

@Suite struct TarArchiveTests {
    /// Returns the system tar's listing of the archive.
    private func list(_ archive: TarArchive) async throws -> [String] {
        let result = try await run(
            .name("tar"), arguments: ["--list", "--verbose", "--full-time", "--utc", "--file", "-"], input: .array(archive.finished),
            output: .string(limit: 1 << 16), error: .string(limit: 1 << 16))
        #expect(result.terminationStatus == .exited(0), "\(result.standardError)")
        return result.standardOutput.split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
    }

    @Test func systemTarReadsArchive() async throws {
        let deep = String(repeating: "folder/", count: 30) + "file"
        var archive = TarArchive()
        try archive.append(.folder, "etc", mode: 0o755)
        try archive.append(.file, "etc/secret", mode: 0o600, owner: "etcd", content: [UInt8](repeating: 7, count: 700))
        try archive.append(.link, "etc/link", mode: 0o777, link: "secret")
        try archive.append(.file, deep, mode: 0o644)
        #expect(
            try await list(archive) == [
                "drwxr-xr-x root/root 0 1970-01-01 00:00:00 etc/",
                "-rw------- etcd/etcd 700 1970-01-01 00:00:00 etc/secret",
                "lrwxrwxrwx root/root 0 1970-01-01 00:00:00 etc/link -> secret",
                "-rw-r--r-- root/root 0 1970-01-01 00:00:00 \(deep)",
            ])
    }

    @Test func overlongNamesAreRejected() throws {
        var archive = TarArchive()
        let long = String(repeating: "a", count: 101)
        #expect(throws: SlipwayError.self) { try archive.append(.file, long, mode: 0o644) }
        #expect(throws: SlipwayError.self) { try archive.append(.link, "link", mode: 0o777, link: long) }
        #expect(throws: SlipwayError.self) { try archive.append(.file, "file", mode: 0o644, owner: String(long.prefix(32))) }
        #expect(archive.finished.allSatisfy { $0 == 0 } && archive.finished.count == 1024)
    }
}
