import Foundation

/// The size and color support of an output stream.
struct Page: Sendable, Equatable {
    /// The width in columns.
    var width: Int
    var color: Bool
    /// The height in lines; nil if the stream can't be redrawn, such as a file or a pipe.
    var height: Int?

    /// The width for prose and lists. It is capped even on wide terminals, because long lines are hard to read.
    var textWidth: Int { min(max(width, 40), 120) }

    enum Style: String {
        case bold = "1"
        case dim = "2"
        case red = "31"
        case green = "32"
        case yellow = "33"
    }

    func styled(_ text: String, _ style: Style) -> String { color ? "\u{1B}[\(style.rawValue)m\(text)\u{1B}[0m" : text }
}

extension Page {
    /// Detects the layout of a descriptor. The width is `$COLUMNS`, the terminal's width, or 80. Color is used only on terminals, unless
    /// `$NO_COLOR` is set (https://no-color.org) or the terminal is dumb.
    init(of descriptor: Int32, environment: [String: String]) {
        let isTerminal = isatty(descriptor) == 1
        let requested = environment["COLUMNS"].flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
        let size = Page.terminalSize(descriptor)
        width = requested ?? size?.width ?? 80
        height = isTerminal && environment["TERM"] != "dumb" ? size?.height : nil
        color = Page.supportsColor(isTerminal: isTerminal, environment: environment)
    }

    static func supportsColor(isTerminal: Bool, environment: [String: String]) -> Bool {
        isTerminal && (environment["NO_COLOR"] ?? "").isEmpty && environment["TERM"] != "dumb"
    }

    private static func terminalSize(_ descriptor: Int32) -> (width: Int, height: Int)? {
        var size = winsize()
        guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
        return (Int(size.ws_col), max(3, Int(size.ws_row)))
    }
}
