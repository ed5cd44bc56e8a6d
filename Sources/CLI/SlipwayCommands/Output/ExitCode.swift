import ClusterModel
import Engine

/// Maps error codes to exit codes. Every row is documented in docs/reference/environment.md and covered by tests.
enum SlipwayExit {
    static let done: Int32 = 0

    static func code(of error: SlipwayError.Code) -> Int32 {
        switch error {
        case .failed: 1
        case .no: 2
        case .usage: 64
        case .invalidSpec: 65
        case .notFound: 66
        case .unreachable: 69
        case .bug: 70
        case .exists: 73
        case .tryAgain: 75
        case .refused: 77
        }
    }

    /// Returns the exit code of the most severe error: bugs first, then refusals, then plain failures, and retryable errors last.
    static func code(of failure: RunFailure) -> Int32 {
        let severityOrder: [SlipwayError.Code] = [
            .bug, .refused, .failed, .invalidSpec, .notFound, .exists, .unreachable, .no, .usage, .tryAgain,
        ]
        let codes = Set(failure.report.errors.map(\.code))
        return code(of: severityOrder.first { codes.contains($0) } ?? .failed)
    }
}
