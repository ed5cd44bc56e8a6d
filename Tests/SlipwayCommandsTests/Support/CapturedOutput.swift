import Synchronization

@testable import SlipwayCommands

/// Returns everything that `body` prints to a console, on both streams.
func printed(width: Int = 80, color: Bool = false, _ body: (Console) throws -> Void) rethrows -> String {
    let (console, text) = Console.capturing(width: width, color: color)
    try body(console)
    return text.all
}

extension Console {
    /// Returns a console, and a buffer that captures both of its streams.
    static func capturing(width: Int = 80, color: Bool = false) -> (Console, Text) {
        let text = Text()
        let page = Page(width: width, color: color)
        return (Console(write: { text.add($0) }, writeError: { text.add($0) }, output: page, messages: page), text)
    }
}

/// A thread-safe text buffer.
final class Text: Sendable {
    private let parts = Mutex("")
    func add(_ text: String) { parts.withLock { $0 += text } }
    var all: String { parts.withLock { $0 } }
}
