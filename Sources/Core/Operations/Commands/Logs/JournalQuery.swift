public import ClusterModel

public import struct Foundation.Date

/// One message of a machine's journal.
public struct JournalEntry: Sendable, Equatable {
    public var time: Date
    public var machine: String
    /// The program's name, and the message. It may have several lines, but no control characters.
    public var text: String
}

/// The part of each machine's journal that `slipway logs` reads.
public struct JournalQuery: Sendable {
    /// One machine's response.
    struct Page: Sendable {
        var entries: [JournalEntry] = []
        /// The position after the last entry, or nil if there is none.
        var cursor: String?
    }

    /// The most entries of one machine at a time. With long messages, more would exceed the limit on a command's output.
    static let limit = 10_000

    /// Units or patterns. Empty selects Kubernetes' and Slipway's own, because a host may also run its owner's services.
    let units: [String]
    let since: Seconds

    public init(units: [String], since: Seconds) {
        self.units = units
        self.since = since
    }

    /// The machine's own clock decides where `since` begins.
    func script(after cursor: String?) -> HostScript {
        // journalctl fails if it is given only patterns and none matches, but accepts any plain name.
        let selected = ((units.isEmpty ? JournalScript.units + ["slipway-*"] : units) + ["slipway-no-such-unit"]).map { "--unit=\($0)" }
        let start = cursor.map { "--after-cursor=\($0)" } ?? "--since=-\(since.value)s"
        let options = ["--no-pager", "--quiet", "--output=short-unix", "--no-hostname", "--show-cursor", start]
        // Together with a start, --lines keeps the oldest entries in some releases and the newest in others.
        let read = "journalctl \((options + selected).shellWords)"
        // A pipeline has only its last command's status, so journalctl's leaves through another descriptor.
        let script = """
            \(JournalScript.requirement)
            exec 3>&1
            failure=$({ { \(read) || echo $? >&4; } | tail -n \(Self.limit + 1) | cut -b 1-1500 >&3; } 4>&1)
            exit "${failure:-0}"

            """
        return HostScript(.readJournal, script)
    }

    /// Returns whether the script read the journal. With no entry to show the cursor of, journalctl exits with 1 and prints nothing.
    static func succeeded(_ result: HostResult) -> Bool {
        result.exitStatus == 0 || (result.exitStatus == 1 && result.text.isEmpty && result.errorText.isEmpty)
    }

    static func page(from output: String, of machine: String) -> Page {
        var page = Page()
        for line in output.utf8.split(separator: UInt8(ascii: "\n")).map(Substring.init) {
            let stamp = line.utf8.prefix { $0 != UInt8(ascii: " ") }
            if line.hasPrefix("-- cursor: ") {
                page.cursor = String(line.dropFirst("-- cursor: ".count))
            } else if let seconds = Double(Substring(stamp)), (0..<1e11).contains(seconds) {
                let text = TerminalText.sanitized(String(Substring(line.utf8.dropFirst(stamp.count + 1))), styles: false)
                page.entries.append(JournalEntry(time: Date(timeIntervalSince1970: seconds), machine: machine, text: text))
            } else if stamp.isEmpty, !page.entries.isEmpty {
                page.entries[page.entries.count - 1].text +=
                    "\n    " + TerminalText.sanitized(String(line.drop { $0 == " " }), styles: false)
            }
        }
        return page
    }
}
