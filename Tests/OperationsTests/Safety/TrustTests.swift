import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// Random sequences of user actions on same-named clusters across two stores and two accounts.
@Suite(.tier(.sampled)) struct TrustTests {
    enum UserAction: CaseIterable { case create, grow, delete, move, recover, copy, restore, loseState }

    /// A snapshot of the machines in each account, as `UID/NAME`, and of the uid in each store.
    private struct AccountsSnapshot {
        var machines: [Set<String>]
        var known: [String?]

        var living: Set<String> { Set(machines.joined().compactMap { $0.split(separator: "/").first.map(String.init) }) }
    }

    private struct TwoAccountScenario {
        let harness: Harness
        let accounts = [Simulator(isIsolated: true, account: "account one"), Simulator(isIsolated: true, account: "account two")]
        let stores: [FileStateStore]
        var copies: [FolderCopy?] = [nil, nil]

        init(_ harness: Harness) {
            self.harness = harness
            stores = ["ann", "bob"].map { FileStateStore(root: "\(harness.folder)/\($0)", keyFile: harness.store.key.keyFile) }
        }

        func context(_ store: Int, _ account: Int) -> OperationContext {
            var context = harness.context
            context.store = stores[store]
            context.infrastructure = { [simulator = accounts[account]] _ in
                Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            }
            return context
        }

        var snapshot: AccountsSnapshot {
            get async {
                var known: [String?] = []
                for store in stores { known.append(try? await store.readState("demo")?.uid) }
                return AccountsSnapshot(
                    machines: accounts.map { $0.with { Set($0.machines.map { "\($0.value.cluster.uid)/\($0.key)" }) } }, known: known)
            }
        }

        mutating func perform(_ act: UserAction, _ store: Int, _ account: Int) async throws {
            let context = context(store, account)
            let folder = "\(stores[store].root)/demo"
            switch act {
            case .create: _ = try await CreateCluster(context)(Fixtures.cluster(), yes: true) { _ in }
            case .grow:
                var spec = try await Inspect(context).spec("demo")
                spec.spec.pools[0].count = min(3, spec.spec.pools[0].count + 1)
                _ = try await UpdateCluster(context)("demo", spec: spec, yes: true) { _ in }
            case .delete: _ = try await DeleteCluster(context)("demo", lostAt: CloudLocation(.local), yes: true) { _ in }
            case .move: _ = try await MoveState(context, to: stores[1 - store])("demo")
            case .recover:
                var context = context
                context.recovery = RecoveryRequest(mayStart: true)
                _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            case .copy: if FileManager.default.fileExists(atPath: folder) { copies[store] = try FolderCopy(of: folder) }
            case .restore:
                guard let copy = copies[store] else { return }
                try? FileManager.default.removeItem(atPath: folder)
                try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
                try copy.write(to: folder)
            case .loseState: try? FileManager.default.removeItem(atPath: "\(folder)/state.json")
            }
        }
    }

    @Test(arguments: TestDepth.sample(Array(UInt64(1)...16), oneIn: 2)) func nothingIsDeletedOrForgottenUnlessRequested(_ seed: UInt64)
        async throws
    {
        var generator = SeededGenerator(seed: seed)
        try await Harness.with { harness in
            var scenario = TwoAccountScenario(harness)
            var history: [String] = []
            for _ in 0..<14 {
                let (act, store, account) = (generator.pick(UserAction.allCases), generator.pick([0, 1]), generator.pick([0, 1]))
                let before = await scenario.snapshot
                // The simulator identifies machines by name alone.
                if act == .create, !before.machines[account].isEmpty, before.known[store] == nil { continue }
                var outcome = "done"
                do {
                    try await scenario.perform(act, store, account)
                } catch let error as SlipwayError {
                    outcome = "\(error.code)"
                    #expect(error.code != .bug, "\(error)")
                } catch is RunFailure {
                    outcome = "failed"
                }
                history.append("\(act) from store \(store) in account \(account): \(outcome)")
                let after = await scenario.snapshot
                for place in [0, 1] {
                    let gone = before.machines[place].subtracting(after.machines[place])
                    let wasAsked = act == .delete && place == account && gone.allSatisfy { $0.hasPrefix("\(before.known[store] ?? "-")/") }
                    #expect(gone.isEmpty || wasAsked, "seed \(seed): \(gone.sorted()) destroyed\n\(history.joined(separator: "\n"))")
                }
                // Slipway isn't responsible for what users do to the store's files.
                guard ![.restore, .loseState].contains(act) else { continue }
                let forgotten = Set(before.known.compactMap { $0 }).subtracting(after.known.compactMap { $0 }).intersection(after.living)
                #expect(forgotten.isEmpty, "seed \(seed): \(forgotten) forgotten\n\(history.joined(separator: "\n"))")
            }
        }
    }
}
