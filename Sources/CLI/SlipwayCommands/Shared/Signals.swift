import ClusterModel
import Foundation

/// Ctrl-C: the first time start nothing new, finish, save; the second time leave at once. The journal makes both safe.
struct Signals: Sendable {
    private static let handled = [SIGINT, SIGTERM]

    private let cancel: [@Sendable () -> Void]

    /// - Parameter outlivesTerminal: whether the work goes on when its terminal is closed.
    init(_ interrupt: Interrupt, outlivesTerminal: Bool = false, say: @escaping @Sendable (String) -> Void) {
        if outlivesTerminal { signal(SIGHUP, SIG_IGN) }
        cancel = Self.handled.map { number in
            signal(number, SIG_IGN)
            // Safe: the source is set up before anyone else sees it, and `cancel` may be called from any thread (libdispatch).
            nonisolated(unsafe) let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler {
                if interrupt.isRequested {
                    say("leaving at once; run the same command again")
                    TerminalCursor.restore()
                    _exit(SlipwayExit.code(of: .tryAgain))
                }
                say("interrupted: finishing what runs; once more to leave at once")
                interrupt.request()
            }
            source.resume()
            return { source.cancel() }
        }
    }

    /// What comes afterwards can be ended as any program.
    func stop() {
        for cancel in cancel { cancel() }
        for number in Self.handled { signal(number, SIG_DFL) }
    }
}
