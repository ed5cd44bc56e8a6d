package import Bootstrap
package import ClusterModel
package import Drivers
import PKI
import Planning

/// The clients for one cluster: its secrets, SSH logins to its machines, and its API.
package struct ClusterClients: Sendable {
    let infrastructure: Infrastructure
    let secretsCache: SecretsCache
    let login: MachineLogin
    let api: APIConnection
    let objects: ObjectLoader
    private let run: RunContext

    init(_ infrastructure: Infrastructure, secretsCache: SecretsCache, run: RunContext) {
        var infrastructure = infrastructure
        infrastructure.hosts = LimitedHosts(base: infrastructure.hosts)
        self.infrastructure = infrastructure
        self.secretsCache = secretsCache
        self.run = run
        objects = ObjectLoader(secretsCache)
        login = MachineLogin(hosts: infrastructure.hosts, secretsCache: secretsCache, isInside: infrastructure.isInside)
        api = APIConnection(secretsCache: secretsCache, run: run, login: login, connect: infrastructure.connect)
    }

    /// Creates clients for a read-only command. Changes to the secrets are not saved.
    package init(_ infrastructure: Infrastructure, secrets: [String: Secret]?, run: RunContext) {
        self.init(infrastructure, secretsCache: SecretsCache(load: { secrets }, save: { _ in }), run: run)
    }

    /// - Parameter machines: see `Observer.machines`.
    package func observe(
        _ state: ClusterState, _ workload: Observer.Reading = .nothing, only machines: Set<String>? = nil,
        inspecting inspection: Observer.Inspection = Observer.Inspection()
    ) async throws -> Observation {
        let observer = Observer(
            cloud: infrastructure.cloud, login: login, api: api, workload: workload, machines: machines,
            cloudToken: infrastructure.cloudToken, isInside: infrastructure.isInside, inspection: inspection, filter: run.secretFilter)
        let secrets = try await secretsCache.existing()
        // Only a validation compares objects with their manifests. If they can't be read, the commands that apply them say so.
        let loaded = workload == .health ? try? await objects.loading(into: state) : nil
        let seen = try await RunContext.waiting { try await observer.observe(loaded ?? state, hasSecrets: secrets != nil) }
        return secrets.map { seen.withoutUnrenewableCertificates(caExpiry: $0.caExpiry, now: run.now()) } ?? seen
    }

    /// Calls `Observer.addingWorkload(to:state:)` with these clients.
    func addingWorkload(to seen: Observation, state: ClusterState) async throws -> Observation {
        let observer = Observer(cloud: infrastructure.cloud, login: login, api: api, filter: run.secretFilter)
        return try await RunContext.waiting { await observer.addingWorkload(to: seen, state: state) }
    }

    /// Returns one API server's metrics with these names. Queries the server directly if logging in to its machine fails.
    func metrics(_ names: [String], of machine: MachineEntry, state: ClusterState) async throws -> String {
        let admin = try await secretsCache.secrets().adminEndpoint(url: "", ttl: APIConnection.certificateLifetime, now: run.now())
        let answer = try? await infrastructure.hosts.run(
            APIServerMetrics.script(for: names), on: login.endpoint(machine.name, state: state),
            input: Array("\(admin.certificate)\n".utf8) + admin.key.reveal(), timeout: .seconds(30))
        guard let answer else { return try await api.withDirectAccess(machine, state: state) { try await $0.metrics() } }
        guard answer.exitStatus == 0 else { throw SlipwayError(.unreachable, doing: "querying the API server", cause: answer.errorText) }
        return answer.text
    }

    /// Returns the drivers that apply a plan.
    /// - Parameter forget: removes the cluster from the store.
    package func drivers(
        for plan: Plan, guardedBy guards: RunGuards, store: String, storeID: String? = nil, runID: String = "run",
        backup: RestoredBackup = RestoredBackup(), digests: NodeDigests = NodeDigests(), watchesBoots: Bool = true,
        forget: @escaping @Sendable () async throws -> Void = {}
    ) -> [Action.Kind: any Driver] {
        let seen = guards.seen
        let cloud = infrastructure.cloud
        let assets = infrastructure.assets
        var machines = MachineDriver(
            login: login, assets: assets, secretsCache: secretsCache, cloud: cloud, watchesBoots: watchesBoots, digests: digests)
        machines.program = infrastructure.program
        machines.cloudToken = infrastructure.cloudToken
        machines.absent = AbsentMachines(for: plan, seen: seen)
        machines.retiring = plan.targets(of: .deleteMachine).subtracting(plan.targets(of: .installContent))
        let webhooks = plan.startsNodes ? WebhookGate() : nil
        var cluster = ClusterDriver(
            api: api, machines: login, cloud: cloud, runID: runID, applications: guards.applications,
            kubelets: seen.map { KubeletCheck(login: login, seen: $0) }, webhooks: webhooks, problems: guards.problems,
            blockers: guards.blockers)
        cluster.consents = guards.consents
        cluster.absent = machines.absent
        cluster.surplusWorkers = plan.surplusWorkers(among: seen?.cloud.machines ?? [])
        cluster.volumeMoves = Dictionary(grouping: plan.volumeMoves ?? [], by: \.from)
        cluster.evictionOrder = EvictionOrder(for: plan, seen: seen)
        let addons = AddonDriver(
            api: api, stored: objects, images: machines.images, cloud: cloud, cloudToken: infrastructure.cloudToken,
            absent: machines.absent,
            consents: guards.consents, webhooks: webhooks)
        let releases = HelmDriver(api: api, stored: objects, program: infrastructure.helm, consents: guards.consents)
        let drivers: [Action.Kind: any Driver] = [
            .cloud: CloudDriver(
                cloud: cloud, secretsCache: secretsCache, assets: assets, store: store, storeID: storeID, machines: plan.newMachines),
            .machine: machines,
            .etcd: EtcdDriver(login: login, cloud: cloud, backup: backup),
            .cluster: KubernetesDriver(nodes: cluster, addons: addons, releases: releases),
            .record: RecordDriver(cloud: cloud, secretsCache: secretsCache, forget: forget),
        ]
        func check(before stage: UserCheck.Stage) -> UserCheckGuard? {
            UserCheckGuard(guards.check, before: stage, in: plan, seen: seen, cluster: cluster)
        }
        // The user's check comes after every other wait, so that its result is fresh.
        let stepGuards: [(any StepGuard)?] = [
            guards.gate, check(before: .delete), SoakGuard(guards.soaks, cluster: cluster), cluster.stepGuard, check(before: .drain),
        ]
        return drivers.mapValues { driver in
            let guarded = GuardedDriver(driver, guards: stepGuards.compactMap(\.self))
            return guards.leaving?.limiting(guarded) ?? guarded
        }
    }

    /// Sends requests to the API without observing the cluster first. If it is unreachable, an observation finds out whose fault that is.
    func withAPI<Answer: Sendable>(of state: ClusterState, _ requests: (any ClusterAccess) async throws -> Answer) async throws -> Answer {
        do {
            return try await requests(try await api.access(state))
        } catch let error as SlipwayError where error.code == .unreachable {
            guard let blocked = await blockedAPI(of: state) else { throw error }
            throw blocked.error(at: Address(.cluster, state.name), doing: error.doing, code: .unreachable)
        }
    }

    /// Observes just enough to tell whether only this computer can't reach the API.
    func blockedAPI(of state: ClusterState) async -> BlockedAPI? {
        let controlPlane = Observer.Inspection(logins: Set(state.machines.controlPlane.map(\.name)), thorough: [])
        return try? await observe(state, inspecting: controlPlane).cluster.blockedAPI
    }

    /// Runs `work` and closes the connections, even if it fails.
    package func closing<Result: Sendable>(after work: () async throws -> Result) async throws -> Result {
        do {
            let result = try await work()
            await api.close()
            return result
        } catch {
            await api.close()
            throw error
        }
    }
}

extension Plan {
    /// Returns the workers that the plan drains and deletes, and that have no replacement, which would give them a step for their taint.
    fileprivate func surplusWorkers(among machines: [MachineRecord]) -> Set<String> {
        let removed = targets(of: .drainNode).intersection(targets(of: .deleteMachine))
        let workers = machines.filter { $0.role == .worker }.map(\.name)
        return removed.intersection(workers).subtracting(targets(of: .taintNode))
    }
}
