public import ClusterModel
import Drivers
import Foundation
import PKI
public import Planning
import StateStore

/// Looks at everything and says, condition by condition, whether the cluster is healthy. Takes no lock, changes nothing.
public struct ValidateCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound` when the store does not know the cluster; what the cloud throws when it cannot be asked.
    public func callAsFunction(_ name: String, spec: Cluster? = nil) async throws -> ValidationReport {
        try await inspect(name, spec: spec).report
    }

    /// A report, and the data that it was made from.
    public struct Inspection: Sendable {
        public var report: ValidationReport
        public let state: ClusterState
        public let observation: Observation
    }

    public func inspect(_ name: String, spec: Cluster? = nil) async throws -> Inspection {
        // A keeper's silence is measured at this time: the look at the cluster may take minutes.
        let asked = context.run.now()
        async let status = KeeperFiles(name, in: context.store).status(uid: nil)
        let state = try await context.recoveredState(of: name)
        let word: KeeperStatus? = await status
        let keeper: KeeperStatus? = word?.concerning(state, at: asked)
        let secrets = try await context.store.readSecrets(name)
        let place = try await context.place(of: state, following: spec?.spec.place)
        let clients = ClusterClients(try context.infrastructure(place), secrets: secrets, run: context.run)
        return try await clients.closing {
            let observation = try await clients.observe(state, .systemPods)
            let desired = (spec ?? state.desired).resolved(as: state.desired)
            let content = try ContentDesign(
                desired: desired, state: state, secretsVersion: try await clients.secretsCache.existing()?.versionID)
            let known = try await clients.secretsCache.existing()
            let report = Validation.report(
                desired: desired, state: state, observation: observation, content: content, now: context.run.now()
            ).with(
                endOfCAs: CertificateRenewal.start(ofCAs: known?.latestCAStart, of: state, now: context.run.now())
                    ?? CertificateRenewal.end(ofCAs: known?.caExpiry, of: name, now: context.run.now()))
            let whole = try await older(than: observation, name, in: clients.infrastructure.cloud).map(report.led) ?? report
            return Inspection(
                report: whole.with(keeper, isExpected: state.desired.spec.keeper != nil, now: asked), state: state, observation: observation
            )
        }
    }

    /// Why the store has an older copy of the cluster; nil when it has not. Read again: a run may have gone on since the state was read.
    private func older(than observation: Observation, _ name: String, in cloud: any Cloud) async throws -> SlipwayError? {
        guard let state = try await context.store.readState(name) else { return nil }
        let secrets = try await context.store.readSecrets(name).map { try ClusterSecrets(decoding: $0) }
        do {
            try await Admission(context).check(state, secrets: secrets?.mark, seen: observation, in: cloud)
            return nil
        } catch let error as SlipwayError {
            return error
        }
    }

    /// Asks again until the cluster is healthy or `timeout` is over. `changed` hears of each report that differs.
    public func waiting(
        _ name: String, spec: Cluster? = nil, timeout: Duration, changed: @Sendable (ValidationReport) -> Void
    ) async throws -> ValidationReport {
        var last: ValidationReport?
        let start = context.run.now()
        while true {
            let report = try await self(name, spec: spec)
            let elapsed = context.run.now().timeIntervalSince(start)
            if report.isHealthy || elapsed >= timeout / .seconds(1) { return report }
            if report != last { changed(report) }
            last = report
            guard !context.interrupt.isRequested else {
                throw SlipwayError(
                    .tryAgain, at: Address(.cluster, name), doing: "waiting for the cluster to be healthy", cause: "interrupted")
            }
            try await context.run.pause(.seconds(1))
        }
    }
}
