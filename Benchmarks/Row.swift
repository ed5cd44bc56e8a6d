import Foundation

/// One row of the results. It is printed as tab-separated fields, which `Benchmarks/scripts/bench` formats as a table.
struct Row {
    var what: String
    var value: String
    /// The baseline's name and value, or empty for an absolute goal.
    var peer = ""
    /// The value divided by the baseline, or nil without a baseline.
    var ratio: Double?
    /// The goal as text, such as `at most 1.1`.
    var goal = ""
    var isMet: Bool?

    /// Creates a row that compares a measured value with a baseline.
    static func ratio(_ what: String, _ value: String, to peer: String, _ ratio: Double, atMost goal: Double? = nil) -> Row {
        Row(
            what: what, value: value, peer: peer, ratio: ratio, goal: goal.map { "at most \($0)" } ?? "",
            isMet: goal.map { ratio <= $0 })
    }

    func show() {
        let cells = [
            "row", what, value, peer, ratio.map { String(format: "%.2f", $0) } ?? "", goal,
            isMet.map { $0 ? "met" : "MISSED" } ?? "",
        ]
        print(cells.joined(separator: "\t"))
        fflush(nil)
    }
}

/// Prints a free-form line between the rows.
func track(_ text: String) {
    print("note\t\(text)")
    fflush(nil)
}

func seconds(_ value: Double) -> String { String(format: value < 10 ? "%.3f s" : "%.1f s", value) }

/// Returns the shortest of several runs in seconds, because that run has the least noise.
func shortest(of runs: Int, _ work: () throws -> Void) rethrows -> Double {
    var best = Double.infinity
    for _ in 0..<runs {
        let start = ContinuousClock.now
        try work()
        best = min(best, (ContinuousClock.now - start) / .seconds(1))
    }
    return best
}

/// Returns the shortest of several asynchronous runs in seconds.
func shortest(of runs: Int, _ work: () async throws -> Void) async rethrows -> Double {
    var best = Double.infinity
    for _ in 0..<runs {
        let start = ContinuousClock.now
        try await work()
        best = min(best, (ContinuousClock.now - start) / .seconds(1))
    }
    return best
}
