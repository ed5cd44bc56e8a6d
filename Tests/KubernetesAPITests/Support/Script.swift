import Synchronization

/// A request that the mock server received.
struct ReceivedRequest: Sendable, Equatable {
    var method: String
    var target: String
    var contentType: String?
    var body: String
}

/// The requests that a test expects, each with its responses in order, and a log of the requests received.
final class Script: Sendable {
    private struct State {
        var planned: [String: [MockResponse]] = [:]
        var received: [ReceivedRequest] = []
        var unexpected: [String] = []
    }

    private let state = Mutex(State())

    /// Queues responses for `request`, which has the form `GET /version`.
    func plan(_ request: String, _ answers: [MockResponse]) {
        state.withLock { $0.planned[request, default: []] += answers }
    }

    func answer(to request: ReceivedRequest) -> MockResponse {
        state.withLock { state in
            state.received.append(request)
            let line = "\(request.method) \(request.target)"
            guard var answers = state.planned[line], !answers.isEmpty else {
                state.unexpected.append(line)
                return .text("the test did not plan for this request", status: 501)
            }
            let answer = answers.removeFirst()
            state.planned[line] = answers
            return answer
        }
    }

    var received: [ReceivedRequest] { state.withLock { $0.received } }
    var unexpected: [String] { state.withLock { $0.unexpected } }
    /// The requests that still have unused responses.
    var unused: [String] { state.withLock { state in state.planned.filter { !$0.value.isEmpty }.keys.sorted() } }
}
