import ClusterModel
import Foundation

/// A point in a run, identified by an event on its standard error.
struct Moment: Sendable {
    var title: String
    var matches: @Sendable (RunEvent) -> Bool

    init(_ title: String, _ matches: @escaping @Sendable (RunEvent) -> Bool) {
        self.title = title
        self.matches = matches
    }

    init(_ title: String, _ kind: RunEvent.Kind, _ address: String, _ action: String, message: String = "") {
        self.init(title) { event in
            event.kind == kind && event.address?.description == address && event.action.map { "\($0.rawValue)" } == action
                && (message.isEmpty || event.message.contains(message))
        }
    }
}

extension RunningProgram {
    func reach(_ moment: Moment) async throws { _ = try await reach([moment]) }

    /// Waits for one of these points, and returns it. Ignores lines that aren't events, such as warnings and the summary.
    /// - Throws: If the program exits first.
    func reach(_ moments: [Moment]) async throws -> Moment {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        let file = try FileHandle(forReadingFrom: URL(filePath: errorPath))
        defer { try? file.close() }
        // Read only new output, to leave the CPU to the run.
        var unread = Data()
        let title = moments.first?.title ?? ""
        return try await until(every: .milliseconds(5), title) { () -> Moment? in
            let isOver = !isRunning
            unread += try file.readToEnd() ?? Data()
            while let end = unread.firstIndex(of: UInt8(ascii: "\n")) {
                let line = Data(unread[..<end])
                unread = unread[(end + 1)...]
                guard let event = try? decoder.decode(RunEvent.self, from: line) else { continue }
                if let moment = moments.first(where: { $0.matches(event) }) { return moment }
            }
            try check(!isOver, "the run ended before this point: \(title)\n\(errors.suffix(2000))")
            return nil
        }
    }
}
