import Foundation

/// A page of the manual, and its examples.
struct Manual {
    static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../..").standardized

    /// The path, relative to the repository root.
    let page: String
    let text: String

    init(_ page: String) throws {
        self.page = page
        text = try String(contentsOf: Self.root.appending(path: page), encoding: .utf8)
    }

    static var all: [Manual] {
        get throws {
            let docs = try FileManager.default.subpathsOfDirectory(atPath: root.appending(path: "docs").path)
            return try (["README.md", "CONTRIBUTING.md"] + docs.filter { $0.hasSuffix(".md") }.sorted().map { "docs/\($0)" }).map(
                Manual.init)
        }
    }

    /// Returns the code blocks in a language, in order, optionally only those under a heading.
    func examples(_ language: String, under heading: String? = nil) -> [String] {
        var section = text[...]
        if let heading {
            guard let start = text.range(of: "\n## \(heading)\n")?.upperBound else { return [] }
            section = text[start...]
            section = section[..<(section.range(of: "\n## ")?.lowerBound ?? section.endIndex)]
        }
        return section.components(separatedBy: "```\(language)\n").dropFirst().map { $0.components(separatedBy: "```")[0] }
    }

    /// Returns whether a command got as far as a download, which fails at the tests' closed proxy port, or for lack of helm.
    static func reachedDownload(_ messages: String) -> Bool {
        messages.contains("127.0.0.1:9") || messages.contains("https://helm.sh/docs/intro/install/")
    }

    /// Returns the arguments of each line that starts with `slipway`, split as a shell would.
    static func commandLines(_ text: String) -> [[String]] {
        text.replacing("\\\n", with: "").split(separator: "\n").compactMap { line in
            guard let match = line.wholeMatch(of: /(?:\$ )?slipway (.*)/) else { return nil }
            var words: [String] = []
            for word in match.1.matches(of: /(?:'[^']*'|"[^"]*"|[^\s'"])+/).map({ String($0.0) }) {
                // The rest of the line is for the shell.
                if word.hasPrefix("#") || ["&&", "||", "|", ">", ">>", "{"].contains(word) { break }
                words.append(word.filter { $0 != "'" && $0 != "\"" })
            }
            return words
        }
    }
}
