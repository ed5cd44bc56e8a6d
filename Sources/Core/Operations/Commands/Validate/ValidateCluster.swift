public import ClusterModel
import Drivers
import Foundation
import PKI
public import Planning
import SpecFormat
import StateStore

/// Reports, condition by condition, whether a cluster is healthy. It takes no lock, and only a deep check changes anything.
public struct ValidateCluster: Sendable {
    private let context: OperationContext
    private let isDeep: Bool
    private let isStrict: Bool
    private let testPods: TestPodOptions

    /// - Parameters:
    ///   - isDeep: whether to send traffic to test pods, once everything else is healthy.
    ///   - isStrict: whether warnings count as failures.
    public init(_ context: OperationContext, isDeep: Bool = false, isStrict: Bool = false, testPods: TestPodOptions = TestPodOptions()) {
        self.context = context
        self.isDeep = isDeep
        self.isStrict = isStrict
        self.testPods = testPods
    }

    /// - Throws: `.notFound` if the store doesn't have the cluster; the cloud's error if it can't be queried.
    public func callAsFunction(_ name: String, spec: Cluster? = nil) async throws -> ValidationReport {
        try await inspect(name, spec: spec).report
    }

    /// A report, and the data that it is based on.
    public struct Inspection: Sendable {
        public var report: ValidationReport
        public let state: ClusterState
        public let observation: Observation
    }

    public func inspect(_ name: String, spec: Cluster? = nil) async throws -> Inspection {
        // Measure the keeper's silence from this time, because observing the cluster may take minutes.
        let asked = context.run.now()
        let (state, status) = try await KeeperFiles(name, in: context.store).status { try await context.recoveredState(of: name) }
        let keeper: KeeperStatus? = status?.ifApplicable(state, at: asked)
        // A command that ends during the check leaves problems in the report that are already gone.
        let earlierHolder = try await context.store.lockHolder(name)
        let secrets = try await context.store.readSecrets(name)
        let place = try await context.place(of: state, following: spec?.spec.place)
        let clients = ClusterClients(try context.infrastructure(place), secrets: secrets, run: context.run)
        return try await clients.closing {
            var observation = try await clients.observe(state, .health)
            let (probes, notices) = try await probe(state, observation: observation, with: clients)
            let rules = ProbeRules(
                state: state, probes: probes, nodes: observation.cluster.nodes, pods: observation.cluster.workload?.pods ?? [])
            if rules.hasNetworkFault { observation.cluster.names = nil }
            let known = try await clients.secretsCache.existing()
            let desired = try await (spec ?? state.desired).merged(with: state.desired).versioningSecretFiles(with: known)
                .renderingManifests(with: known, stored: state.desired, filter: context.run.secretFilter)
            let content = try DesiredContent(desired: desired, state: state, secretsVersion: known?.versionID, digests: context.digests)
            let notes = try await context.store.notes(of: state)
            let changes = SpecDiff.differences(old: notes.appliedSpec ?? state.desired, new: desired)
            var report = Validation.report(
                desired: desired, state: state, observation: observation, content: content, changedFields: changes.map(\.field),
                now: context.run.now()
            ).with(
                endOfCAs: CertificateRenewal.start(ofCAs: known?.latestCAStart, of: state, now: context.run.now())
                    ?? CertificateRenewal.end(ofCAs: known?.caExpiry, of: name, now: context.run.now()))
            report = rules.adding(to: report)
            // A running command watches the pods that it moves.
            if let baseline = notes.baseline, earlierHolder == nil, let pods = observation.cluster.workload?.pods {
                let cluster = try await clients.api.access(state.refreshed(by: observation.cloud))
                report = report.adding([try await baseline.condition(among: pods, state: state, cluster: cluster, now: context.run.now())])
            }
            let work = UnfinishedWork(
                state, isRotating: known?.rotation != nil, upgradeTarget: notes.upgradeTarget, lastRoll: notes.lastRoll,
                movesVolumes: notes.movesVolumes == true)
            let history = try await self.history(of: state, work: work)
            report.warnings =
                HealthWarnings(
                    desired: desired, state: state, observation: observation, probes: probes, history: history, now: context.run.now()
                ).all
            report.warnings += try await LastingWarnings(
                state: state, spec: desired.spec, secrets: known, conditions: observation.cloud.hostConditions, context: context
            ).all()
            report.warnings += rules.warnings + notices
            if state.hasLostSecrets(secrets) {
                // Only the cloud can be queried without secrets. The other conditions would report outages that don't exist.
                report.conditions.removeAll { ![.network, .machines].contains($0.name) }
            }
            report = try await storeError(seeing: observation, name, in: clients.infrastructure.cloud).map(report.prefixed) ?? report
            if let holder = try await context.store.lockHolder(name) ?? (report.isHealthy ? nil : earlierHolder) {
                report = report.during(holder.activity)
            } else if !report.isHealthy, try notes.hasUnfinishedPlan(for: state) {
                report = report.after(unfinished: "apply", isSavedPlan: true)
            } else if !report.isHealthy {
                let unfinished = await unfinishedRun(on: name)
                let resume = work.commandFinishingRoll(after: unfinished?.kind)
                if let unfinished {
                    let isSavedPlan = unfinished.kind == CommandKind.apply(planDigest: nil).name
                    let isFromFile = unfinished.command == "apply" && !isSavedPlan
                    let next: Advice? = isFromFile ? work.commandFinishingReconcile : resume
                    report = report.after(unfinished: unfinished.command, isSavedPlan: isSavedPlan, resume: next)
                }
                if let resume { report = report.finishingRoll(with: resume, movesVolumes: notes.movesVolumes == true) }
            }
            report = report.with(keeper, isExpected: state.desired.spec.keeper != nil, now: asked)
            report = report.withAutoscaler(of: state, keeper: keeper)
            if isDeep, report.isHealthy {
                let state = state.refreshed(by: observation.cloud)
                let seconds = DeepCheck.startTimeout.components.seconds
                context.say("starting test pods; a pod or volume that never starts is reported after \(seconds) seconds")
                let access = try await clients.api.access(state)
                let check = DeepCheck(clients: clients, access: access, state: state, run: context.run, say: context.say, options: testPods)
                report = try await check.adding(to: report, pods: observation.cluster.workload?.pods ?? [])
            }
            report = (isStrict ? report.strict : report).grouped(state: state, observation: observation)
            return Inspection(report: report, state: state, observation: observation)
        }
    }

    private func probe(_ state: ClusterState, observation: Observation, with clients: ClusterClients) async throws -> (
        Probes, [ValidationReport.Warning]
    ) {
        try await withChildTasks { tasks in
            let notices = tasks.start {
                try await CloudNotices(cloud: clients.infrastructure.cloud, state: state).warnings(on: observation.cloud)
            }
            let probes = try await Prober(clients: clients, run: context.run).probe(state, observation: observation, includesServices: true)
            return (probes, try await notices.value)
        }
    }

    /// Returns the last run, if an operator started it and it was killed or interrupted.
    private func unfinishedRun(on name: String) async -> RunSummary? {
        guard let last = try? await context.recentRuns(name, limit: 1).first else { return nil }
        return [.killed, .interrupted].contains(last.outcome) && last.command != "serve" ? last : nil
    }

    private func history(of state: ClusterState, work: UnfinishedWork) async throws -> HealthWarnings.History {
        var history = HealthWarnings.History()
        history.unfinished = work.items
        let backups = try await BackupStore(state.name, in: context.store).records(uid: state.uid)
        history.lastBackup = backups.compactMap { BackupID.date($0.id) }.max()
        return history
    }

    /// Returns the error if the store is outdated or has lost the secrets. Rereads the state, which a run may have changed since.
    private func storeError(seeing observation: Observation, _ name: String, in cloud: any Cloud) async throws -> SlipwayError? {
        guard let state = try await context.store.readState(name) else { return nil }
        do {
            let secrets = try await context.secretsIfCreated(of: state, doing: "validating").map { try ClusterSecrets(decoding: $0) }
            try await Admission(context).check(state, secrets: secrets?.mark, seen: observation, in: cloud)
            return nil
        } catch let error as SlipwayError {
            return error
        }
    }

    /// Checks until the cluster has been healthy `count` times in a row, or is unhealthy after `timeout`.
    /// - Parameters:
    ///   - interval: the pause after a healthy round.
    ///   - changed: receives each unhealthy report that differs from the previous one, except the last.
    public func waiting(
        _ name: String, spec: Cluster? = nil, timeout: Duration, count: Int = 1, interval: Duration = .seconds(10),
        passed: @Sendable (_ rounds: Int) -> Void = { _ in }, changed: @Sendable (ValidationReport) -> Void
    ) async throws -> ValidationReport {
        var last: ValidationReport?
        var rounds = 0
        let start = context.run.now()
        while true {
            let inspection = try await inspect(name, spec: spec)
            let report = inspection.report
            let provider = inspection.state.desired.spec.cloud.provider
            rounds = report.isHealthy ? rounds + 1 : 0
            let elapsed = context.run.now().timeIntervalSince(start)
            if report.isHealthy ? rounds >= count : elapsed >= timeout / .seconds(1) { return report }
            if report.isHealthy { passed(rounds) } else if report != last { changed(report) }
            last = report
            guard !context.interrupt.isRequested else {
                throw SlipwayError(
                    .tryAgain, at: Address(.cluster, name), doing: "waiting for the cluster to be healthy", cause: "interrupted")
            }
            let pods = inspection.observation.cluster.workload?.pods.count ?? 0
            try await context.run.pause(
                ObservationPace.pause(report.isHealthy ? interval : ObservationPace.pause(afterReading: pods), on: provider))
        }
    }
}
