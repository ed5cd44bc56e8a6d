/// What a drain does next with a pod that is due to leave its node. This is the only place that decides it.
public enum PodMove: Sendable, Equatable {
    case hold(Hold)
    /// A rollout starts the new pod, and then ends this one.
    case startFirst
    /// Other nodes pull the pod's images.
    case pullFirst
    case evict

    public enum Hold: Sendable, Equatable {
        /// The application can't spare the pod.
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
        if facts.isNeeded {
            self = .hold(.needed)
        } else if facts.health == .down {
            self = .evict
        } else if facts.health == .takingOver {
            self = .hold(.takingOver)
        } else if facts.health == .undecided {
            self = .hold(.undecided)
        } else if let onlyPod = facts.onlyPod {
            self.init(onlyPod, facts)
        } else if facts.health == .interrupted {
            self = .hold(.interrupted)
        } else {
            self = .evict
        }
    }

    private init(_ pod: OnlyPod, _ facts: Facts) {
        guard let obstacle = pod.obstacle else {
            self = .startFirst
            return
        }
        if pod.promise.forbidsEviction(because: obstacle) {
            self = .hold(.promised(obstacle))
        } else if pod.needsPull {
            self = .pullFirst
        } else if facts.areOthersMoving, facts.health == .ready {
            self = .hold(.goesLast)
        } else {
            self = .evict
        }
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
        case startsFirst, downtime
        /// The pod wasn't ready then, or wasn't on a node that is drained.
        case nothing

        fileprivate func forbidsEviction(because obstacle: RolloutPolicy.Obstacle) -> Bool {
            switch self {
            // The annotation is the user's consent.
            case .startsFirst: obstacle != .optedOut
            case .downtime: false
            // The ready pod is the last of a version that works.
            case .nothing: obstacle == .stuck
            }
        }
    }
}
