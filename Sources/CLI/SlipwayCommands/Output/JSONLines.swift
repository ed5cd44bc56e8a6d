import ClusterModel
import Foundation
import SpecFormat

/// Formats messages as one JSON object per line, shaped like run events. Errors include their structured fields.
struct JSONLines: Sendable {
    private let began = Date()

    /// Returns true if the arguments have both `--yes` and `-o json`. They are unparsed, because usage errors must be JSON too.
    static func isRequested(by arguments: [String]) -> Bool {
        arguments.prefix { $0 != "--" }.contains("--yes") && isOutputFormat(of: arguments)
    }

    /// Returns true if the arguments have `-o json`.
    static func isOutputFormat(of arguments: [String]) -> Bool {
        let words = Array(arguments.prefix { $0 != "--" })
        return words.contains { ["-o=json", "--output=json"].contains($0) }
            || zip(words, words.dropFirst()).contains { ["-o", "--output"].contains($0) && $1 == "json" }
    }

    func line(_ message: String) -> String {
        let now = Date()
        let text = message.hasSuffix("\n") ? String(message.dropLast()) : message
        return Self.encoded(RunEvent(time: now, elapsed: now.timeIntervalSince(began), kind: .message, message: text))
    }

    func line(_ error: SlipwayError) -> String {
        var line = Problem(kind: "error", message: "\(error)", code: error.code, began: began)
        line.address = error.address
        line.doing = error.doing
        line.cause = error.cause
        line.hint = error.hint
        line.log = error.log.isEmpty ? nil : error.log
        line.events = error.events.isEmpty ? nil : error.events
        return Self.encoded(line)
    }

    func line(_ diagnostic: Diagnostic) -> String {
        let isError = diagnostic.severity == .error
        var line = Problem(
            kind: diagnostic.severity.rawValue, message: diagnostic.message, code: isError ? .invalidSpec : nil, began: began)
        line.hint = diagnostic.suggestion
        line.file = diagnostic.file
        line.line = diagnostic.line
        line.column = diagnostic.column
        line.path = diagnostic.path
        return Self.encoded(line)
    }

    /// Encodes a value as one line, without the trailing newline.
    static func encoded(_ value: some Encodable) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .iso8601
        do {
            return TerminalText.sanitized(json: String(decoding: try encoder.encode(value), as: UTF8.self))
        } catch {
            // Encoding fails only for numbers that JSON can't represent, such as infinity, and no event contains one.
            return "{\"kind\":\"message\",\"message\":\"an event that JSON cannot hold\"}"
        }
    }

    private struct Problem: Encodable {
        var time: Date
        var elapsed: Double
        var kind: String
        var message: String
        var code: SlipwayError.Code?
        var exitCode: Int32?
        var address: Address?
        var doing: String?
        var cause: String?
        var hint: Advice?
        var log: [String]?
        var events: [String]?
        /// The location of a diagnostic in a spec file.
        var file: String?
        var line: Int?
        var column: Int?
        var path: String?

        init(kind: String, message: String, code: SlipwayError.Code?, began: Date) {
            time = Date()
            elapsed = time.timeIntervalSince(began)
            self.kind = kind
            self.message = message
            self.code = code
            exitCode = code.map(SlipwayExit.code(of:))
        }
    }
}
