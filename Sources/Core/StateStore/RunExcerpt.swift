public import ClusterModel

/// The first and last events of a run's log, which show who started the run and how far it got.
public struct RunExcerpt: Sendable, Equatable {
    /// The run's owner; nil in logs from earlier releases.
    public var owner: RunOwner?
    /// The first event; nil if the log has no readable event.
    public var first: RunEvent?
    public var last: RunEvent?
}

extension RunExcerpt {
    /// A file or object that holds complete lines of a log.
    struct Part {
        var size: Int
        var read: (_ offset: Int, _ count: Int) async throws -> [UInt8]
    }

    /// The initial read size, enough for a dozen typical events.
    private static let window = 4096

    /// Reads only the start of `head` and the end of `tail`.
    init(head: Part, tail: Part) async throws {
        let opening = try await Self.outermostEvent(in: head, fromEnd: false)
        first = opening?.event
        owner = opening.flatMap { try? StateCoding.decode(RunOwner.self, $0.line) }
        last = try await Self.outermostEvent(in: tail, fromEnd: true)?.event ?? first
    }

    /// Skips torn lines, and reads more if a line is longer than the window.
    private static func outermostEvent(in part: Part, fromEnd: Bool) async throws -> (event: RunEvent, line: ArraySlice<UInt8>)? {
        var count = 0
        while count < part.size {
            count = min(part.size, max(window, count * 8))
            let lines = try await part.read(fromEnd ? part.size - count : 0, count).split(separator: UInt8(ascii: "\n"))
            for line in fromEnd ? Array(lines.reversed()) : lines {
                if let event = try? StateCoding.decode(RunEvent.self, line) { return (event, line) }
            }
        }
        return nil
    }
}
