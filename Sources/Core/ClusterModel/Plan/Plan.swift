/// The changes to make, as data that can be printed, saved and compared. Only the engine applies it.
public struct Plan: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1

    public enum Intent: String, Codable, Sendable {
        case create, update, delete, repair, restore, stop, start, patch
        case roll = "rolling-update"
    }

    public var formatVersion = Plan.currentFormatVersion
    public var intent: Intent
    public var cluster: ClusterIdentity
    /// The steps, in an order that respects `after`. Their ids are unique.
    public var steps: [Step]
    /// The available number of each token.
    public var tokens: [TokenGrant]
    /// Warnings that the user should read before confirming.
    public var warnings: [Advice]
    /// The texts of the warnings that announce downtime or a loss of data.
    @Transient public var lossWarnings: Set<String>? = nil
    /// Additional information about how the plan will run.
    public var notes: [Advice]?
    /// The JSON key for `isDeferred`. Plans saved by earlier releases have this key without `deferrals`.
    private var opensTheWay: Bool?
    /// Why the rest can't be planned yet. Nil if this plan is complete.
    public private(set) var deferrals: [Deferral]?
    /// Set only in the plan that is shown for a command, if the command continues after these steps.
    public var forecast: Forecast?
    /// The plan's position in its command, counting from 1. Nil for the first, which is shown for the whole command.
    public var stage: Int?
    /// True if the API was down, so that the steps for add-ons are a precaution and may find nothing to do.
    public var addonsAreUnknown: Bool?
    /// True if volumes on the machines' own disks may be deleted with the machines.
    public var deletesVolumes: Bool?
    /// True if the plan leaves machines that differ from the spec and need a rolling update.
    public var needsRoll: Bool?
    /// True if deleting a machine releases an existing host instead of destroying it.
    public var givesHostsBack: Bool?
    /// The deleted machines whose hosts stay as they are, because they don't respond or were wiped. Nil if there are none.
    public var untouchedMachines: [String]?
    /// A description of the network that the plan creates. Nil if the network exists, or is only an address range.
    public var networkSummary: String?
    /// Where the cluster runs, for example `AWS, account 123456789012, us-east-1`. Set only in plans that are shown.
    public var location: String?
    /// The applications that the plan takes down, going by the pods at planning time. Nil if there are none.
    public var outages: [Outage]?
    /// The Deployments with one replica that start a new pod before they lose the old one. Nil if there are none.
    public var startsFirst: [Application]?
    /// The volumes that the drains copy to other machines, in order. Nil if there are none.
    public var volumeMoves: [VolumeMove]?
    /// The machines that are replaced, changed in place or removed, in each pool's order. Nil if there are none.
    public var turns: [MachineTurn]?
    /// The pools that are drained for another size. Nil if there are none.
    public var pools: [PoolUsage]?
    /// The losses that the user has allowed. Nil if there are none.
    public var consents: [Consent]?
    /// The most that the command may do. Set only in a saved plan that also rolls, and in a shown plan that has a forecast.
    public var limits: PlanLimits?
    /// The entries of `manifests` whose objects were edited outside Slipway. Set only in a preview, and nil if there are none.
    public var editedManifests: [String]?

    private enum CodingKeys: String, CodingKey {
        case formatVersion, intent, cluster, steps, tokens, warnings, notes, deletesVolumes, needsRoll, givesHostsBack, networkSummary
        case deferrals, forecast, opensTheWay, location, outages, startsFirst, turns, pools, consents, limits, editedManifests
        case untouchedMachines, stage, addonsAreUnknown, volumeMoves
    }

    public init(
        intent: Intent, cluster: ClusterIdentity, steps: [Step], tokens: [TokenGrant] = [], warnings: [Advice] = [],
        notes: [Advice]? = nil, turns: [MachineTurn] = [], deferrals: [Deferral] = [], deletesVolumes: Bool? = nil, needsRoll: Bool = false,
        givesHostsBack: Bool = false, networkSummary: String? = nil
    ) {
        self.intent = intent
        self.cluster = cluster
        self.steps = steps
        self.tokens = tokens
        self.warnings = warnings
        self.notes = notes
        self.turns = turns.isEmpty ? nil : turns
        opensTheWay = deferrals.isEmpty ? nil : true
        self.deferrals = deferrals.isEmpty ? nil : deferrals
        self.deletesVolumes = deletesVolumes
        self.needsRoll = needsRoll ? true : nil
        self.givesHostsBack = givesHostsBack ? true : nil
        self.networkSummary = networkSummary
    }

    /// The plan that the current task is applying.
    @TaskLocal public static var running: Plan?

    public var isEmpty: Bool { steps.isEmpty }

    /// Whether the command continues with another plan.
    public var isDeferred: Bool { opensTheWay == true }

    public func isDeferred(by reason: Deferral) -> Bool { deferrals?.contains(reason) == true }

    /// Records which of the machines that the plan deletes have a host that can't be cleaned, or needn't be.
    public mutating func noteUntouchedHosts(in seen: CloudObservation) {
        guard let conditions = seen.hostConditions else { return }
        let names = steps.filter { $0.action.name == .deleteMachine && conditions[$0.address.name]?.hasData == false }.map(\.address.name)
        untouchedMachines = names.isEmpty ? nil : names
    }

    /// The error of the first step that is known to fail.
    public var rejection: SlipwayError? { steps.lazy.compactMap(\.rejection).first }

    /// The losses of objects' data that the user hasn't allowed.
    public var refusedLosses: [DataLoss] { steps.flatMap { $0.losses ?? [] }.filter { !$0.isAllowed } }

    /// The machines that the plan creates, in step order.
    public var newMachines: [DesiredMachine] {
        steps.compactMap { step in
            guard case .cloud(.createMachine(let definition)) = step.action else { return nil }
            return definition
        }
    }
}

public struct Step: Codable, Sendable, Equatable, Identifiable {
    /// `ADDRESS#ACTION`, unique in its plan.
    public var id: String
    public var address: Address
    public var action: Action
    /// Ids of the steps that must finish first.
    public var after: [String]
    /// Tokens that are held while the step runs.
    public var tokens: [Token]
    /// Tokens that are acquired when the step starts, and held until a step that `gives` them finishes.
    public var takes: [Token]?
    /// Tokens that are released when the step finishes.
    public var gives: [Token]?
    /// Conditions that the driver checks again just before it acts.
    public var guards: [Guard]
    /// The reason for the step: the field that differs, with its old and new value.
    public var reason: Reason
    /// The Kubernetes objects that the step deletes. Nil if there are none, or if the API was unreachable.
    public var deletes: [DeletedObject]?
    /// The objects of a stored entry that the step creates, changes or runs. Nil for other steps.
    public var objects: [ObjectChange]?
    /// The losses among `deletes` and `objects` that need consent. Nil if there are none.
    public var losses: [DataLoss]?
    /// The error that the step is known to fail with.
    @Transient public var rejection: SlipwayError?
    /// The plan's warnings that are about this step's objects.
    @Transient public var warnings: [Advice]?

    public init(
        _ address: Address, _ action: Action, after: [String] = [], tokens: [Token] = [], guards: [Guard] = [], reason: Reason
    ) {
        id = Step.id(address, action.name)
        self.address = address
        self.action = action
        self.after = after
        self.tokens = tokens
        self.guards = guards
        self.reason = reason
    }

    public static func id(_ address: Address, _ action: Action.Name) -> String {
        var id = ""
        // Growing the string piece by piece would reallocate it several times.
        id.reserveCapacity(address.name.utf8.count + 36)
        id += address.kind.rawValue
        id += "/"
        id += address.name
        id += "#"
        id += action.rawValue
        return id
    }

    /// Whether the step can't be undone.
    public var isIrreversible: Bool { action.isIrreversible || losses != nil || deletes?.contains { $0.holdsData == true } == true }
}

/// A Kubernetes object that a step deletes.
public struct DeletedObject: Codable, Sendable, Equatable {
    /// The kind and name, for example `Deployment shop/web`.
    public var title: String
    /// True if deleting the object also deletes user data.
    public var holdsData: Bool?

    public init(_ title: String, holdsData: Bool = false) {
        self.title = title
        self.holdsData = holdsData ? true : nil
    }
}

public struct Reason: Codable, Sendable, Equatable {
    public var field: String
    public var old: String?
    public var new: String?
    /// Whether a running kubelet can take the change only after a drain.
    @Transient public var needsDrain: Bool?

    public init(_ field: String, old: String? = nil, new: String? = nil) {
        self.field = field
        self.old = old
        self.new = new
    }
}

extension Reason: CustomStringConvertible {
    public var description: String {
        switch (old, new) {
        case (nil, nil): field
        case (nil, let new?): "\(field): \(new)"
        case (let old?, nil): "\(field): was \(old)"
        case (let old?, let new?): "\(field): \(old) -> \(new)"
        }
    }
}

/// A concurrency limit. Steps that need the same token take turns.
public enum Token: Codable, Sendable, Hashable {
    case surge(pool: String)
    case unavailable(pool: String)
    case etcdMembership
}

public struct TokenGrant: Codable, Sendable, Equatable {
    public var token: Token
    public var count: Int

    public init(_ token: Token, count: Int) {
        self.token = token
        self.count = count
    }
}

/// A condition that must still hold just before a destructive action.
public enum Guard: Codable, Sendable, Hashable {
    /// The resource to be destroyed has this cluster's ownership tags.
    case ownership
    /// The etcd mark in the state and on the network still allows an initial start.
    case neverInitialised
    /// At least this many other nodes of the pool are ready to take pods.
    case poolAvailable(pool: String, least: Int)
    /// The remaining members have a quorum of healthy members.
    case etcdQuorum
    /// The host responds at the first attempt. It didn't during planning, so the step doesn't wait for it.
    case hostResponds
}
