import Bootstrap
import ClusterModel
import Operations
import Planning
import StateStore
import Synchronization

/// Stores specs, and prints their changes.
enum StoredSpec {
    /// Prints how a file differs from the stored spec, or without a file, the scripts and files whose stored changes are pending. A plan's
    /// steps show only the effects on machines and in the cluster.
    /// - Returns: whether the file differs from the stored spec.
    @discardableResult
    static func printChanges(of name: String? = nil, by file: Cluster?, context: OperationContext, console: Console) async -> Bool {
        // With --recover, there is no state to compare with yet.
        guard context.recovery == nil, let name = file?.name ?? name, let state = try? await context.store.readState(name) else {
            return false
        }
        // The command itself reports a conflict with the stored spec, or a secret file without content.
        guard
            let wanted = try? await context.versioningSecretFiles(
                in: file?.merged(with: state.desired).keepingHostKeys(of: state) ?? state.desired)
        else { return false }
        let pending = try? await Inspect(context).changes(to: wanted, of: state)
        CommandEnvironment.current.pendingChanges.all = pending
        let own = (try? SpecChange.all(from: state.desired, to: wanted)) ?? []
        let fields = Set(own.map(\.field))
        print(pending?.filter { $0.lines != nil && !fields.contains($0.field) } ?? [], under: "stored, but not applied yet:", console)
        print(own, under: "the file changes the spec:", console)
        return !own.isEmpty
    }

    /// Stores the spec, and prints its changes and the command that applies them.
    /// - Parameter basis: The stored spec that the new one was derived from.
    static func replace(
        with cluster: Cluster, basis: Cluster? = nil, opensToWorld: Bool = false, context: OperationContext, console: Console
    ) async throws {
        let name = cluster.name
        let old = if let basis { basis } else { try await Inspect(context).spec(name) }
        guard try await !ReplaceSpec(context)(cluster, basis: basis, opensToWorld: opensToWorld).isEmpty else {
            return console.say("no changes: this is the stored spec of cluster \(name)")
        }
        let state = try await Inspect(context).state(name, serial: nil)
        for change in try SpecChange.all(from: old, to: state.desired) { console.quote(change.indentedText) }
        let pending = try await Inspect(context).changes(to: state.desired, of: state)
        console.say("stored the spec of cluster \(name); next: \(command(applying: pending, to: state))")
    }

    /// Returns the mildest command that leaves nothing pending. An update never replaces or upgrades a running machine.
    private static func command(applying changes: [SpecChange], to state: ClusterState) -> Advice {
        let renewsMachines = changes.contains { change in SettingsChange.checkpointedNames.contains { change.field.contains($0) } }
        if renewsMachines { return "\(slipway: "rolling-update cluster \(state.name) --all")" }
        if state.rollReasons.isEmpty { return "\(slipway: "update cluster \(state.name)")" }
        // A rolling update includes an update, except that it never publishes or switches the issuer of tokens.
        let changesIssuer = state.nextIssuer(for: state.desired.spec) != nil || changes.contains { $0.field.contains("aws.issuer") }
        return changesIssuer ? "\(slipway: "reconcile cluster \(state.name)")" : "\(slipway: "rolling-update cluster \(state.name)")"
    }

    static func print(_ changes: [SpecChange], under heading: String, _ console: Console) {
        if !changes.isEmpty { console.quote(([heading] + changes.map(\.indentedText)).joined(separator: "\n")) }
    }
}

/// The changes to the spec that the running command plans for. They are known before planning, and shown with each plan.
final class PendingSpecChanges: Sendable {
    private let changes = Mutex<[SpecChange]?>(nil)

    var all: [SpecChange]? {
        get { changes.withLock { $0 } }
        set { changes.withLock { $0 = newValue } }
    }
}

extension SpecChange {
    fileprivate var indentedText: String { (["  \(summary)"] + (lines ?? []).map { "    \($0)" }).joined(separator: "\n") }
}
