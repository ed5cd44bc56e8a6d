import ClusterModel
import Drivers
import Foundation
import Planning
import StateStore

/// Merges the journals of a cluster's machines. It takes no lock, and needs no API.
public struct ReadLogs: Sendable {
    private static let doing = "reading the journal"
    private static let interval = Duration.seconds(2)
    /// The rounds after which the list of machines is read again, because a roll replaces them.
    private static let roundsPerList = 15

    private let context: OperationContext
    private let query: JournalQuery
    private let wanted: [String]

    /// - Parameter machines: The names of machines or pools. Empty selects all.
    public init(_ context: OperationContext, query: JournalQuery, machines: [String]) {
        self.context = context
        self.query = query
        wanted = machines
    }

    /// - Parameters:
    ///   - follows: Whether to go on until an interrupt.
    ///   - show: Receives entries in the order of their times, and returns false to stop.
    /// - Throws: `.notFound` for an unknown machine; `.unreachable` if a machine couldn't be read, after the others were shown.
    public func callAsFunction(_ name: String, follows: Bool, show: ([JournalEntry]) -> Bool) async throws {
        let stored = try await context.recoveredState(of: name)
        try checkNames(in: stored)
        let secrets = try await context.secretsIfCreated(of: stored, doing: Self.doing)
        guard secrets != nil, !stored.machines.isEmpty else {
            throw SlipwayError(
                .failed, at: Address(.cluster, name), doing: Self.doing, cause: "the cluster has no machines yet",
                hint: "create it: \(slipway: "update cluster \(name) --yes")")
        }
        let clients = ClusterClients(try context.infrastructure(stored.place), secrets: secrets, run: context.run)
        var state = await located(stored, clients) { context.say("warning: trying the machines' recorded addresses: \($0.cause)") }
        var cursors = [String: String]()
        var failures = [String: String]()
        do {
            for round in 1... {
                var entries: [JournalEntry] = []
                for (machine, result) in try await read(state, after: cursors, login: clients.login) {
                    switch result {
                    case .success(let page):
                        if page.entries.count >= JournalQuery.limit {
                            context.say("\(machine) has more entries: showing its last \(JournalQuery.limit)")
                        }
                        cursors[machine] = page.cursor ?? cursors[machine]
                        failures[machine] = nil
                        entries += page.entries
                    case .failure(let error):
                        if follows, failures[machine] == nil { context.say("can't read \(machine) for now: \(error.cause)") }
                        failures[machine] = error.cause
                    }
                }
                guard show(entries.sorted { $0.time < $1.time }), follows else { break }
                try await context.run.pause(Self.interval)
                guard round % Self.roundsPerList == 0, let current = try await context.store.readState(name) else { continue }
                state = await located(current, clients)
            }
        } catch {
            // An interrupt is the normal way to stop following.
            guard follows, context.interrupt.isRequested else { throw error }
        }
        guard !follows, let first = failures.min(by: { $0.key < $1.key }) else { return }
        throw SlipwayError(
            .unreachable, at: Address(.cluster, name), doing: Self.doing,
            cause: "the entries of \(TerminalText.listed(failures.keys.sorted(), atMost: 5)) are missing: \(first.value)",
            hint: "see what is wrong: \(slipway: "validate cluster \(name)")")
    }

    private func checkNames(in state: ClusterState) throws {
        let known = Set(state.machines.keys).union(state.machines.values.map(\.pool))
        guard let unknown = wanted.first(where: { !known.contains($0) }) else { return }
        throw SlipwayError(
            .notFound, at: Address(.cluster, state.name), doing: Self.doing,
            cause: "it has no machine or pool \(TerminalText.quoted(unknown))",
            hint: "list the machines: \(slipway: "get machines \(state.name)")")
    }

    /// A machine's external address may have changed. If the cloud doesn't answer, the recorded ones are still worth trying.
    private func located(_ state: ClusterState, _ clients: ClusterClients, onFailure: (SlipwayError) -> Void = { _ in }) async
        -> ClusterState
    {
        guard state.machines.values.contains(where: { $0.accessAddress != nil && $0.host == nil }) else { return state }
        do {
            return state.refreshed(by: try await RunContext.waiting { try await clients.infrastructure.cloud.observe(stored: state) })
        } catch {
            if let error = error as? SlipwayError { onFailure(error) }
            return state
        }
    }

    private func read(_ state: ClusterState, after cursors: [String: String], login: MachineLogin) async throws
        -> [(String, Result<JournalQuery.Page, SlipwayError>)]
    {
        let machines = state.machines.values.filter { machine in
            machine.address != nil && (wanted.isEmpty ? machine.isNode : wanted.contains(machine.name) || wanted.contains(machine.pool))
        }
        return try await RunContext.waiting {
            try await machines.map(\.name).sorted().concurrentMap(atOnce: 20) { machine in
                do {
                    let result = try await login.attempt(
                        query.script(after: cursors[machine]), on: machine, state: state, timeout: .seconds(60))
                    guard JournalQuery.succeeded(result) else {
                        throw SlipwayError(.failed, doing: Self.doing, cause: TerminalText.clean(result.errorText))
                    }
                    return (machine, .success(JournalQuery.page(from: result.text, of: machine)))
                } catch let error as SlipwayError {
                    return (machine, .failure(error))
                }
            }
        }
    }
}
