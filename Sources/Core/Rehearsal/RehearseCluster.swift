public import ClusterModel
public import Operations
import PKI
import Planning
import SimulatedCloud
import StateStore

/// Creates the plan that an operation would apply, and runs it in virtual time on a simulated copy of the cloud. Read-only, and takes no
/// lock.
public struct RehearseCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameters:
    ///   - spec: the desired spec, or nil for the stored one. Required if the cluster isn't stored.
    ///   - deleting: rehearse the delete.
    ///   - seed: determines the random step durations.
    /// - Throws: any planning error; `RunFailure` if the plan fails on the simulated cloud.
    public func callAsFunction(
        _ name: String, spec: Cluster? = nil, deleting: Bool = false, seed: UInt64 = 1
    ) async throws -> (plan: Plan, rehearsal: Rehearsal) {
        let stored = try await context.stateIfStored(of: name)
        guard var state = stored ?? spec.map({ ClusterState(lineage: "rehearsal", uid: "00000000", desired: $0) }) else {
            _ = try await Inspect(context).spec(name)
            throw SlipwayError(.bug, doing: "rehearsing", cause: "neither a state nor a spec")
        }
        let secrets = stored == nil ? nil : try await context.store.readSecrets(name)
        var observation = Observation(cloud: CloudObservation())
        if let stored {
            let clients = ClusterClients(try context.infrastructure(stored.place), secrets: secrets, run: context.run)
            observation = try await clients.closing { try await clients.observe(stored) }
            // The plan would have steps for everything that couldn't be seen.
            if let blocked = observation.cluster.blockedAPI, !deleting {
                throw blocked.error(at: Address(.cluster, name), doing: "rehearsing", code: .unreachable)
            }
        }
        let plan: Plan
        if deleting {
            plan = try Planner.delete(state.identity, state: state, observation: observation.cloud)
        } else {
            var desired = try (spec ?? state.desired).merged(with: state.desired)
            desired.spec.kubernetesVersion = try await version(desired)
            let known = try secrets.map { try ClusterSecrets(decoding: $0) }
            desired = try await desired.versioningSecretFiles(with: known).renderingManifests(
                with: known, stored: nil, filter: context.run.secretFilter)
            let content = try DesiredContent(desired: desired, state: state, secretsVersion: known?.versionID)
            plan = try Planner.converge(
                PlanningInput(
                    desired: desired, state: state, observation: observation, hasSecrets: secrets != nil, content: content,
                    now: context.run.now()), intent: state.etcd == .none ? .create : .update)
            state.apply(.desired(desired))
        }
        let simulator = Simulator.Contents(resembling: observation, state: state)
        let rehearsal = try await RehearsePlan(
            plan, state: state, secrets: secrets, simulator: simulator, conditions: .typical(seed: seed), start: context.run.now(),
            parallelism: context.parallelism, store: context.store.location)()
        return (plan, rehearsal)
    }

    private func version(_ desired: Cluster) async throws -> KubernetesVersion? {
        if let version = desired.spec.kubernetesVersion { return version }
        return try await context.infrastructure(desired.spec.cloud.place).assets(desired.spec.assets.source, .host).defaultVersion()
    }
}
