import Foundation

/// Extracts the manual's examples, so that tests can run them verbatim.
enum Manual {
    static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../..").standardized

    /// Returns the code blocks of one language from a section of a page.
    static func examples(_ language: String, in page: String, under title: String) throws -> [String] {
        let text = try String(contentsOf: root.appendingPathComponent(page), encoding: .utf8)
        let section = try unwrap(text.components(separatedBy: "\n## \(title)\n").dropFirst().first, "\(page) has no section '\(title)'")
            .components(separatedBy: "\n## ")[0]
        let found = section.components(separatedBy: "```\(language)\n").dropFirst().map { $0.components(separatedBy: "```")[0] }
        try check(!found.isEmpty, "there are no examples under '\(title)'")
        return found
    }
}
