import Bootstrap
import ClusterModel
import Drivers
import PKI
import Planning

/// The ways into one cluster: its secrets, logins to its machines, its API.
struct ClusterClients: Sendable {
    let infrastructure: Infrastructure
    let secretsCache: SecretsCache
    let login: MachineLogin
    let api: APIConnection
    private let run: RunContext

    init(_ infrastructure: Infrastructure, secretsCache: SecretsCache, run: RunContext) {
        self.infrastructure = infrastructure
        self.secretsCache = secretsCache
        self.run = run
        login = MachineLogin(hosts: infrastructure.hosts, secretsCache: secretsCache, isInside: infrastructure.isInside)
        api = APIConnection(secretsCache: secretsCache, run: run, login: login, connect: infrastructure.connect)
    }

    /// For whoever only looks: these secrets are not changed.
    init(_ infrastructure: Infrastructure, secrets: [String: Secret]?, run: RunContext) {
        self.init(infrastructure, secretsCache: SecretsCache(load: { secrets }, save: { _ in }), run: run)
    }

    /// - Parameter machines: as `Observer.machines`.
    func observe(_ state: ClusterState, _ workload: Observer.Reading = .nothing, only machines: Set<String>? = nil) async throws
        -> Observation
    {
        let observer = Observer(
            cloud: infrastructure.cloud, hosts: infrastructure.hosts, login: login, api: api, workload: workload, machines: machines)
        let secrets = try await secretsCache.existing()
        let seen = try await RunContext.waiting { try await observer.observe(state, hasSecrets: secrets != nil) }
        return secrets.map { seen.withoutLastCertificates(caExpiry: $0.caExpiry, now: run.now()) } ?? seen
    }

    /// As `Observer.addingWorkload(to:state:)`.
    func addingWorkload(to seen: Observation, state: ClusterState) async throws -> Observation {
        let observer = Observer(cloud: infrastructure.cloud, hosts: infrastructure.hosts, login: login, api: api)
        return try await RunContext.waiting { await observer.addingWorkload(to: seen, state: state) }
    }

    /// What one control plane node's API server counts of deprecated APIs. It is asked directly where nobody can log in.
    func deprecatedAPIMetrics(of machine: MachineEntry, state: ClusterState) async throws -> String {
        let admin = try await secretsCache.secrets().adminEndpoint(url: "", ttl: APIConnection.certificateLifetime, now: run.now())
        let answer = try? await infrastructure.hosts.run(
            DeprecatedAPIMetrics.script, on: login.endpoint(machine.name, state: state),
            input: Array("\(admin.certificate)\n".utf8) + admin.key.reveal(), timeout: .seconds(30))
        guard let answer else { return try await api.asking(machine, state: state) { try await $0.metrics() } }
        guard answer.exitStatus == 0 else { throw SlipwayError(.unreachable, doing: "asking the API server", cause: answer.errorText) }
        return answer.text
    }

    /// What applies a plan.
    /// - Parameters:
    ///   - problems: what is wrong with the control plane and one machine.
    ///   - forget: removes the cluster from the store.
    func drivers(
        for plan: Plan, store: String, storeID: String? = nil, runID: String = "run", backup: RestoredBackup = RestoredBackup(),
        digests: NodeDigests = NodeDigests(), watchesBoots: Bool = true,
        problems: @escaping @Sendable (_ machine: String) async throws -> [String] = { _ in [] },
        obstacles: @escaping ClusterDriver.DrainCheck = { _, _ in [] },
        forget: @escaping @Sendable () async throws -> Void = {}
    ) -> [Action.Kind: any Driver] {
        let (cloud, assets) = (infrastructure.cloud, infrastructure.assets)
        let machines = MachineDriver(
            login: login, assets: assets, secretsCache: secretsCache, cloud: cloud, watchesBoots: watchesBoots, digests: digests)
        return [
            .cloud: CloudDriver(
                cloud: cloud, secretsCache: secretsCache, assets: assets, store: store, storeID: storeID, machines: plan.newMachines),
            .machine: machines,
            .etcd: EtcdDriver(login: login, cloud: cloud, backup: backup),
            .cluster: ClusterDriver(
                api: api, machines: login, images: machines.images, cloud: cloud, runID: runID, problems: problems, obstacles: obstacles),
            .record: RecordDriver(cloud: cloud, secretsCache: secretsCache, forget: forget),
        ]
    }

    /// Closes the connections after `work`, also after a failure.
    func closing<Result: Sendable>(after work: () async throws -> Result) async throws -> Result {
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
