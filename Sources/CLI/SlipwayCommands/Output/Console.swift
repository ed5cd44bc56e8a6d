import ClusterModel
import Engine
import Foundation
import SpecFormat

/// Writes data to standard output and messages to standard error. Each stream has its own `Page`, because often only one is a terminal. All
/// output passes through here. It loses its secrets, and is sanitized, because text from machines, clouds and files is untrusted.
struct Console: Sendable {
    /// Writes text without sanitizing it.
    private let write: @Sendable (String) -> Void
    private let writeError: @Sendable (String) -> Void
    /// The layout of standard output.
    let output: Page
    /// The layout of standard error.
    let messages: Page
    /// The underlying streams; nil if writes can't fail.
    let outputs: StandardOutputs?
    /// If set, every message is written as a line of JSON.
    var json: JSONLines?
    /// If set, at least the problems of a spec are written as lines of JSON.
    var specJSON: JSONLines?
    /// Completes the commands in messages.
    var invocation = Invocation()
    var filter = SecretFilter()

    init(
        write: @escaping @Sendable (String) -> Void, writeError: @escaping @Sendable (String) -> Void, output: Page, messages: Page,
        outputs: StandardOutputs? = nil
    ) {
        self.write = write
        self.writeError = writeError
        self.output = output
        self.messages = messages
        self.outputs = outputs
    }

    static func standard(environment: [String: String] = ProcessInfo.processInfo.environment) -> Console {
        let outputs = StandardOutputs()
        return Console(
            write: { outputs.write($0) }, writeError: { outputs.writeError($0) },
            output: Page(of: STDOUT_FILENO, environment: environment), messages: Page(of: STDERR_FILENO, environment: environment),
            outputs: outputs)
    }

    /// Prints data to standard output.
    func print(_ text: String) { printUnfiltered(filter.hiding(text)) }

    func print(_ rendered: Rendered) { printUnfiltered(rendered.text(hiding: filter)) }

    /// Prints a spec, a state or credentials that the user has asked for, and that would be useless with a part missing.
    func printUnfiltered(_ text: String) {
        write(line(text, output))
        outputs?.reportLostOutput(message)
    }

    /// Prints a message to standard error. Commands in it get the options of the invocation.
    func say(_ advice: Advice) { quote(invocation.complete(advice).text) }

    /// Prints a message that includes the text of a user, a pod or a machine, which must not be taken for a command.
    func quote(_ text: String) {
        writeError(message(text))
        outputs?.reportLostOutput(message)
    }

    func say(_ error: SlipwayError) {
        let error = filter.hiding(error).completed(by: invocation)
        let json = json ?? (error.code == .invalidSpec ? specJSON : nil)
        if let json { emit(json.line(error)) } else { quote(ErrorText.text(error, page: messages)) }
    }

    func say(_ failure: RunFailure) {
        guard json != nil else { return quote(ErrorText.text(failure, page: messages, invocation: invocation)) }
        for error in failure.report.errors { say(error) }
        if let left = ErrorText.left(failure) { quote(left) }
    }

    func say(_ diagnostics: SpecDiagnostics) {
        guard json != nil || specJSON != nil else {
            var completed = diagnostics
            completed.diagnostics.rewriteAdvice(invocation.complete)
            return quote(completed.render(width: messages.width, color: messages.color))
        }
        for diagnostic in diagnostics.shown { say(diagnostic) }
    }

    func say(_ diagnostic: Diagnostic) {
        let diagnostic = diagnostic.completed(by: invocation)
        let json = json ?? specJSON
        if let json { emit(json.line(diagnostic)) } else { quote(diagnostic.render(width: messages.width, color: messages.color)) }
    }

    /// Writes an already encoded line of JSON to standard error.
    func emit(_ line: String) {
        writeError(self.line(filter.hiding(json: line), messages))
        outputs?.reportLostOutput(message)
    }

    /// Replaces the previously drawn lines, in a single write to avoid flicker.
    /// - Parameter above: Permanent text to print before the lines.
    func draw(_ lines: [String], over drawn: Int, above: String = "") {
        let text = (above.isEmpty ? "" : messageLine(above)) + lines.map(messageLine).joined()
        writeError((drawn > 0 ? "\r\u{1B}[\(drawn)A" : "\r") + "\u{1B}[J" + text)
    }

    func showCursor(_ isShown: Bool) { writeError(isShown ? "\u{1B}[?25h" : "\u{1B}[?25l") }

    private func message(_ text: String) -> String { json.map { line($0.line(filter.hiding(text)), messages) } ?? messageLine(text) }

    private func messageLine(_ text: String) -> String { line(filter.hiding(text), messages) }

    private func line(_ text: String, _ page: Page) -> String {
        let safe = TerminalText.sanitized(text, styles: page.color)
        return safe.hasSuffix("\n") ? safe : safe + "\n"
    }
}
