public import Foundation

/// Tracks how long one keeper has continuously seen each machine unhealthy. Not stored, because anything may have happened while no keeper
/// was watching.
///
/// The tracker adds up the time between observations instead of comparing dates. A clock that jumps or a host that was suspended therefore
/// can't cut a grace period short.
public struct FaultTracker: Sendable, Equatable {
    private struct Fault: Sendable, Equatable {
        var kind: KeeperObservation.Condition
        var age: TimeInterval = 0
        var ageAtRestart: TimeInterval?
    }

    /// The longest time between two observations that counts in full. A longer gap counts as one interval.
    static let longestGap: TimeInterval = 90

    private var faults: [String: Fault] = [:]
    private var lastObserved: Date?

    public init() {}

    public mutating func track(_ observation: KeeperObservation, at now: Date) {
        let gap: TimeInterval = max(0, now.timeIntervalSince(lastObserved ?? now))
        let elapsed: TimeInterval = gap <= Self.longestGap ? gap : KeeperRules.interval
        let before = faults
        faults = [:]
        lastObserved = now
        guard observation.observationProblem == nil else { return }
        for machine in observation.machines where machine.condition != .healthy {
            // Logins to an overloaded machine come and go, but its node is down all along.
            let kind: KeeperObservation.Condition = machine.condition == .hung ? .notReady : machine.condition
            if var fault = before[machine.name], fault.kind == kind {
                fault.age += elapsed
                faults[machine.name] = fault
            } else {
                faults[machine.name] = Fault(kind: kind)
            }
        }
    }

    /// Records that a pass has ended, whether or not it succeeded. Each fault gets one restart.
    public mutating func recordAttempt(_ repair: KeeperRepair) {
        guard repair.kind == .unready else { return }
        for name in repair.machines {
            let age = faults[name]?.age
            faults[name]?.ageAtRestart = age
        }
    }

    /// Returns how many seconds the machine's current fault has lasted.
    func age(of machine: KeeperObservation.Machine) -> TimeInterval { faults[machine.name]?.age ?? 0 }

    /// Returns the seconds since the machine's kubelet was restarted, or nil if it wasn't during this fault.
    func timeSinceRestart(of machine: KeeperObservation.Machine) -> TimeInterval? {
        faults[machine.name]?.ageAtRestart.map { age(of: machine) - $0 }
    }
}
