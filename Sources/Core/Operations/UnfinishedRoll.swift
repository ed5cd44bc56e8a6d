import ClusterModel
import Planning

/// The machines that a rolling update was asked to roll. `ClusterNotes` keeps them, so that `validate` can name the command again.
struct RollRequest: Codable, Equatable, Sendable {
    var pool: String?
    var role: MachineRole?
    var machine: String?
    var isForced: Bool

    init(_ selection: RollSelection) {
        switch selection {
        case .pool(let name), .every(.pool(let name)): pool = name
        case .role(let selected), .every(.role(let selected)): role = selected
        case .machine(let name): machine = name
        case .differing, .all, .every, .upTo: break
        }
        isForced = selection.isForced
    }

    /// The options of `rolling-update` that select these machines.
    var options: [String] {
        let force = isForced ? ["--force"] : []
        if let pool { return ["--pool", pool] + force }
        if let role { return ["--role", role.rawValue] + force }
        if let machine { return ["--machine", machine] }
        return isForced ? ["--all"] : []
    }
}

extension Phases {
    /// Records the request of a command that is logged as a rolling update.
    func recordRollRequest() async throws {
        let request: RollRequest?
        switch run.command {
        case .roll(let selection): request = RollRequest(selection)
        case .deleteMachine: request = nil
        default: return
        }
        try await open.note(.rollRequested(request))
    }
}

extension ClusterNotes {
    /// Returns the command that finishes an interrupted replacement of machines, or nil if there is none or its options are unknown.
    /// - Parameter unfinished: The verb of the last run, if it was killed or interrupted.
    func commandFinishingRoll(of state: ClusterState, isRotating: Bool, after unfinished: String?) -> String? {
        func command(_ verb: String, _ options: [String] = []) -> String {
            (["slipway", verb, "cluster", state.name] + options + ["--yes"]).shellWords
        }
        if isRotating, state.rolling != nil { return command("rotate") }
        switch unfinished {
        case "reconcile": return command("reconcile")
        // Without a target, the same command would go on to the next release.
        case "upgrade": return upgradeTarget == nil ? nil : command("upgrade")
        default: break
        }
        // The state marks a forced update until it is finished or abandoned.
        guard let lastRoll, lastRoll.isForced == (state.rolling != nil) else { return nil }
        guard lastRoll.isForced || unfinished == CommandKind.roll(.all).name else { return nil }
        if let machine = lastRoll.machine, state.machines[machine] == nil { return nil }
        return command("rolling-update", lastRoll.options)
    }
}
