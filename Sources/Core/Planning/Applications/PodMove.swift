/// What a drain does next with a pod that is due to leave its node. This is the only place that decides it.
///
/// Every move but `evict` keeps the pod running for now, and the drain decides again when the pod is next due.
public enum PodMove: Sendable, Equatable {
    case hold(Hold)
    /// A rollout starts the new pod, and then ends this one.
    case startFirst
    /// Other nodes pull the pod's images.
    case pullFirst
    case evict

    public enum Hold: Sendable, Equatable {
        /// The application can't spare the pod, by the rules of its `Availability`.
        case needed
        /// The pod is about to replace its Deployment's only ready one.
        case takingOver
        /// The pod has worked, and will again once its application recovers. A replacement might not.
        case interrupted
        /// It is too early to tell whether the pod's application is down for good.
        case undecided
        /// The user was told that the application stays up, but its new pod can't start first.
        case promised(RolloutPolicy.Obstacle)
        /// The eviction takes the application down. The node's other pods may depend on it, and their moves may yet fail.
        case goesLast
    }

    public init(_ facts: Facts) {
        guard !facts.isNeeded else {
            self = .hold(.needed)
            return
        }

        self =
            switch (facts.health, facts.onlyPod) {
            case (.down, _): .evict
            case (.takingOver, _): .hold(.takingOver)
            case (.undecided, _): .hold(.undecided)
            case (.ready, let onlyPod?), (.interrupted, let onlyPod?): Self.move(of: onlyPod, facts)
            case (.interrupted, nil): .hold(.interrupted)
            case (.ready, nil): .evict
            }
    }

    /// Evicting an application's only pod takes it down, so that is the last resort.
    private static func move(of pod: OnlyPod, _ facts: Facts) -> PodMove {
        guard let obstacle = pod.obstacle else { return .startFirst }
        if pod.promise.forbidsEviction(because: obstacle) {
            return .hold(.promised(obstacle))
        }

        // The downtime can't be avoided, only shortened and put off.
        if pod.needsPull {
            return .pullFirst
        }
        if facts.areOthersMoving, facts.health == .ready {
            return .hold(.goesLast)
        }
        return .evict
    }
}

extension PodMove {
    public struct Facts: Sendable {
        public var health: Health
        /// Whether evicting the pod now would take an application with several pods below its minimum.
        public var isNeeded = false
        /// Nil unless the application is protected, and wants a single pod.
        public var onlyPod: OnlyPod?
        /// Whether other pods of the node wait for their replacements or their images.
        public var areOthersMoving = false

        public init(_ health: Health, onlyPod: OnlyPod? = nil) {
            self.health = health
            self.onlyPod = onlyPod
        }
    }

    public enum Health: Sendable, CaseIterable {
        case ready
        /// The pod isn't ready, and its application has lost ready pods that it needs since the change began.
        case interrupted
        /// The pod is starting for a rollout of an application that wants one.
        case takingOver
        /// The pod has only just turned unready, or started, and its application has had no ready pod since the plan was created.
        case undecided
        /// Nothing depends on the pod.
        case down
    }

    public struct OnlyPod: Sendable {
        /// Nil if a new pod can start first.
        public var obstacle: RolloutPolicy.Obstacle?
        public var promise: Promise
        /// Whether its images have yet to be pulled elsewhere.
        public var needsPull: Bool

        public init(obstacle: RolloutPolicy.Obstacle?, promise: Promise, needsPull: Bool) {
            self.obstacle = obstacle
            self.promise = promise
            self.needsPull = needsPull
        }
    }

    /// What the plan says about an application with a single pod.
    public enum Promise: Sendable, CaseIterable {
        /// Its new pod starts before the old one ends, so it stays up.
        case startsFirst
        /// Its pod is evicted, so it is down for a while.
        case downtime
        /// The pod wasn't ready then, or wasn't on a node that is drained.
        case nothing

        fileprivate func forbidsEviction(because obstacle: RolloutPolicy.Obstacle) -> Bool {
            switch self {
            // Opting out with `RolloutPolicy.startFirstAnnotation` is the user's consent.
            case .startsFirst: obstacle != .optedOut
            case .downtime: false
            // The ready pod is the last of a version that works.
            case .nothing: obstacle == .stuck
            }
        }
    }
}
