import Synchronization

/// Reports a progress line only if it differs from the previous one, so that polling doesn't repeat it.
final class ProgressOnChange: Sendable {
    private let line = Mutex<String?>(nil)
    private let sink: @Sendable (String) -> Void

    /// The most recent line, if any.
    var last: String? { line.withLock { $0 } }

    init(_ sink: @escaping @Sendable (String) -> Void) { self.sink = sink }

    func report(_ line: String) {
        let isNew = self.line.withLock { last in
            defer { last = line }
            return last != line
        }
        if isNew { sink(line) }
    }
}
