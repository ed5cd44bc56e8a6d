import ClusterModel
import PlanAudit
import Planning

/// The commands that apply plans, and what each of them may do. A new command is narrow, and has to decide everything else.
enum CommandKind: Equatable {
    /// `isNew` is true if this run has just stored the cluster, and has already checked the cloud for it.
    case create(isNew: Bool)
    case update
    /// Stores and delivers one `Amendment`.
    case amend
    /// A saved plan of an update. The digest is nil while the plan is being created.
    case apply(planDigest: String?)
    /// A saved plan with limits.
    case applyWithinLimits(planDigest: String?)
    case roll(RollSelection)
    case upgrade
    case reconcile
    /// The stages of a rotation that deliver keys.
    case rotateKeys
    /// The stage of a rotation that replaces every machine.
    case rotateMachines
    case restore
    case patch
    case stop
    case start
    case delete
    case deleteMachine(String)
    case deletePool(String)
    case cleanHost
    case keeper(KeeperRepair.Kind)

    /// The name of the kind in a run's log, and of the run itself unless the user typed another verb.
    var name: String {
        switch self {
        case .create: "create"
        case .update, .amend, .deletePool: "update"
        case .apply, .applyWithinLimits: "apply"
        case .roll, .deleteMachine: "rolling-update"
        case .upgrade: "upgrade"
        case .reconcile: "reconcile"
        case .rotateKeys: "rotate"
        case .rotateMachines: "rotate-roll"
        case .restore: "restore"
        case .patch: "patch"
        case .stop: "stop"
        case .start: "start"
        case .delete: "delete"
        case .cleanHost: "clean"
        case .keeper: "serve"
        }
    }

    var permissions: Permissions {
        switch self {
        case .stop, .start: []
        case .patch: [.rollMachines]
        case .create, .update, .amend, .apply, .rotateKeys, .restore, .delete, .deletePool, .cleanHost: [.removeMachines]
        case .applyWithinLimits, .roll, .upgrade, .reconcile: [.removeMachines, .rollMachines, .introduceRelease]
        case .rotateMachines, .deleteMachine, .keeper(.hung): [.removeMachines, .rollMachines]
        case .keeper(let repair): repair.scales ? [.removeMachines, .scaleDown] : [.removeMachines]
        }
    }

    /// Whether the command is meant to apply the whole spec, and makes its spec the stored one. A command has to opt in.
    var appliesSpec: Bool {
        switch self {
        case .create, .update, .apply, .applyWithinLimits, .roll, .upgrade, .reconcile, .restore: true
        default: false
        }
    }

    /// Whether the command repairs, updates and rolls, until nothing differs from the spec.
    var reconciles: Bool {
        switch self {
        case .applyWithinLimits, .upgrade, .reconcile: true
        default: false
        }
    }

    /// Whether the command may start a stopped cluster before it stores its spec. A saved plan can only be resumed once it has.
    var mayStartWithStoredSpec: Bool {
        switch self {
        case .update, .roll, .upgrade, .reconcile: true
        default: false
        }
    }

    /// The record of the request, for a command that is logged as a rolling update.
    var rollRequest: NoteChange? {
        switch self {
        case .roll(let selection): .rollRequested(RollRequest(selection))
        case .deleteMachine: .rollRequested(nil)
        default: nil
        }
    }

    var helmTurn: HelmTurn {
        switch self {
        case .create, .update, .apply: .withUpdate
        case .applyWithinLimits, .reconcile: .afterRoll
        default: .never
        }
    }

    /// Whether the command works with the spec that was applied last, so that changes in the stored one stay pending.
    var isNarrow: Bool {
        switch self {
        // These install nothing, and the keeper repairs nothing while changes are pending.
        case .stop, .delete, .keeper: false
        default: !appliesSpec
        }
    }

    /// Whether the command brings every machine to its spec, be that the stored or the applied one.
    var updatesAllMachines: Bool { appliesSpec || self == .rotateKeys || self == .rotateMachines }

    /// Whether a successful run also completes a restore that was interrupted.
    var finishesRestore: Bool {
        switch self {
        case .update, .applyWithinLimits, .restore, .roll, .upgrade, .reconcile: true
        case .create, .amend, .apply, .rotateKeys, .rotateMachines, .patch, .stop, .start, .keeper: false
        case .delete, .deleteMachine, .deletePool, .cleanHost: false
        }
    }

    /// Whether the command waits for applications after its last step, and fails if one stays down.
    var awaitsApplications: Bool {
        switch self {
        case .create, .update, .apply, .applyWithinLimits, .roll, .upgrade, .reconcile, .rotateKeys, .rotateMachines, .restore: true
        case .amend, .patch, .start, .deleteMachine, .deletePool: true
        case .stop, .delete, .cleanHost: false
        // Waiting would hold the lock and delay other repairs, and a failure would count against a repair that has worked.
        case .keeper: false
        }
    }

    /// Whether the cloud's preflight checks run first. They don't matter to commands that create nothing.
    var checksCloud: Bool {
        switch self {
        case .create(isNew: true), .patch, .stop, .delete, .cleanHost, .keeper(.shrink): false
        default: true
        }
    }

    /// The digest of the saved plan that the command applies.
    var planDigest: String? {
        switch self {
        case .apply(let digest), .applyWithinLimits(let digest): digest
        default: nil
        }
    }

    /// Whether the steps themselves were reviewed, so that they are never planned again.
    var hasFixedSteps: Bool {
        switch self {
        case .apply: true
        default: false
        }
    }

    /// Whether every machine of the cluster, a pool or a role is replaced, whether or not it differs from the spec.
    var rollsAll: Bool {
        switch self {
        case .roll(let selection): selection.isForced
        case .rotateMachines: true
        default: false
        }
    }

    /// The command that accepts the flags which allow the loss of pods, or nil if this one accepts them itself.
    func commandAcceptingLosses(on cluster: String) -> ShellCommand? {
        switch self {
        case .create, .amend, .restore, .start: "update cluster \(cluster) --yes"
        // A saved plan knows the command that created it.
        case .apply, .applyWithinLimits: nil
        case .cleanHost: nil
        case .keeper: "reconcile cluster \(cluster) --yes"
        case .update, .roll, .upgrade, .reconcile, .rotateKeys, .rotateMachines, .patch, .stop, .delete, .deleteMachine, .deletePool: nil
        }
    }
}
