import Foundation
import Glibc
import Testing

/// Compares the map in CONTRIBUTING with the folders that it describes.
@Suite struct RepositoryMapTests {
    /// Returns the patterns of each folder's entries.
    private func readMap() throws -> [String: [String]] {
        let sections = try Manual("CONTRIBUTING.md").text.components(separatedBy: "\n## ")
        let section = try #require(sections.first { $0.hasPrefix("Map of the scripts and mocks") })
        var map: [String: [String]] = [:]
        var folder = ""
        for row in section.split(separator: "\n") where row.hasPrefix("|") && row.contains("`") {
            let cells = row.split(separator: "|").map { cell in cell.matches(of: /`([^`]+)`/).map { String($0.1) } }
            folder = cells[0].first ?? folder
            map[folder, default: []] += cells[1]
        }
        return map
    }

    @Test func mapHasEveryEntryAndNoOther() throws {
        let map = try readMap()
        #expect(Set(map.keys).isSuperset(of: ["scripts", "Tests/Mocks", "Tests/Rig", "Benchmarks"]))
        for (folder, patterns) in map {
            let entries = try FileManager.default.contentsOfDirectory(atPath: Manual.root.appending(path: folder).path)
                .filter { !$0.hasPrefix(".") && $0 != "__pycache__" && map["\(folder)/\($0)"] == nil }
            let unlisted = entries.filter { entry in !patterns.contains { fnmatch($0, entry, 0) == 0 } }
            let missing = patterns.filter { pattern in !entries.contains { fnmatch(pattern, $0, 0) == 0 } }
            #expect(unlisted.isEmpty, "add these entries of \(folder) to the map")
            #expect(missing.isEmpty, "\(folder) doesn't have these entries")
        }
    }
}
