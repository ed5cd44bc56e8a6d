import ClusterModel
import Yams

/// One of the files that a spec is merged from.
public struct SpecInput: Sendable {
    /// The file's name, for messages.
    public var name: String
    /// The file's contents, up to `SpecText.maximumBytes`.
    public var bytes: [UInt8]

    public init(name: String, bytes: [UInt8]) {
        self.name = name
        self.bytes = bytes
    }
}

/// The files of a spec, merged into one document. Lines are numbered through all files, so a position also identifies its file.
struct SpecLayers {
    private(set) var root = Node("")
    private(set) var lines: [String] = []
    private(set) var renamedKeys: [SourceMark: String] = [:]
    /// The problems that merging found.
    private(set) var findings: [Finding] = []
    /// Each file's name, and the number of lines before it.
    private var files: [(name: String, offset: Int)] = []

    init(_ inputs: [SpecInput]) throws(SpecDiagnostics) {
        var merge = SpecMerge()
        for input in inputs {
            let source = try SpecText(input.bytes, file: input.name)
            // An overlay may have nothing to change yet.
            guard files.isEmpty || !source.lines.allSatisfy(Self.isBlank) else {
                files.append((input.name, lines.count))
                continue
            }
            let document = try SpecDocument(source, file: input.name, linesBefore: lines.count)
            root = files.isEmpty ? document.root : merge.document(root, document.root)
            renamedKeys.merge(document.renamedKeys) { first, _ in first }
            files.append((input.name, lines.count))
            lines += source.lines
        }
        findings = merge.findings
    }

    var count: Int { files.count }

    private static func isBlank(_ line: String) -> Bool {
        let text = line.prefix { $0 != "#" }.filter { !$0.isWhitespace }
        return text.isEmpty || text == "---"
    }

    /// Returns the index of the file that contains the line.
    func file(at line: Int) -> Int { files.lastIndex { $0.offset < line } ?? 0 }

    /// Returns a line's number within its own file.
    func ownNumber(of line: Int) -> Int { line - files[file(at: line)].offset }

    /// Returns the diagnostic with the name of its file, and its line in that file.
    func placed(_ diagnostic: Diagnostic) -> Diagnostic {
        guard let line = diagnostic.line else { return diagnostic }
        var placed = diagnostic
        placed.file = files[file(at: line)].name
        placed.line = ownNumber(of: line)
        return placed
    }
}
