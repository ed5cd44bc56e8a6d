internal import CLibSSH2
internal import Glibc

typealias Deadline = ContinuousClock.Instant

/// A wait reached its deadline.
struct DeadlinePassed: Error {}

/// A cancellable wait in poll(2).
struct Waiter {
    let wakeUp: WakeUp
    /// Throws if the work was cancelled. Code that changes its result must signal `wakeUp`.
    let check: () throws -> Void

    /// Waits for one of `events`, or for an error that the next call on the descriptor will report. Sleeps if there is no descriptor.
    /// - Parameter others: Other descriptors, whose events end the wait too.
    /// - Throws: `DeadlinePassed` or the error from `check`.
    func wait(for descriptor: Int32?, _ events: Int16, or others: [pollfd] = [], until deadline: Deadline) throws {
        while true {
            try check()
            let left = deadline - .now
            guard left > .zero else { throw DeadlinePassed() }
            var descriptors = [pollfd(fd: wakeUp.descriptor, events: Int16(POLLIN), revents: 0)]
            if let descriptor { descriptors.append(pollfd(fd: descriptor, events: events, revents: 0)) }
            descriptors += others
            let count = poll(&descriptors, nfds_t(descriptors.count), left.pollMilliseconds)
            guard count > 0 else { continue }
            if descriptors[0].revents != 0 { wakeUp.clear() }
            if descriptors.dropFirst().contains(where: { $0.revents != 0 }) {
                try check()
                return
            }
        }
    }

    func sleep(until deadline: Deadline) throws {
        do { try wait(for: nil, 0, until: deadline) } catch is DeadlinePassed {}
    }
}

extension Duration {
    /// The duration as a poll(2) timeout, capped at a day and rounded up so that a wait doesn't end early.
    var pollMilliseconds: Int32 {
        let (seconds, attoseconds) = components
        guard seconds < 86_400 else { return 86_400_000 }
        return Int32(max(0, seconds) * 1000 + max(0, attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000)
    }
}
