import ClusterModel

/// The machines that a rolling update was asked to roll. The notes keep them, so that `validate` can name the command again.
public struct RollRequest: Codable, Equatable, Sendable {
    var pool: String?
    var role: MachineRole?
    var machine: String?
    var isForced: Bool

    public init(_ selection: RollSelection) {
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
        if let pool {
            return ["--pool", pool] + force
        }
        if let role {
            return ["--role", role.rawValue] + force
        }
        if let machine {
            return ["--machine", machine]
        }
        return isForced ? ["--all"] : []
    }
}
