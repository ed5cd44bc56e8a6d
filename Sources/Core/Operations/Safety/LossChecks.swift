import ClusterModel
import Drivers
import Planning

/// Finds the objects, volumes, pods and applications that a plan would lose without the user's consent.
struct LossChecks {
    let plan: Plan
    let state: ClusterState
    let seen: Observation
    let consents: Consents
    /// The command that takes the flags which allow the losses, or nil for the running command.
    let accepting: ShellCommand?

    private static let namedOutageLimit = 5

    private func command(with consents: [Plan.Consent]) -> Advice {
        let flags = ShellCommand(consents.map(\.rawValue))
        return accepting.map { "\(slipway: "\($0) \(flags)")" } ?? "\(flags)"
    }

    var objects: Verdict? {
        if let rejection = plan.rejection {
            return .refuses(rejection)
        }
        let losses = plan.refusedLosses
        guard !losses.isEmpty else { return nil }
        let consents = Plan.Consent.allCases.filter { consent in losses.contains { $0.consent == consent } }
        return .needsConsent(consents, SlipwayError(refusing: losses) { _ in command(with: consents) })
    }

    var volumes: Verdict? {
        guard plan.mayEndPods else { return nil }
        let volumes = Planner.refusedVolumes(plan, seen: seen)
        guard let first = volumes.first else { return nil }

        let causes = volumes.map { "the volume of claim \($0.namespace)/\($0.claim) is on the disk of \($0.nodes.joined(separator: ", "))" }
        let canMove = canMove(volumes)
        let error = SlipwayError(
            .refused, at: first.nodes.first.map { Address(.node, $0) }, doing: "planning its removal",
            cause: causes.joined(separator: "; "), hint: hint(onLosing: volumes, canMove: canMove))
        return .needsConsent([canMove ? .moveVolumes : .deleteVolumes], error)
    }

    /// Returns whether adding `--move-volumes` would save all of them.
    private func canMove(_ volumes: [BoundVolume]) -> Bool {
        guard areFolders(volumes), consents.movesVolumes != true else { return false }
        let working = seen.machines(where: \.isWorking)
        return volumes.allSatisfy { working.contains($0.movableFolder?.node ?? "") }
    }

    /// Returns whether all of them are of a kind that can be moved.
    private func areFolders(_ volumes: [BoundVolume]) -> Bool {
        state.desired.spec.cloud.provider.traits.movesVolumes && volumes.allSatisfy { $0.movableFolder != nil }
    }

    private func hint(onLosing volumes: [BoundVolume], canMove: Bool) -> Advice {
        let isOutOfReach = seen.cloud.silentMachines.isSuperset(of: volumes.flatMap(\.nodes))
        let folders = state.desired.spec.cloud.provider.traits.usesExistingHosts ? volumes.compactMap(\.folder) : []
        let remedy =
            if isOutOfReach {
                "bring the host back, or go on without the volume, whose data stays on the host"
            } else if !folders.isEmpty {
                "go on without the volume, which stops its pod and leaves its data on the host"
            } else {
                "copy the data and delete the claim, or allow its loss"
            }
        let loss: Advice = "\(remedy): \(command(with: [.deleteVolumes]))"
        let options: Advice =
            if canMove {
                "move the data to another machine, with a short downtime: \(command(with: [.moveVolumes])); or \(loss)"
            } else if consents.movesVolumes == true, areFolders(volumes) {
                "a move needs the machine's login and kubelet, so repair it first: \(slipway: "validate cluster \(state.name)"); or \(loss)"
            } else if consents.movesVolumes == true {
                "only a folder on a host or local machine can be moved; \(loss)"
            } else {
                loss
            }
        guard !folders.isEmpty else { return options }

        let newHosts = plan.newMachines.compactMap { $0.host?.address }
        let onlyNewHost = newHosts.count == 1 ? newHosts[0] : nil
        return "\(options); to start the pod again afterwards, \(state.adviceToCopy(folders, to: onlyNewHost))"
    }

    var pods: Verdict? {
        guard plan.mayEndPods else { return nil }
        let drained = Planner.refusedPods(plan, workload: seen.cluster.workload).filter { !$0.pod.belongsToJob }
        let tainted = Planner.refusedPods(taintedBy: plan, seen: seen, consents: consents)
        let refused = drained + tainted
        guard let first = refused.first else { return nil }

        let consents = Set(refused.map(\.flag)).sorted().compactMap(Plan.Consent.init)
        let areOnOneNode = refused.allSatisfy { $0.pod.node == first.pod.node }
        let node = areOnOneNode ? first.pod.node : nil
        let error = SlipwayError(
            .refused, at: node.map { Address(.node, $0) }, doing: node == nil ? "planning the drains" : "planning its drain",
            cause: refused.map { "the pod \($0.pod.title): \($0.why)" }.joined(separator: "; "),
            hint: "move them, or allow it: \(command(with: consents))")
        return .needsConsent(consents, error)
    }

    var outages: Verdict? {
        let refused = (plan.outages ?? []).filter(\.needsConsent)
        guard let first = refused.first(where: { $0.remedy != nil }) ?? refused.first else { return nil }

        var causes = refused.prefix(Self.namedOutageLimit).map { "\($0.application): \($0.explanation)" }
        let unnamedCount = refused.count - causes.count
        if unnamedCount > 0 {
            causes.append("and \(unnamedCount) more")
        }

        let remedy = first.remedy ?? generalRemedy(for: first.cause)
        var hint: Advice = "\(remedy); to allow the downtime: \(command(with: [.skipPodWait]))"
        if first.cause != .limit {
            hint += "; to exempt only this one: \(first.application.exemption(using: state.kubectl))"
        }

        let node = first.cause == .noRoom ? nil : first.nodes.first
        let error = SlipwayError(
            .refused, at: node.map { Address(.node, $0) }, doing: "checking that applications stay up",
            cause: causes.joined(separator: "; "), hint: hint)
        return .needsConsent([.skipPodWait], error)
    }

    private func generalRemedy(for cause: Outage.Cause) -> Advice {
        switch cause {
        case .taint: "give the pods a toleration without tolerationSeconds, or add a pool that can take them"
        case .label: "keep the label, or change the pods' node selector first"
        case .limit: "move the pods, or \(state.adviceToCorrectSpec)"
        case .noOtherNode: "uncordon or repair another node"
        case .nowhereToGo, .singleReplica, .noRoom, .preempted, .blocked:
            "add a node that can take the pods, or scale the application to zero"
        }
    }
}
