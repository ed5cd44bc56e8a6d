public import ClusterModel

/// The changes that a plan may make to the set of machines.
public enum ChangeScope: Sendable, Equatable {
    /// Machines are started, but none is created or deleted.
    case start
    /// Lost machines are replaced, with no other change in number.
    case repair
    /// Missing machines are created, and none is deleted.
    case grow
    /// Missing machines are created and surplus ones are deleted. Running machines aren't replaced.
    case update
    /// Like `update`, but the selected machines are also replaced or changed in place.
    case roll(RollSelection)

    /// Whether existing machines may be deleted.
    var removes: Bool {
        switch self {
        case .start, .repair, .grow: false
        case .update, .roll: true
        }
    }

    var isRoll: Bool {
        switch self {
        case .start, .repair, .grow, .update: false
        case .roll: true
        }
    }
}

/// The machines that a rolling update applies to.
public enum RollSelection: Sendable, Equatable {
    /// Every machine that differs from the spec.
    case differing
    /// The machines of this pool that differ from the spec.
    case pool(String)
    /// The machines with this role that differ from the spec.
    case role(MachineRole)
    /// This machine, whether or not it differs.
    case machine(String)
    /// Every machine of every pool, whether it differs or not.
    case all
    /// Every machine of a pool or a role, whether it differs or not.
    indirect case every(of: RollSelection)
    /// Every machine of a group up to its pool's given ordinal, which are the machines that a forced update started with.
    indirect case upTo([String: Int], of: RollSelection = .all)

    /// Whether machines that are up to date are rolled too, so that a rerun needs to know which ones the update started with.
    public var isForced: Bool {
        switch self {
        case .all, .every: true
        case .differing, .pool, .role, .machine, .upTo: false
        }
    }

    /// The selection that names the pool or role of a forced update. Any other selection is its own group.
    var group: RollSelection {
        switch self {
        case .every(let group), .upTo(_, let group): group
        case .differing, .pool, .role, .machine, .all: self
        }
    }

    /// Returns whether the machine is rolled if it differs from the spec.
    public func includes(_ entry: MachineEntry) -> Bool {
        switch self {
        case .differing, .all: true
        case .pool(let pool): pool == entry.pool
        case .role(let role): role == entry.role
        case .machine(let name): name == entry.name
        case .every(let group), .upTo(_, let group): group.includes(entry)
        }
    }
}
