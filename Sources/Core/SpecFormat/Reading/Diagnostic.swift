public import ClusterModel

/// An error or a warning about a spec, with its location.
public struct Diagnostic: Codable, Sendable, Equatable {
    public enum Severity: String, Codable, Sendable {
        case error, warning
    }

    public var severity: Severity
    /// The spec's file, or nil if the spec came from flags or from the state.
    public var file: String?
    /// The line, starting at 1, or nil if it is unknown.
    public var line: Int?
    /// The column in Unicode scalars, starting at 1.
    public var column: Int?
    /// The command-line flag that set the value, if any.
    public var flag: String?
    /// The field, for example `spec.pools[0].count`. Empty for the document as a whole.
    public var path: String
    public var message: String
    /// The offending line. Nil if there is none, or if it may contain a secret.
    public var sourceLine: String?
    /// A suggested fix.
    public var suggestion: Advice?

    public init(
        _ severity: Severity, path: String, message: String, suggestion: Advice? = nil, file: String? = nil, line: Int? = nil,
        column: Int? = nil, flag: String? = nil, sourceLine: String? = nil
    ) {
        self.severity = severity
        self.file = file
        self.line = line
        self.column = column
        self.flag = flag
        self.path = path
        self.message = message
        self.sourceLine = sourceLine
        self.suggestion = suggestion
    }
}

/// All diagnostics for one spec, in file order. When thrown, it contains at least one error.
public struct SpecDiagnostics: Error, Sendable, Equatable {
    public var diagnostics: [Diagnostic]
    /// The cluster that the rules were checked against, or nil if reading failed earlier.
    var cluster: Cluster?

    public init(_ diagnostics: [Diagnostic], of cluster: Cluster? = nil) {
        self.diagnostics = diagnostics
        self.cluster = cluster
    }

    public var errors: [Diagnostic] { diagnostics.filter { $0.severity == .error } }
    public var warnings: [Diagnostic] { diagnostics.filter { $0.severity == .warning } }
}

extension SpecDiagnostics {
    /// Converts the diagnostics to an `.invalidSpec` error, whose log shows them.
    /// - Parameter doing: the operation, for example "reading demo.yaml".
    public func slipwayError(doing: String) -> SlipwayError {
        let errors = errors
        let cause: String
        switch errors.count {
        case 0: cause = "the spec is invalid"
        case 1: cause = errors[0].located
        default: cause = "\(errors.count) errors, the first: \(errors[0].located)"
        }
        return SlipwayError(
            .invalidSpec, doing: doing, cause: cause, hint: errors.count == 1 ? errors[0].suggestion : nil,
            log: shown.flatMap { $0.render().split(separator: "\n", omittingEmptySubsequences: false).map(String.init) })
    }
}

extension SpecDiagnostics: CustomStringConvertible {
    public var description: String { render() }
}

extension Diagnostic: CustomStringConvertible {
    public var description: String { located }

    /// The location and message on one line, without the severity.
    var located: String { place.isEmpty ? message : "\(place): \(message)" }
}
