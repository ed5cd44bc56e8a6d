import Foundation
import Testing

/// Checks the manual's links, index and page limits.
@Suite struct DocumentationTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../..").standardized
    private static let docs = root.appendingPathComponent("docs")

    /// Returns the paths of all pages, relative to `docs`.
    private static func paths() throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: docs.path).filter { $0.hasSuffix(".md") }.sorted()
    }

    private static var pages: [URL] {
        get throws {
            let outside = ["README.md", "CONTRIBUTING.md", "SECURITY.md", "state/README.md"].map { root.appendingPathComponent($0) }
            let inside = try paths().map { docs.appendingPathComponent($0) }
            return outside + inside
        }
    }

    /// Returns the text of a page without its code blocks.
    private func text(_ page: URL) throws -> String {
        try String(contentsOf: page, encoding: .utf8).components(separatedBy: "\n```").enumerated().filter { $0.offset.isMultiple(of: 2) }
            .map(\.element).joined(separator: "\n")
    }

    /// Returns the anchors that GitHub generates for a page's headings.
    private func anchors(_ page: URL) throws -> Set<String> {
        let headings = try text(page).split(separator: "\n").filter { $0.hasPrefix("#") }
        return Set(
            headings.map { heading in
                heading.drop { $0 == "#" }.trimmingCharacters(in: .whitespaces).lowercased().replacing(" ", with: "-")
                    .filter { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
            })
    }

    @Test func everyLinkResolves() throws {
        var count = 0
        var known: [String: Set<String>] = [:]
        for page in try Self.pages {
            for link in try text(page).matches(of: /\]\(([^)\s]+)\)/).map({ String($0.1) }) where !link.contains("://") {
                count += 1
                let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
                let target = parts[0].isEmpty ? page : page.deletingLastPathComponent().appendingPathComponent(parts[0]).standardized
                guard FileManager.default.fileExists(atPath: target.path) else {
                    Issue.record("\(page.lastPathComponent): \(link) does not exist")
                    continue
                }
                if parts.count > 1 {
                    let headings = try known[target.path] ?? anchors(target)
                    known[target.path] = headings
                    #expect(headings.contains(parts[1]), "\(page.lastPathComponent): \(link) has no such heading")
                }
            }
        }
        #expect(count > 100)
    }

    @Test func indexLinksToEveryPage() throws {
        let readme = try String(contentsOf: Self.root.appendingPathComponent("README.md"), encoding: .utf8)
        #expect(readme.contains("](docs/README.md)"))
        #expect(readme.contains("](CONTRIBUTING.md)"))
        let index = try String(contentsOf: Self.docs.appendingPathComponent("README.md"), encoding: .utf8)
        for path in try Self.paths() where path != "README.md" {
            #expect(index.contains("](\(path))"), "docs/README.md has no link to \(path)")
        }
    }

    @Test(arguments: ["start/", "guides/"]) func userPagesAreShortAndOmitTheTestSuite(_ folder: String) throws {
        let paths = try Self.paths().filter { $0.hasPrefix(folder) }
        #expect(paths.count > 3)
        for path in paths {
            let content = try String(contentsOf: Self.docs.appendingPathComponent(path), encoding: .utf8)
            // Words are counted as `wc -w` counts them.
            let words: [Substring] = content.split(whereSeparator: { $0.isWhitespace })
            let count = words.count
            let mentionsTests = words.joined(separator: " ").contains(/make test(?!-aws|-hetzner)/)
            #expect(count <= 1500, "\(path) is too long: move edge cases to the reference")
            #expect(!mentionsTests, "\(path) mentions `make test`, which belongs in docs/dev")
        }
    }

    /// A person should be able to read the manual in an evening.
    @Test func manualIsShort() throws {
        let paths = try Self.paths()
        let pagesForUsers = paths.filter { !$0.hasPrefix("dev/") }
        let contents = try paths.map { try String(contentsOf: Self.docs.appendingPathComponent($0), encoding: .utf8) }
        let words = contents.flatMap { $0.split(whereSeparator: \.isWhitespace) }.count
        #expect(pagesForUsers.count <= 30, "merge two pages")
        #expect(words <= 52_000, "leave out what --help, explain, a plan or an error already says")
    }

    @Test func architectureIsShortAndNamesFilesThatExist() throws {
        let content = try String(contentsOf: Self.docs.appendingPathComponent("dev/architecture.md"), encoding: .utf8)
        let count = content.split(whereSeparator: { $0.isWhitespace }).count
        #expect(count <= 2500)
        let paths = content.matches(of: #/`(\w+/[\w/+]+\.swift)`/#).map { String($0.1) }
        let missing = paths.filter { !FileManager.default.fileExists(atPath: Self.root.appendingPathComponent("Sources/Core/\($0)").path) }
        #expect(paths.count > 10 && missing.isEmpty, "\(missing)")
    }
}
