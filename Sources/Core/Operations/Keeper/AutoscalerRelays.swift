import Addons
import Bootstrap
import ClusterModel
import Drivers
import Glibc
import StateStore

/// Connects the autoscaler add-on to the active keeper, with one SSH session to each control plane machine.
///
/// The keeper dials, so it can run anywhere that it can log in from, and the cluster needs no open port and no certificate for it.
struct AutoscalerRelays {
    /// A session ends after this time at the latest. The autoscaler then connects to the next one.
    private static let lifetime = Duration.seconds(24 * 3600)
    private static let retryDelay = Duration.seconds(10)
    private static let reportInterval = Duration.seconds(600)

    let cluster: String
    let scaler: PoolScaler
    let keeper: Keeper
    let recent: RecentObservation
    private(set) var tasks: [String: Task<Void, Never>] = [:]

    /// Keeps relays open to exactly these machines.
    mutating func update(to machines: Set<String>) async {
        let ended = tasks.filter { !machines.contains($0.key) }
        for (machine, task) in ended {
            task.cancel()
            tasks[machine] = nil
        }
        for task in ended.values { await task.value }
        for machine in machines where tasks[machine] == nil {
            tasks[machine] = Task { [relays = AutoscalerRelays(cluster: cluster, scaler: scaler, keeper: keeper, recent: recent)] in
                await relays.keepOpen(to: machine)
            }
        }
    }

    private func keepOpen(to machine: String) async {
        var problem: String?
        var lastReport: ContinuousClock.Instant?
        repeat {
            // Each relay has its own connections, because it occupies the one to its machine.
            let scope = keeper.open(Interrupt())
            do {
                try await relay(to: machine, scope.context.reusing(recent))
                problem = nil
            } catch {
                problem = SlipwayError(wrapping: error, doing: "relaying").cause
            }
            await scope.close()
            // A machine that is down fails in a different way each time.
            if let problem, lastReport.map({ $0.duration(to: .now) > Self.reportInterval }) != false, !Task.isCancelled {
                lastReport = .now
                keeper.say("cannot serve the autoscaler on \(machine): \(problem)", of: cluster)
            }
        } while (try? await Task.sleep(for: problem == nil ? .milliseconds(200) : Self.retryDelay)) != nil
    }

    private func relay(to machine: String, _ context: OperationContext) async throws {
        guard let connect = keeper.connect, let stored = try await context.store.readState(cluster) else { return }
        let clients = try await context.keeperClients(stored)
        let state = stored.refreshed(by: try await clients.infrastructure.cloud.observe(stored: stored))
        let endpoint = try await clients.login.endpoint(machine, state: state)
        let socket = try await connect(scaler)
        defer { close(socket) }
        let script = SocketRelay.script(at: Addon.autoscalerSocket)
        let result = try await clients.infrastructure.hosts.relay(RelayedSocket(socket), to: script, on: endpoint, timeout: Self.lifetime)
        guard result.exitStatus != 0 else { return }
        throw SlipwayError(.failed, doing: "relaying", cause: "status \(result.exitStatus): \(TerminalText.clean(result.errorText))")
    }
}
