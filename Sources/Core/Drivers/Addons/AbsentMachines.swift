package import ClusterModel
import Planning

/// Keeps a step that works on every machine from waiting for the machines that are down or have been removed.
///
/// A running machine that the plan removes is left out only once its Node is deleted. Until then it runs pods, and an upgrade even waits
/// for the new add-ons to run there before it replaces the machine.
package struct AbsentMachines: Sendable {
    /// The machines that were down when the plan was created, and that it doesn't start.
    private var down: Set<String> = []
    private var started: Set<String> = []
    /// The machines that the plan removes, and whose kubelet or container runtime is down.
    private var broken: Set<String> = []
    /// The machines whose existing hosts didn't respond when the plan was created.
    private(set) var silent: Set<String> = []
    /// A signal for each machine that the plan removes.
    private var removals: [String: Interrupt] = [:]

    init() {}

    package init(for plan: Plan, seen: Observation?) {
        let removed = plan.targets(of: .deleteMachine)
        let started = plan.targets(of: .startMachine)
        self.started = started
        removals = Dictionary(uniqueKeysWithValues: removed.map { ($0, Interrupt()) })
        guard let seen else { return }
        silent = seen.cloud.silentMachines
        let unreached = removed.subtracting(seen.machines { $0.login == .works })
        down = seen.machines { $0.power == .stopped }.union(unreached).subtracting(started)
        broken = removed.intersection(seen.machines(where: \.isKubeletKnownDown)).subtracting(started)
    }

    func isDown(_ machine: String) -> Bool { down.contains(machine) }
    /// Returns whether no pod will start on the machine during the run.
    func startsNoPods(_ machine: String) -> Bool { isDown(machine) || broken.contains(machine) }
    func planStarts(_ machine: String) -> Bool { started.contains(machine) }
    func planRemoves(_ machine: String) -> Bool { removals[machine] != nil }

    /// Cancels the work on a machine whose Node is being deleted, and skips any later work.
    func markRemoved(_ machine: String) { removals[machine]?.request() }

    /// Runs work on a machine, unless the machine is removed before the work ends.
    func unlessRemoved(_ machine: String, _ work: @Sendable () async throws -> Void) async throws {
        guard let removal = removals[machine] else { return try await work() }
        do {
            try await removal.cancelling(work)
        } catch {
            guard removal.isRequested else { throw error }
        }
    }
}
