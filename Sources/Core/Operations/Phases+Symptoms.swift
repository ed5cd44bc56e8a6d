import ClusterModel
import Drivers
import Planning
import StateStore

/// The checks that what a command has set up also works.
extension Phases {
    private var prober: Prober { Prober(clients: open.clients, run: open.context.run) }

    /// Warns if several hosts hold the floating address, which shows only once they all run. The cluster works, so the command succeeds.
    func warnOfAddressConflict(after plans: [Plan]) async throws {
        guard desired.spec.cloud.hosts?.floatingAddress != nil, run.command.appliesSpec, !plans.allSatisfy(\.isEmpty) else { return }
        let state = try await open.session.known()
        guard state.machines.controlPlane.count > 1, let problem = await prober.lastingAddressConflict(in: state) else { return }
        open.context.say("warning: \(problem.cause); \(problem.remedy)")
    }
}
