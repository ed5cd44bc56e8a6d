import ClusterModel
import Operations

/// The last words of a successful run: its result, and the next command.
struct RunEnding {
    private let cluster: String
    private let intent: Plan.Intent
    private let needsRoll: Bool
    private var machines = MachineTotals()

    /// - Parameter results: the stages of the command. The last one that ran says what the command was for.
    init(of results: [OperationResult]) {
        let last = results.last { $0.report != nil }?.plan
        cluster = last?.cluster.name ?? ""
        intent = results.first?.plan.intent == .create ? .create : last?.intent ?? .update
        needsRoll = last?.needsRoll == true
        for result in results { machines.add(result.machines) }
    }

    var text: Advice {
        let changes = machines.changes.enumerated().map { index, change in
            let count = change.machines.count
            return "\(index == 0 ? counted(count, "machine") : "\(count)") \(change.verb)"
        }
        let result = "finished: cluster \(cluster) \(condition)" + (changes.isEmpty ? "" : " (\(changes.joined(separator: ", ")))")
        switch intent {
        case .delete: return "\(result)"
        case .stop: return "\(result); start it with: \(slipway: "start cluster \(cluster) --yes")"
        case .create, .update, .roll, .repair, .restore, .start, .patch:
            // `Preview` names the rolling update as the next command.
            return needsRoll ? "\(result)" : "\(result); next: \(slipway: "validate cluster \(cluster)")"
        }
    }

    private var condition: String {
        switch intent {
        case .create: "is ready"
        case .update, .roll: "is updated"
        case .repair: "is repaired"
        case .restore: "is restored"
        case .delete: "is deleted"
        case .stop: "is stopped"
        case .start: "is running"
        case .patch: "is patched"
        }
    }
}
