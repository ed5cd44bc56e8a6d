import ClusterModel
import Drivers
import PKI
import Planning
import StateStore

/// The clients of one locked cluster. It observes the cluster and runs reviewed plans, and remembers nothing about either.
struct OpenCluster: Sendable {
    let context: OperationContext
    let session: any StateSession
    let clients: ClusterClients
    private let notices: ProgressOnChange
    var infrastructure: Infrastructure { clients.infrastructure }
    var secretsCache: SecretsCache { clients.secretsCache }
    var cloud: any Cloud { infrastructure.cloud }

    /// Opens a locked cluster for `work` and closes its connections afterwards, even if it fails.
    static func open<Result: Sendable>(
        _ context: OperationContext, _ session: any StateSession, place: CloudLocation,
        _ work: (OpenCluster) async throws -> Result
    ) async throws -> Result {
        let open = try OpenCluster(context, session: session, place: place)
        return try await open.clients.closing { try await work(open) }
    }

    private init(_ context: OperationContext, session: any StateSession, place: CloudLocation) throws {
        self.context = context
        self.session = session
        notices = ProgressOnChange { context.say(Advice(text: $0)) }

        var infrastructure = try context.infrastructure(place).behind(Fence(session, interrupt: context.interrupt))
        let images = LoadedImages(ImageStore(session.cluster, in: context.store)) { await session.state?.desired.spec.images ?? [] }
        infrastructure.assets = { [assets = infrastructure.assets] in SourceWithImages(base: try assets($0, $1), images: images) }

        let secretsCache = SecretsCache(
            load: { try await session.secrets() },
            save: { context.reportIfCreated(try await session.saveSecrets($0)) })
        clients = ClusterClients(infrastructure, secretsCache: secretsCache, run: context.run)
    }

    func observe() async throws -> Observation {
        let seen = try await observeWithoutWorkload()
        return try await addingWorkload(to: seen)
    }

    func observeWithoutWorkload() async throws -> Observation {
        let state = try await session.known()
        let observation = try await clients.observe(state, .dnsPlacement)
        // Say this before any plan or refusal, since those can only treat the API as down.
        if let blocked = observation.cluster.blockedAPI {
            notices.report("\(blocked.cause); \(blocked.remedy.text)")
        }
        try await admit(state, seen: observation)
        return observation
    }

    /// Reads pods, budgets and volumes, which are a cluster's longest lists.
    func addingWorkload(to seen: Observation) async throws -> Observation {
        try await clients.addingWorkload(to: seen, state: try await session.known())
    }

    func clusterAccess(_ state: ClusterState) async throws -> any ClusterAccess { try await clients.api.access(state) }
}
