/// A command that a message tells the user to run, as a list of words.
///
/// Literal text is split at spaces. An interpolated value never is, and is quoted if a shell would misread it:
///
///     hint: "make it private: \(command: "chmod 600 \(path)")"
///
/// It is printed as plain text, so it reads the same in JSON and in logs. `wrap` recognizes it and keeps it on one line.
public struct ShellCommand: Sendable, Equatable {
    public var words: [String]

    /// The punctuation that may follow a command in a message.
    public static let terminators: Set<Character> = [";", ",", ":", ")", "`"]

    public init(_ words: [String]) { self.words = words }
}

extension ShellCommand: CustomStringConvertible {
    public var description: String {
        // Unquoted punctuation at the end of a word would look like the end of the command.
        words.map { $0.last.map(Self.terminators.contains) == true ? $0.shellQuoted : $0.shellWord }.joined(separator: " ")
    }
}

extension ShellCommand: ExpressibleByStringInterpolation {
    public struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var words: [String] = []
        private var isInWord = false

        public init(literalCapacity: Int, interpolationCount: Int) {}

        public mutating func appendLiteral(_ literal: String) {
            for character in literal {
                if character == " " { isInWord = false } else { appendInterpolation(character) }
            }
        }

        public mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            if isInWord { words[words.count - 1] += value.description } else { words.append(value.description) }
            isInWord = true
        }

        /// Adds each element as a word of its own.
        public mutating func appendInterpolation(words: [String]) {
            self.words += words
            isInWord = false
        }

        public mutating func appendInterpolation(_ command: ShellCommand) { appendInterpolation(words: command.words) }
    }

    public init(stringLiteral value: String) { words = value.split(separator: " ").map(String.init) }

    public init(stringInterpolation: StringInterpolation) { words = stringInterpolation.words }
}

extension DefaultStringInterpolation {
    public mutating func appendInterpolation(command: ShellCommand) { appendLiteral(command.description) }
}
