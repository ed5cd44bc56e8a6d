public import ClusterModel

/// A keeper's next action. The texts contain no countdowns, because every change is logged.
public enum KeeperVerdict: Sendable, Equatable {
    case calm
    /// The cluster was stopped on purpose.
    case stopped
    /// The keeper will act if the problem persists.
    case waiting(Advice)
    /// Acting could make things worse, so the keeper pauses until the cause is resolved.
    case held(Advice)
    case needsPerson(Advice)
    case repair(KeeperRepair)

    public var repair: KeeperRepair? { if case .repair(let repair) = self { repair } else { nil } }

    /// The reason that the keeper can't help, if it can't.
    var problem: String? {
        switch self {
        case .held(let cause), .needsPerson(let cause): cause.text
        case .calm, .stopped, .waiting, .repair: nil
        }
    }

    /// The priority among several verdicts. The highest wins.
    var rank: Int {
        switch self {
        case .calm, .stopped: 0
        case .waiting: 1
        case .held: 2
        case .needsPerson: 3
        case .repair: 4
        }
    }
}

/// The reasons that a pool can't change its size right now.
public struct PoolObstacles: Sendable, Equatable {
    public var growth: String?
    /// Doesn't apply to machines that never served.
    public var removal: String?

    public init(growth: String? = nil, removal: String? = nil) {
        self.growth = growth
        self.removal = removal
    }
}

/// Everything that the rules conclude from one observation.
public struct KeeperAssessment: Sendable, Equatable {
    public var verdict: KeeperVerdict
    /// Whether anything is held or needs an operator, even if the verdict is to retry or to work on something else.
    public var needsAttention: Bool
    public var obstacles: [String: PoolObstacles]
    /// The nodes to return to service, because the removal that the autoscaler prepared them for won't happen.
    public var released: [String] = []
    /// The nodes that the autoscaler may select again.
    public var unprotected: [String] = []
}
