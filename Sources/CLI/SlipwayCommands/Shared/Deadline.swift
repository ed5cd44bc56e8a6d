import ClusterModel
import Foundation

/// Enforces `--timeout`. Like Ctrl-C, it first requests an orderly stop, and later exits immediately. The journal makes both safe.
struct Deadline: Sendable {
    /// How long running steps get to finish before the process exits.
    static let gracePeriod = Duration.seconds(30)

    private let task: Task<Void, Never>

    init(_ timeout: Seconds, _ interrupt: Interrupt, say: @escaping @Sendable (String) -> Void) {
        task = Task {
            do {
                try await Task.sleep(for: timeout.duration)
                say("--timeout \(timeout) expired: waiting for running steps to finish")
                interrupt.request()
                try await Task.sleep(for: Deadline.gracePeriod)
            } catch {
                return
            }
            say("exiting immediately; run the same command again")
            TerminalCursor.restore()
            _exit(SlipwayExit.code(of: .tryAgain))
        }
    }

    func stop() { task.cancel() }
}
