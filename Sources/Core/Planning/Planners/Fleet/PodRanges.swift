import ClusterModel

/// Allocates a pod subnet to each machine, lowest first. If none is free, a new machine reuses the subnet of one that is deleted before it.
/// `WorkerRollStage` orders those steps.
struct PodRanges {
    /// The machines whose deletion a new machine may wait for.
    enum Predecessors {
        case noMachine
        /// Machines that only exist in the state.
        case lost
        /// Lost machines, and those that are replaced before this one.
        case replaced
    }

    /// Whether a replacement waits for another machine's range even if some are free. That is slower, but saves the free ranges for later
    /// pools that have no machine to wait for.
    var savesFreeRanges = false
    private let range: IPv4CIDR
    private var taken: Set<IPv4CIDR>
    private var nextIndex = 0
    private var givenCount = 0
    /// The ranges that are free once a lost machine is deleted.
    private var ofLost: [IPv4CIDR]
    /// The ranges that are free once a replaced machine is deleted.
    private var ofReplaced: [IPv4CIDR] = []

    /// - Parameter lost: The ranges of lost machines.
    init(range: IPv4CIDR, taken: Set<IPv4CIDR>, lost: Set<IPv4CIDR> = []) {
        self.range = range
        self.taken = taken
        ofLost = lost.sorted { $0.base.rawValue < $1.base.rawValue }
    }

    /// - Parameter remedy: The hint for the error if no range is left.
    mutating func take(after predecessors: Predecessors = .noMachine, remedy: @autoclosure () -> Advice? = nil) throws -> IPv4CIDR {
        guard let share = takeNext(after: predecessors) else {
            let size = "/\(NetworkSpec.machinePodPrefix)"
            let supply = givenCount == 0 ? "no free \(size) left" : "a free \(size) for only \(givenCount) of the new machines"
            throw SlipwayError(.invalidSpec, doing: "giving each machine its pod range", cause: "\(range) has " + supply, hint: remedy())
        }
        givenCount += 1
        return share
    }

    /// Makes a range available to machines that are planned after this call.
    mutating func release(_ share: IPv4CIDR, by predecessor: Predecessors) {
        if predecessor == .lost {
            ofLost.append(share)
        } else {
            ofReplaced.append(share)
        }
    }

    /// Offers a range to the very next machine that finds none free, because the pool is one machine short until then.
    mutating func releaseToNext(_ share: IPv4CIDR) {
        ofReplaced.insert(share, at: 0)
    }

    private mutating func takeNext(after predecessors: Predecessors) -> IPv4CIDR? {
        let canFollowLost = predecessors != .noMachine && !ofLost.isEmpty
        let canFollowReplaced = predecessors == .replaced && !ofReplaced.isEmpty

        if savesFreeRanges, canFollowReplaced {
            return ofReplaced.removeFirst()
        }
        if let share = takeFree() {
            return share
        }
        if canFollowLost {
            return ofLost.removeFirst()
        }
        if canFollowReplaced {
            return ofReplaced.removeFirst()
        }
        return nil
    }

    private mutating func takeFree() -> IPv4CIDR? {
        while let share = range.subrange(prefix: NetworkSpec.machinePodPrefix, at: nextIndex) {
            nextIndex += 1
            if taken.insert(share).inserted {
                return share
            }
        }
        return nil
    }
}
