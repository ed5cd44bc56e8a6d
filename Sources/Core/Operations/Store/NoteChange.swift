import ClusterModel
import Planning

/// Every way in which a command changes the notes.
enum NoteChange: Sendable {
    /// A spec is about to be stored without being applied.
    case specPending
    /// The first step towards a spec is about to run. The digest is that of a saved plan's spec.
    case specBegun(Cluster, planSpecDigest: String?)
    /// Has the applied spec after an amendment, or nil if that is the stored one.
    case specAmended(Cluster?)
    case specDelivered(serial: Int)
    case specFinished
    case specOrigin(SpecOrigin)
    case poolDeleted(String)
    case stateRebuilt(appliedSerial: Int, knowsAppliedSpec: Bool)
    case upgradeTarget(KubernetesVersion?)
    case rollRequested(RollRequest?)
    case movesVolumes(Bool)
    case baseline(Baseline?)
    /// A stop that is resumed no longer sees the applications that it has already taken down.
    case stopping(running: Set<Application>, isResumed: Bool)
    /// The cluster is back, so a later `start` isn't to blame for an application that has failed since.
    case started
    case nodesUnchecked(Bool)
    case planStarted(digest: String)
    case planProgressed(PlanProgress)
    /// Another command creates machines whose names a saved plan had announced.
    case namesTaken(Set<String>)
    case planFinished(digest: String)
}

extension ClusterNotes {
    mutating func apply(_ change: NoteChange, state: ClusterState) {
        switch change {
        case .specPending: if !state.machines.isEmpty { appliedSpec = appliedSpec ?? state.desired }
        case .specBegun(let desired, let digest):
            if !state.machines.isEmpty, desired != appliedSpec ?? state.desired {
                isSpecUnfinished = true
                unfinishedPlanSpec = digest
            }
            appliedSpec = nil
        case .specAmended(let applied): appliedSpec = applied
        case .specDelivered(let serial): appliedSerial = serial
        case .specFinished:
            appliedSpec = nil
            isSpecUnfinished = nil
            unfinishedPlanSpec = nil
        case .specOrigin(let files): origin = files
        case .poolDeleted(let pool): appliedSpec?.spec.pools.removeAll { $0.name == pool }
        case .stateRebuilt(let serial, let knowsAppliedSpec):
            appliedSerial = serial
            if !knowsAppliedSpec { appliedSpec = nil }
        case .upgradeTarget(let release): upgradeTarget = release
        case .rollRequested(let request): lastRoll = request
        case .movesVolumes(let isAllowed): movesVolumes = isAllowed ? true : nil
        case .baseline(let new): baseline = new
        case .stopping(let running, let isResumed):
            let all = running.union(isResumed ? stoppedApplications ?? [] : [])
            stoppedApplications = all.isEmpty ? nil : all.sorted()
            recordStop()
        case .started: stoppedApplications = nil
        case .nodesUnchecked(let areUnchecked): hasUncheckedNodes = areUnchecked ? true : nil
        case .planStarted(let digest): recordStart(ofPlan: digest)
        case .planProgressed(let progress): planProgress = progress
        case .namesTaken(let names): planProgress?.created.removeAll(where: names.contains)
        case .planFinished(let digest): recordEnd(ofPlan: digest)
        }
    }
}
