import ClusterModel
import SimulatedCloud
import StateStore
import TestSupport

@testable import Operations

extension Shell {
    /// Runs rounds of `slipway serve demo --yes`. By default they take a quarter of an hour, which is enough to replace a hung worker.
    func runKeeper(rounds: Int = 15, every pause: Duration = .seconds(60)) async -> Run {
        let store = FileStateStore(root: "\(folder)/state", keyFile: KeyFile(path: "\(folder)/key"))
        let keeper = Keeper(store: store, run: clock.context, acts: true, stop: Interrupt(), emit: { _ in }) {
            [simulator, hosts, clock] interrupt in
            let infrastructure = Infrastructure(
                cloud: simulator, hosts: hosts ?? simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            var context = OperationContext(run: clock.context, store: store, infrastructure: { _ in infrastructure }, interrupt: interrupt)
            context.digests = Self.digests
            return Keeper.ConnectionScope(context) {}
        }
        let cluster = KeptCluster("demo", by: keeper)
        for _ in 0..<rounds where await cluster.round() { try? await clock.context.sleep(pause) }
        return Run(code: 0, output: "", messages: cluster.status.detail)
    }
}
