import Drivers
import Foundation
import HostFiles
import TestSupport
import Testing

@Suite struct ChartContentsTests {
    private func tar(_ files: [(String, [UInt8])], owner: String = "root") throws -> [UInt8] {
        var archive = TarArchive()
        for (path, content) in files { try archive.append(.file, path, mode: 0o644, owner: owner, content: content) }
        return archive.finished
    }

    /// A chart with one file in the archive of a subchart's subchart.
    private func chart(_ name: String, _ text: String, owner: String = "root") throws -> ChartContents {
        let inner = try Gzip.compress(tar([("b/\(name)", Array(text.utf8)), ("b/Chart.lock", Array(owner.utf8))], owner: owner))
        return ChartContents(["chart/charts/a.tgz": Data(try Gzip.compress(tar([("a/charts/b.tgz", inner)], owner: owner)))])
    }

    @Test func onlyNamesAndContentsCount() throws {
        #expect(try chart("a.yaml", "one") == chart("a.yaml", "one", owner: "runner"))
        #expect(try chart("a.yaml", "one") != chart("a.yaml", "two") && chart("a.yaml", "one") != chart("b.yaml", "one"))
        #expect(try chart("a.yaml", "{{ lookup }}").contains("lookup"))
    }

    @Test(arguments: [
        (##"{"$schema": "http://json-schema.org/draft-07/schema#", "$ref" : "#/definitions/a"}"##, true),
        (#"{"$ref": "http://127.0.0.1:9/a.json"}"#, false), (#"{"$ref": "file:///etc/a.json"}"#, false),
        (##"{"$ref": "#/a", "$ref": "other.json"}"##, false), (#"{"$schema": "http://127.0.0.1:9/"}"#, false),
        (#"{"\u0024ref": "http://127.0.0.1:9/"}"#, false), (#"{"$dynamicRef": "http://127.0.0.1:9/"}"#, false),
    ])
    func schemaIsCheckedOnlyIfItStaysInTheChart(_ schema: String, isLocal: Bool) throws {
        #expect(try chart("values.schema.json", schema).hasOnlyLocalSchemas == isLocal)
    }

    @Test func unreadableArchiveMayHaveAnySchema() {
        #expect(!ChartContents(["chart/charts/a.tgz": Data("damaged".utf8)]).hasOnlyLocalSchemas)
    }

    @Test func damagedArchiveIsRefusedOrReadWithinItsBounds() throws {
        let long = String(repeating: "folder/", count: 20) + "file"
        let archive = try tar([(long, [1, 2, 3]), ("b", [UInt8](repeating: 7, count: 600))])
        #expect(TarArchive.files(in: archive)?.map { "\($0.path) \($0.content.count)" } == ["\(long) 3", "b 600"])
        var random = SeededGenerator(seed: 1)
        for _ in 0..<2000 {
            var bytes = Array(archive.prefix(Int.random(in: 1100...archive.count, using: &random)))
            let size = Int.random(in: 124..<136, using: &random) + (Bool.random(using: &random) ? 0 : 1024)
            for index in [size, Int.random(in: bytes.indices, using: &random)] where index < bytes.count {
                bytes[index] = Array("0179- \0x".utf8).randomElement(using: &random) ?? 0
            }
            #expect((TarArchive.files(in: bytes) ?? []).reduce(0) { $0 + $1.content.count } <= bytes.count)
        }
    }
}
