import ClusterModel
import Engine
import Foundation
import SpecFormat

/// Where text goes: data to standard output, everything else to standard error. Each has a page of its own, as often only
/// one of them is a terminal. All that is printed passes here, and is made harmless: machines, clouds and files hold what
/// others wrote.
struct Console: Sendable {
    /// As it is.
    private let write: @Sendable (String) -> Void
    private let writeError: @Sendable (String) -> Void
    /// Of standard output.
    let output: Page
    /// Of standard error.
    let messages: Page
    /// What both write to; nil where that cannot fail.
    let outputs: StandardOutputs?
    /// For a program that reads all of it: then each line is JSON.
    var json: JSONLines?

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

    /// Prints data.
    func print(_ text: String) {
        write(line(text, output))
        outputs?.tellLoss(message)
    }

    /// Says something to the person.
    func say(_ text: String) {
        writeError(message(text))
        outputs?.tellLoss(message)
    }

    func say(_ error: SlipwayError) {
        if let json { emit(json.line(error)) } else { say(ErrorText.text(error, page: messages)) }
    }

    func say(_ failure: RunFailure) {
        guard let json else { return say(ErrorText.text(failure, page: messages)) }
        for error in failure.report.errors { emit(json.line(error)) }
        if let left = ErrorText.left(failure) { say(left) }
    }

    func say(_ diagnostics: SpecDiagnostics) {
        guard json != nil else { return say(diagnostics.render(width: messages.width, color: messages.color)) }
        for diagnostic in diagnostics.diagnostics { say(diagnostic) }
    }

    func say(_ diagnostic: Diagnostic) {
        if let json { emit(json.line(diagnostic)) } else { say(diagnostic.render(width: messages.width, color: messages.color)) }
    }

    /// A line of JSON among the messages.
    func emit(_ line: String) {
        writeError(self.line(line, messages))
        outputs?.tellLoss(message)
    }

    /// Draws lines over the last ones that were drawn, all in one write, so that nothing flickers.
    /// - Parameter above: stays, and goes before them.
    func draw(_ lines: [String], over drawn: Int, above: String = "") {
        let text = (above.isEmpty ? "" : line(above, messages)) + lines.map { line($0, messages) }.joined()
        writeError((drawn > 0 ? "\r\u{1B}[\(drawn)A" : "\r") + "\u{1B}[J" + text)
    }

    func showCursor(_ isShown: Bool) { writeError(isShown ? "\u{1B}[?25h" : "\u{1B}[?25l") }

    private func message(_ text: String) -> String { line(json?.line(text) ?? text, messages) }

    private func line(_ text: String, _ page: Page) -> String {
        let safe = TerminalText.harmless(text, styles: page.color)
        return safe.hasSuffix("\n") ? safe : safe + "\n"
    }
}
