import ClusterModel
import Foundation

/// Handles SIGINT and SIGTERM. The first lets running steps finish and saves the state; the second exits immediately. The journal makes
/// both safe.
struct Signals: Sendable {
    private static let handled = [SIGINT, SIGTERM]

    private let cancel: [@Sendable () -> Void]

    /// - Parameter outlivesTerminal: Whether the work continues after the terminal is closed.
    init(_ interrupt: Interrupt, outlivesTerminal: Bool = false, say: @escaping @Sendable (String) -> Void) {
        if outlivesTerminal { signal(SIGHUP, SIG_IGN) }
        cancel = Self.handled.map { number in
            signal(number, SIG_IGN)
            // Safe: the source is configured before it is shared, and libdispatch allows `cancel` from any thread.
            nonisolated(unsafe) let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler {
                if interrupt.isRequested {
                    say("exiting immediately; run the same command again")
                    TerminalCursor.restore()
                    _exit(SlipwayExit.code(of: .tryAgain))
                }
                say("interrupted: waiting for running steps; interrupt again to exit immediately")
                interrupt.request()
            }
            source.resume()
            return { source.cancel() }
        }
    }

    /// Restores the default signal handling.
    func stop() {
        for cancel in cancel { cancel() }
        for number in Self.handled { signal(number, SIG_DFL) }
    }
}
