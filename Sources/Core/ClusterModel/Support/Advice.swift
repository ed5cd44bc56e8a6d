/// Text that tells the user what to do. It keeps the commands that it suggests as values, so that the command line can add the options of
/// the running command to them, and other code can ask what it suggests without reading the words.
///
///     hint: "finish creating it: \(slipway: "update cluster \(name) --yes")"
///
/// It is encoded and compared as its text.
public struct Advice: Sendable {
    public struct Command: Codable, Sendable, Equatable {
        /// The program and its arguments.
        public var words: [String]
        /// Whether it prepares for the change in the user's spec file, and would be refused too if it included that change.
        public var isPreparation = false
        /// The words that belong to the command, such as "; see: ". They are dropped with it. Nil for a required command.
        var lead: String?
        /// The field of the spec that the command is meant to change, if its arguments don't say.
        @Transient public var field: String?
        /// True if `apply -f` can't stand in for the command, even for a cluster that is applied from a file.
        @Transient public var isLiteral: Bool?

        var text: String { "\(lead ?? "")\(ShellCommand(words))" }

        /// Returns whether this is Slipway with exactly these arguments.
        public func runs(slipway arguments: ShellCommand) -> Bool { words == ["slipway"] + arguments.words }
    }

    public enum Part: Sendable, Equatable {
        case text(String)
        case command(Command)
        /// A flag to add to the running command.
        case consent(Plan.Consent)
    }

    public var parts: [Part]

    public init(parts: [Part]) { self.parts = parts }

    public init(text: String) { parts = [.text(text)] }

    /// Restores advice that was stored as its text and its commands.
    public init(text: String, commands: [Command]) {
        var rest = text[...]
        parts = []
        for command in commands {
            guard let range = rest.firstRange(of: command.text) else { continue }
            parts += [.text(String(rest[..<range.lowerBound])), .command(command)]
            rest = rest[range.upperBound...]
        }
        parts.append(.text(String(rest)))
    }

    public var text: String {
        parts.reduce(into: "") { text, part in
            switch part {
            case .text(let piece): text += piece
            case .command(let command): text += command.text
            case .consent(let consent): text += consent.rawValue
            }
        }
    }

    public var commands: [Command] { parts.compactMap { if case .command(let command) = $0 { command } else { nil } } }

    public func updatingCommands(_ update: (inout Command) -> Void) -> Advice {
        Advice(
            parts: parts.map { part in
                guard case .command(var command) = part else { return part }
                update(&command)
                return .command(command)
            })
    }

    /// Returns the advice without a Slipway command that the reader has no use for, if it is complete without it.
    public func omitting(_ arguments: ShellCommand) -> Advice {
        Advice(
            parts: parts.filter {
                if case .command(let command) = $0 { command.lead == nil || !command.runs(slipway: arguments) } else { true }
            })
    }

    public static func + (left: Self, right: Self) -> Self { Self(parts: left.parts + right.parts) }

    public static func += (left: inout Self, right: Self) { left.parts += right.parts }
}

extension Advice: TextCodable, Hashable {
    public var description: String { text }

    public static func == (left: Self, right: Self) -> Bool { left.text == right.text }

    public func hash(into hasher: inout Hasher) { hasher.combine(text) }
}

extension Advice: ExpressibleByStringInterpolation, StringInterpolationProtocol {
    public init(stringLiteral text: String) { self.init(text: text) }

    public init(stringInterpolation: Advice) { self = stringInterpolation }

    public init(literalCapacity: Int, interpolationCount: Int) { parts = [] }

    public mutating func appendLiteral(_ text: String) { parts.append(.text(text)) }

    public mutating func appendInterpolation(_ value: some CustomStringConvertible) { appendLiteral(value.description) }

    public mutating func appendInterpolation(_ advice: Advice) { self += advice }

    /// Adds nothing for nil.
    public mutating func appendInterpolation(_ advice: Advice?, after lead: String) { if let advice { self += "\(lead)\(advice)" } }

    public mutating func appendInterpolation(consent: Plan.Consent) { parts.append(.consent(consent)) }

    public mutating func appendInterpolation(command: ShellCommand) { parts.append(.command(Command(words: command.words))) }

    public mutating func appendInterpolation(
        slipway arguments: ShellCommand, after lead: String? = nil, changing field: String? = nil, isPreparation: Bool = false,
        isLiteral: Bool = false
    ) {
        var command = Command(words: ["slipway"] + arguments.words, isPreparation: isPreparation, lead: lead)
        command.field = field
        command.isLiteral = isLiteral
        parts.append(.command(command))
    }
}

extension Sequence<Advice> {
    public func joined(separator: String) -> Advice { Advice(parts: Array(map(\.parts).joined(separator: [.text(separator)]))) }
}

extension DefaultStringInterpolation {
    @available(*, deprecated, message: "a string would lose its commands: make the result Advice, or use its text")
    public mutating func appendInterpolation(_ advice: Advice) { appendLiteral(advice.text) }
}
