import ClusterModel
import Foundation
import Synchronization

/// Draws a run's progress tree at the bottom of a terminal and keeps it up to date. Messages are printed above it and stay.
final class LiveDisplay: Sendable {
    private struct State {
        var view: LiveView?
        var began = Date()
        /// How many lines of the last frame are on the screen.
        var drawn = 0
        var ticker: Task<Void, Never>?
    }

    private let console: Console
    private let page: @Sendable () -> Page
    private let clock: ProgressClock
    private let state = Mutex(State())

    /// Returns nil if standard error isn't a terminal that supports redrawing.
    init?(_ console: Console, clock: ProgressClock, page: @escaping @Sendable () -> Page) {
        guard page().height != nil else { return nil }
        self.console = console
        self.page = page
        self.clock = clock
    }

    /// Starts drawing the run of this plan.
    func begin(_ plan: Plan) {
        state.withLock { state in
            state.view = LiveView(plan: plan)
            state.began = Date()
            state.drawn = 0
            state.ticker?.cancel()
            state.ticker = Task { [weak self] in
                while !Task.isCancelled {
                    try? await Task.sleep(for: .milliseconds(200))
                    self?.tick()
                }
            }
            TerminalCursor.hide(console)
            draw(&state, above: "")
        }
    }

    /// Applies an event to the display. Returns false if no run is being drawn, in which case the caller must show the event.
    func show(_ event: RunEvent) -> Bool {
        state.withLock { state in
            guard state.view != nil else { return false }
            state.view?.apply(event)
            switch event.kind {
            case .runFinished: end(&state)
            case .message, .interrupted, .stepFailed:
                let line = clock.stamp { EventLines.text(event.completed(by: console.invocation), at: $0, page: page()) }
                draw(&state, above: line ?? "")
            default: draw(&state, above: "")
            }
            return true
        }
    }

    /// Prints a message above the tree.
    func say(_ text: String) {
        state.withLock { state in
            guard state.view != nil else { return console.quote(text) }
            draw(&state, above: text)
        }
    }

    /// Leaves the last frame on screen and restores the cursor. Safe to call after an error or without a run.
    func stop() { state.withLock { end(&$0) } }

    private func tick() {
        state.withLock { state in
            guard state.view != nil else { return }
            draw(&state, above: "")
        }
    }

    private func end(_ state: inout State) {
        guard state.view != nil else { return }
        draw(&state, above: "")
        state.ticker?.cancel()
        state.ticker = nil
        state.view = nil
        TerminalCursor.show(console)
    }

    /// Draws over the previous frame.
    private func draw(_ state: inout State, above: String) {
        guard let view = state.view else { return }
        let page = page()
        let frame = view.frame(page, height: max(3, (page.height ?? 24) - 1), elapsed: Date().timeIntervalSince(state.began))
        console.draw(frame, over: state.drawn, above: above)
        state.drawn = frame.count
    }
}

/// Tracks whether the terminal's cursor is hidden, so that code that exits the process can restore it.
enum TerminalCursor {
    private static let hidden = Mutex<Console?>(nil)

    static func hide(_ console: Console) {
        hidden.withLock { $0 = console }
        console.showCursor(false)
    }

    static func show(_ console: Console) {
        hidden.withLock { $0 = nil }
        console.showCursor(true)
    }

    /// Shows the cursor if it is hidden. Call this before exiting in the middle of a run.
    static func restore() { hidden.withLock { $0?.showCursor(true) } }
}
