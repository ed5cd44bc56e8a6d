import Foundation
import Testing

/// The scripts select long and timed tests by name, so a renamed test would silently run in the wrong group, or not at all.
@Suite struct TestSelectionTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..").standardized

    @Test func everySelectedNameExists() throws {
        let script = try ["test", "check", "testing/suites.sh", "testing/affected-tests"].map {
            try String(contentsOf: Self.root.appending(path: "scripts/\($0)"), encoding: .utf8)
        }.joined()
        let lists = script.matches(of: /readonly (?:long_|longer_|timed_)\w+='([^']+)'/).map { String($0.1) }
        let suites = script.matches(of: /\b[A-Z]\w+Tests\b/).map { String($0.0) }
        let names = Set(lists.flatMap { $0.matches(of: /\w+/).map { String($0.0) } } + suites)
        #expect(names.count > 40)

        let tests = Self.root.appending(path: "Tests")
        var declared = Set(try FileManager.default.contentsOfDirectory(atPath: tests.path))
        for path in try FileManager.default.subpathsOfDirectory(atPath: tests.path) where path.hasSuffix(".swift") {
            let words = try Data(contentsOf: tests.appending(path: path)).split { " \n(:".utf8.contains($0) }
            for (keyword, name) in zip(words, words.dropFirst()) where keyword == Data("func".utf8) || keyword == Data("struct".utf8) {
                declared.insert(String(decoding: name, as: UTF8.self))
            }
        }
        #expect(names.subtracting(declared) == [])
    }
}
