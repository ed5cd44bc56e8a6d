import Addons
import ClusterModel

/// The text of a spec file, checked for problems that shouldn't reach the parser.
struct SpecText {
    /// No valid spec comes close, even with the maximum of indented manifests. A larger file is the wrong file.
    static let maximumBytes = 16 << 20

    let text: String
    /// The lines, split at YAML 1.1's line breaks so that the numbers match the parser's.
    let lines: [String]

    /// Throws diagnostics if the bytes are too many, aren't text, or contain forbidden characters.
    init(_ bytes: [UInt8], file: String) throws(SpecDiagnostics) {
        guard bytes.count <= Self.maximumBytes else {
            throw SpecDiagnostics([
                Diagnostic(
                    .error, path: "", message: "the file has \(bytes.count) bytes; a spec has at most \(Self.maximumBytes >> 20) MiB",
                    suggestion: "one file describes one cluster", file: file)
            ])
        }
        let body = TextFile.body(bytes)
        guard var text = String(validating: body, as: UTF8.self) else { throw Self.notUTF8(body, file: file) }
        if let values = JSONText.values(text), values.count == 1 { text = values[0] }
        let lines = Self.lines(of: text)
        let problems = Self.controlCharacters(lines, file: file)
        guard problems.isEmpty else { throw SpecDiagnostics(problems) }
        self.text = text
        self.lines = lines
    }

    static func lines(of text: String) -> [String] {
        var lines: [String] = []
        var line = String.UnicodeScalarView()
        var previous: Unicode.Scalar?
        for scalar in text.unicodeScalars {
            defer { previous = scalar }
            if scalar == "\n", previous == "\r" { continue }
            if YAMLNodes.isLineBreak(scalar) {
                lines.append(String(line))
                line = String.UnicodeScalarView()
            } else {
                line.append(scalar)
            }
        }
        return lines + [String(line)]
    }

    private static func notUTF8(_ bytes: [UInt8], file: String) -> SpecDiagnostics {
        let before = lines(of: TextFile.validPart(bytes))
        let last = before.last ?? ""
        return SpecDiagnostics([
            Diagnostic(
                .error, path: "", message: "the file is not UTF-8 text: there is an invalid byte here",
                suggestion: "save it as UTF-8",
                file: file, line: before.count, column: last.unicodeScalars.count + 1, sourceLine: last)
        ])
    }

    /// Reports the first character on each line that YAML forbids.
    private static func controlCharacters(_ lines: [String], file: String) -> [Diagnostic] {
        lines.enumerated().compactMap { index, line in
            let scalars = line.unicodeScalars
            guard let place = scalars.firstIndex(where: { !isAllowed($0) }) else { return nil }
            let column = scalars.distance(from: scalars.startIndex, to: place) + 1
            let number = String(scalars[place].value, radix: 16, uppercase: true)
            let code = "U+" + String(repeating: "0", count: max(0, 4 - number.count)) + number
            return Diagnostic(
                .error, path: "", message: "the character \(code) is not allowed in YAML", suggestion: "remove it", file: file,
                line: index + 1, column: column, sourceLine: line)
        }
    }

    private static func isAllowed(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x09, 0x20...0x7E, 0xA0...0xD7FF, 0xE000...0xFEFE, 0xFF00...0xFFFD, 0x10000...0x10FFFF: true
        default: false
        }
    }
}
