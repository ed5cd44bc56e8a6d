/// What is to be done, as data: printable, storable, comparable. The engine applies it; nothing else acts.
public struct Plan: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1

    public enum Intent: String, Codable, Sendable {
        case create, update, delete, repair, restore, stop, start
        case roll = "rolling-update"
    }

    public var formatVersion = Plan.currentFormatVersion
    public var intent: Intent
    public var cluster: ClusterIdentity
    /// In an order that respects `after`; ids are unique.
    public var steps: [Step]
    /// How many of each token exist.
    public var tokens: [TokenGrant]
    /// What the user should know before saying yes.
    public var warnings: [String]
    /// What the user may want to know of how it will go.
    public var notes: [String]?
    /// `isDeferred` in JSON. Plans that earlier releases saved have this key without `deferrals`.
    private var opensTheWay: Bool?
    /// Why the rest can't be planned yet. Nil if this plan is complete.
    public private(set) var deferrals: [Deferral]?
    /// Set only in the preview of a command that continues after this plan.
    public var forecast: Forecast?
    /// True where volumes on machines' own disks may go with them.
    public var deletesVolumes: Bool?
    /// True where it leaves machines as they are that differ from the spec: those take a rolling update.
    public var needsRoll: Bool?
    /// True where a machine that is deleted is somebody's host, which is given back.
    public var givesHostsBack: Bool?
    /// What the network consists of that it makes; nil for one that is only a range, or is there already.
    public var networkSummary: String?

    private enum CodingKeys: String, CodingKey {
        case formatVersion, intent, cluster, steps, tokens, warnings, notes, deletesVolumes, needsRoll, givesHostsBack, networkSummary
        case deferrals, forecast, opensTheWay
    }

    public init(
        intent: Intent, cluster: ClusterIdentity, steps: [Step], tokens: [TokenGrant] = [], warnings: [String] = [],
        notes: [String]? = nil, deferrals: [Deferral] = [], deletesVolumes: Bool? = nil, needsRoll: Bool = false,
        givesHostsBack: Bool = false, networkSummary: String? = nil
    ) {
        self.intent = intent
        self.cluster = cluster
        self.steps = steps
        self.tokens = tokens
        self.warnings = warnings
        self.notes = notes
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

    /// The machines that it makes, in its order.
    public var newMachines: [MachineDesign] {
        steps.compactMap { step in
            guard case .cloud(.createMachine(let design)) = step.action else { return nil }
            return design
        }
    }
}

public struct Step: Codable, Sendable, Equatable, Identifiable {
    /// `ADDRESS#ACTION`, unique in its plan.
    public var id: String
    public var address: Address
    public var action: Action
    /// Ids of the steps that must be done before.
    public var after: [String]
    /// Held while the step runs.
    public var tokens: [Token]
    /// Taken when the step starts and kept beyond its end, until a step that gives them is done.
    public var takes: [Token]?
    /// Given back when the step is done.
    public var gives: [Token]?
    /// Checked again by the driver just before it acts.
    public var guards: [Guard]
    /// Why the step is here: the field that differs, with its old and its new value.
    public var reason: Reason
    /// Objects of the cluster that the step deletes; nil when there are none, or when the API could not be asked.
    public var deletes: [DeletedObject]?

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

    public static func id(_ address: Address, _ action: Action.Name) -> String { "\(address)#\(action.rawValue)" }

    /// True for what cannot be taken back.
    public var isIrreversible: Bool { action.isIrreversible || deletes?.contains { $0.holdsData == true } == true }
}

/// An object of the cluster that goes.
public struct DeletedObject: Codable, Sendable, Equatable {
    /// As `Deployment shop/web`.
    public var title: String
    /// True where people's data goes with it.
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

/// Steps that hold the same token take turns.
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

/// What must still be true in the moment before a destructive act.
public enum Guard: Codable, Sendable, Hashable {
    /// The thing about to be destroyed carries this cluster's ownership tags.
    case ownership
    /// The etcd mark in the state and on the network still allows an initial start.
    case neverInitialised
    /// So many other nodes of the pool are ready to take pods.
    case poolAvailable(pool: String, least: Int)
    /// The members that remain have their quorum, all of it healthy.
    case etcdQuorum
}
