import Addons
import Bootstrap
import ClusterModel
import Drivers
import Foundation
import PKI
public import Planning
import StateStore

/// Predicts what the loss of a zone or a machine would break. Takes no lock and changes nothing.
public struct RehearseLoss: Sendable {
    private static let doing = "rehearsing a loss"

    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter target: a zone, a machine, or `LossForecast.anyTarget`.
    /// - Throws: `.notFound` if there is no such cluster, zone or machine; `.unreachable` if the API isn't ready.
    public func callAsFunction(_ name: String, losing target: String) async throws -> LossForecast {
        try await forecast(try await context.recoveredState(of: name), losing: target, seen: nil)
    }

    /// - Parameter known: a recent observation of the machines and nodes, or nil to observe them.
    func forecast(_ stored: ClusterState, losing target: String, seen known: Observation?) async throws -> LossForecast {
        let asked = context.run.now()
        let status = await KeeperFiles(stored.name, in: context.store).status(uid: stored.uid)
        let secrets = try await context.secretsIfCreated(of: stored, doing: Self.doing)
        let clients = ClusterClients(try context.infrastructure(stored.place), secrets: secrets, run: context.run)
        return try await clients.closing { () async throws -> LossForecast in
            let machines: Observation = if let known { known } else { try await observe(stored, with: clients) }
            let state = stored.refreshed(by: machines.cloud)
            let seen = try await clients.addingWorkload(to: machines, state: state)
            if let blocked = seen.cluster.blockedAPI {
                throw blocked.error(at: Address(.cluster, state.name), doing: Self.doing, code: .unreachable)
            }
            guard seen.cluster.api.status == .ready, seen.cluster.workload != nil else {
                throw SlipwayError(
                    .unreachable, at: Address(.cluster, state.name), doing: Self.doing,
                    cause: state.isOnlyPlanned ? "it has only been planned" : "its API is not ready, so its pods can't be read",
                    hint: "see why: \(slipway: "validate cluster \(state.name)")")
            }
            let keys = try await clients.secretsCache.existing()
            let digest = RecoveryBundle.digest(cluster: state.identity, desired: state.desired, secretsVersion: keys?.versionID ?? "")
            let keeper = KeeperObservation(state, seen: seen, isRotating: keys?.rotation != nil, recoveryDigest: digest)
            var analysis = LossAnalysis(state, seen: seen, keeper: keeper, presence: Self.presence(of: status, at: asked))

            let access = try await clients.api.access(state)
            analysis.webhooks = try await access.served(among: access.admissionWebhooks())
            analysis.add(services: try await access.get(path: "/api/v1/services")?["items"]?.elements ?? [])
            let atRisk = try analysis.applicationsAtRisk(losing: target)
            let controllers = try await atRisk.concurrentMap { application -> JSONValue? in
                guard let path = application.path else { return nil }
                return try await access.get(path: path)
            }
            let addons = Set((state.desired.spec.addons ?? []).map(\.name))
            for (application, controller) in zip(atRisk, controllers) {
                let metadata: JSONValue? = controller?["metadata"]
                analysis.templateNodes[application] = controller?["spec"]?["template"]?["spec"]?["nodeName"]?.text
                if metadata?["annotations"]?[Application.exemptionAnnotation]?.text == "true" { analysis.exempt.insert(application) }
                if addons.contains(metadata?["labels"]?[Addon.label]?.text ?? "") { analysis.builtIn.insert(application) }
            }
            if seen.cluster.workload?.pods.contains(where: { $0.job != nil && !$0.isFinished }) == true {
                for job in try await access.get(path: "/apis/batch/v1/jobs")?["items"]?.elements ?? [] {
                    guard let namespace = job["metadata"]?["namespace"]?.text, let name = job["metadata"]?["name"]?.text else { continue }
                    analysis.jobs["\(namespace)/\(name)"] = JobRetries(job)
                }
            }
            return try analysis.forecast(losing: target)
        }
    }

    /// Logs in only to the control plane, because a worker's node says all that matters.
    private func observe(_ state: ClusterState, with clients: ClusterClients) async throws -> Observation {
        var seen = try await clients.observe(state, only: Set(state.machines.controlPlane.map(\.definition.name)))
        guard seen.cluster.api.status == .ready else {
            if seen.cluster.api.status == .unreachable { seen.cluster.blockedAPI = await clients.blockedAPI(of: state) }
            return seen
        }
        seen.cloud = try await clients.infrastructure.cloud.observe(state.identity)
        seen.cluster.nodes = try await clients.api.access(state.refreshed(by: seen.cloud)).nodes()
        return seen
    }

    private static func presence(of status: KeeperStatus?, at now: Date) -> LossAnalysis.KeeperPresence {
        guard let status, !status.isSilent(at: now), !status.keeper.isHolderDead else { return .absent }
        return status.phase == .paused ? .paused : .running
    }
}
