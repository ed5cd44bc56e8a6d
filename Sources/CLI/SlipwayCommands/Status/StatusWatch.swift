import ClusterModel
import Foundation
import Operations

/// Shows successive statuses: redrawn in place on a terminal, and otherwise printed on every change.
struct StatusWatch {
    private let console: Console
    private let output: OutputFormat
    private let terminal: @Sendable () -> Page
    private var drawnRows = 0
    private var lastContent: String?

    /// - Parameter terminal: Returns the current size of the terminal.
    init(console: Console, output: OutputFormat, terminal: @escaping @Sendable () -> Page) {
        self.console = console
        self.output = output
        self.terminal = terminal
    }

    /// Shows a status. Returns false once the output can no longer be written.
    mutating func show(_ status: ClusterStatus) throws -> Bool {
        let page = terminal()
        if output == .table, console.output.height != nil, let height = page.height {
            draw(status, on: page, height: height)
        } else {
            try printIfChanged(status)
        }
        return console.outputs?.isDataLost != true
    }

    private mutating func draw(_ status: ClusterStatus, on page: Page, height: Int) {
        let time = status.time.formatted(.iso8601.time(includingFractionalSeconds: false))
        var lines = [page.styled("Checked at \(time) UTC. Press Ctrl-C to stop.", .dim)]
        if let failure = status.failure { lines += ErrorText.text(failure.completed(), page: page).components(separatedBy: "\n") }
        var rest = page
        rest.height = height - lines.count
        lines += StatusText(status: status, page: rest).lines
        // Clip to the screen, because rows that scroll off can't be redrawn.
        var frame: [String] = []
        var rows = 0
        for line in lines {
            let width = TerminalText.width(line.replacing(/\u{1B}\[\d+m/, with: ""))
            let needed = max(1, (width + page.width - 1) / page.width)
            guard rows + needed < height else { break }
            frame.append(line)
            rows += needed
        }
        console.draw(frame, over: drawnRows)
        drawnRows = rows
    }

    private mutating func printIfChanged(_ status: ClusterStatus) throws {
        // Ignore timestamps and durations when comparing.
        var timeless = status
        timeless.time = Date(timeIntervalSince1970: 0)
        timeless.cluster.keeper?.time = timeless.time
        for index in timeless.runs.indices { timeless.runs[index].duration = 0 }
        let content = JSONLines.encoded(timeless) + (status.failure?.cause ?? "")
        guard content != lastContent else { return }
        lastContent = content
        let document = Render.Document(kind: StatusText.kind, content: status)
        switch output {
        case .json: console.print(Rendered(text: JSONLines.encoded(document), format: .json))
        case .yaml: console.print(Rendered(text: "---\n" + (try Render.yaml(document)), format: .yaml))
        case .table: console.print("--- \(status.time.formatted(.iso8601))\n" + StatusText(status: status, page: console.output).text)
        }
        if let failure = status.failure { console.say(failure) }
    }
}
