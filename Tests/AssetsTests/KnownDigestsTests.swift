import Foundation
import Testing

@testable import Assets

@Suite struct KnownDigestsTests {
    let folder: TemporaryFolder
    var digests: KnownDigests { KnownDigests(folder: "\(folder.path)/digests", minimumSize: 1, settlingSeconds: 0) }
    var file: String { "\(folder.path)/binary" }

    init() throws {
        folder = try TemporaryFolder()
        try folder.write("first", to: "binary")
    }

    private func record() throws -> String {
        "\(digests.folder)/\(try #require(FileManager.default.contentsOfDirectory(atPath: digests.folder).first))"
    }

    @Test func unchangedFileIsNotHashedAgain() throws {
        let digest = try digests.digest(ofFile: file).digest
        #expect(digest == SHA256Text.of(Array("first".utf8)))
        let marker = String(repeating: "0", count: 64)
        let text = try String(contentsOfFile: try record(), encoding: .utf8)
        try Data(text.replacing(digest, with: marker).utf8).write(to: URL(filePath: try record()))
        #expect(try digests.digest(ofFile: file) == (marker, 5))
    }

    @Test func fileChangedInPlaceIsHashedAgainEvenWithItsOldDate() throws {
        func changeTime() -> [Int] {
            var status = stat()
            stat(file, &status)
            return [status.st_ctim.tv_sec, status.st_ctim.tv_nsec]
        }
        let date: [FileAttributeKey: Any] = [.modificationDate: Date(timeIntervalSince1970: 1_000_000)]
        try FileManager.default.setAttributes(date, ofItemAtPath: file)
        _ = try digests.digest(ofFile: file)
        let recorded = changeTime()
        repeat {
            try FileHandle(forWritingTo: URL(filePath: file)).write(contentsOf: Data("other".utf8))
            try FileManager.default.setAttributes(date, ofItemAtPath: file)
        } while changeTime() == recorded
        #expect(try digests.digest(ofFile: file).digest == SHA256Text.of(Array("other".utf8)))
    }

    @Test func partialRecordIsIgnored() throws {
        let digest = try digests.digest(ofFile: file).digest
        try Data(contentsOf: URL(filePath: try record())).dropLast().write(to: URL(filePath: try record()))
        #expect(try digests.digest(ofFile: file).digest == digest)
    }

    @Test func fileThatJustChangedIsNotRecorded() throws {
        var digests = digests
        digests.settlingSeconds = 3600
        _ = try digests.digest(ofFile: file)
        #expect(!FileManager.default.fileExists(atPath: digests.folder))
    }
}
