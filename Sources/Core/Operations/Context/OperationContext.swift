public import Bootstrap
public import ClusterModel
import Drivers
import Foundation
import Planning
public import StateStore

/// The external dependencies of an operation. The command line creates it in one place, and tests create their own.
public struct OperationContext: Sendable {
    public var run: RunContext
    public var store: any StateStore
    /// Returns the clients for a cloud and its machines.
    public var infrastructure: @Sendable (CloudLocation) throws -> Infrastructure
    public var interrupt: Interrupt
    public var emit: @Sendable (RunEvent) -> Void
    /// Called with each plan just before it is applied.
    public var announce: @Sendable (Plan) -> Void = { _ in }
    /// Called before each machine is replaced, changed or removed. Returning false stops the run like an interrupt. Nil approves all.
    public var approve: (@Sendable (_ question: String) async -> Bool)?
    /// The user's own check. It never comes from a spec, a store or a plan file, whose authors could then run code beside the keys.
    public var check: UserCheck.Runner?
    /// How long to wait for a lock that another process holds.
    public var lockTimeout: Duration
    /// If set, the cluster's lost state is rebuilt before the operation starts.
    public var recovery: RecoveryRequest?
    /// How many machines to work on at once. Nil means 16, or more if the plan's pools allow more at once.
    public var parallelism: Int?
    /// Opens the backups in an S3 folder. The second argument is the environment that selects the server and the credentials.
    public var sentBackups: @Sendable (S3Folder, _ environment: [String: String]) throws -> any FileStorage = { folder, environment in
        try S3StateStore(bucket: folder.bucket, prefix: folder.prefix, environment: environment).backups
    }
    /// The verb that the user typed, which names the command's runs and its lock.
    public var verb: String?
    /// Nil if nobody needs to know where specs come from.
    public var origins: SpecOrigins?
    /// Nil if the command shouldn't look beyond its own store.
    public var otherStores: OtherStores?
    /// The backup that a restore uses.
    var backup = RestoredBackup()
    /// A cache, so that each digest is computed once however many plans are created.
    public var digests = NodeDigests()

    public init(
        run: RunContext, store: any StateStore, infrastructure: @escaping @Sendable (CloudLocation) throws -> Infrastructure,
        interrupt: Interrupt = Interrupt(),
        emit: @escaping @Sendable (RunEvent) -> Void = { _ in }, lockTimeout: Duration = .zero, parallelism: Int? = nil
    ) {
        self.run = run
        self.store = store
        self.infrastructure = { place in
            var withoutHosts = place
            withoutHosts.inventory = nil
            return try infrastructure(withoutHosts).with(place.inventory).guardingCloud()
        }
        self.interrupt = interrupt
        self.emit = emit
        self.lockTimeout = lockTimeout
        self.parallelism = parallelism
    }

    /// Returns the name of a command's runs. One verb can run several kinds of commands, and users know only the verb.
    func name(of command: CommandKind) -> String {
        guard let verb, !command.name.hasPrefix(verb) else { return command.name }
        return verb
    }

    /// Runs `body` while holding the cluster's lock.
    func locked<Result: Sendable>(
        _ cluster: String, for command: CommandKind, _ body: (any StateSession) async throws -> Result
    ) async throws -> Result {
        let name = name(of: command)
        return try await locked(cluster, name, kind: name == command.name ? nil : command.name, body)
    }

    /// Runs `body` while holding the cluster's lock.
    /// - Parameter kind: the `CommandKind.name` for the logs of the runs, if the operation has another name.
    func locked<Result: Sendable>(
        _ cluster: String, _ operation: String, kind: String? = nil, whileMoving: Bool = false,
        _ body: (any StateSession) async throws -> Result
    ) async throws -> Result {
        var owner = LockInfo.current(operation: "\(operation) cluster \(cluster)", version: SlipwayVersion.text, context: run)
        owner.kind = kind
        let session = try await lock(cluster, as: owner)
        return try await session.releasing { () async throws -> Result in
            let state = await session.state
            if !whileMoving, let destination = state?.movingTo { throw Self.isMoving(cluster, to: destination) }
            if let state { try await didRead(state) }
            do {
                let result = try await body(session)
                await warnIfFilesUndoChange(from: state?.desired, in: session)
                return result
            } catch {
                await warnIfFilesUndoChange(from: state?.desired, in: session)
                throw error
            }
        }
    }

    /// Returns the cluster's state, for a command that also works without one.
    package func stateIfStored(of name: String) async throws -> ClusterState? {
        guard let state = try await store.readState(name) else { return nil }
        try await didRead(state)
        return state
    }

    /// Every command passes its cluster's state through here before it uses it.
    private func didRead(_ state: ClusterState) async throws {
        run.secretFilter.addPublicNames(from: "state of \(state.name)", in: state)
        if state.isOnlyPlanned {
            try await checkHidesNoCluster(state)
        } else if state.movingTo == nil {
            otherStores?.index.add(state.identity, in: store.location)
        }
        await readOrigin(of: state)
    }

    /// Runs `body` on the cluster's current state, without its lock. The session refuses every write.
    /// - Throws: `.tryAgain` instead of a refusal if another command holds the lock, because it may be the cause, or if one changed the
    ///   state meanwhile, because the state that was read then resembles an outdated copy of the store.
    func unlocked<Result: Sendable>(
        _ cluster: String, _ operation: String, _ body: (any StateSession) async throws -> Result
    ) async throws -> Result {
        let state = try await recoveredState(of: cluster)
        if let destination = state.movingTo { throw Self.isMoving(cluster, to: destination) }
        let owner = LockInfo.current(operation: "\(operation) cluster \(cluster)", version: SlipwayVersion.text, context: run)
        do {
            return try await body(ReadOnlySession(state, in: store, owner: owner))
        } catch let error as SlipwayError where error.code == .refused {
            if let holder = try await store.lockHolder(cluster) {
                throw SlipwayError(
                    .tryAgain, at: Address(.cluster, cluster), doing: "planning the \(operation)",
                    cause: "\(holder.activity), and may be the cause of this: \(error.cause)",
                    hint: "wait for the running command, then run the same command again")
            }
            guard try await store.readState(cluster)?.serial != state.serial else { throw error }
            throw SlipwayError(
                .tryAgain, at: Address(.cluster, cluster), doing: "planning the \(operation)",
                cause: "another command changed the cluster meanwhile", hint: "run the same command again")
        }
    }

    /// Returns the error for a cluster in the middle of a move. Two stores must never both be able to change it.
    private static func isMoving(_ cluster: String, to destination: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.state, cluster), doing: "taking the lock",
            cause: "its state is being moved to \(destination), and that move did not finish",
            hint: "finish it with: \(slipway: "state move \(cluster) --to \(destination)")")
    }

    /// Tells the user to back up a newly created key, which exists nowhere else yet.
    func reportIfCreated(_ key: KeyInfo) {
        guard key.created else { return }
        say("created the key \(key.path), which encrypts all secrets: back it up; without it no cluster can be changed")
    }

    func say(_ message: Advice) {
        emit(RunEvent(saying: message, at: run.now()))
    }

    /// Returns the cluster's state, after rebuilding it if the user requested a recovery.
    /// - Parameter spec: the spec that a recovery falls back on if no machine has one.
    /// - Throws: `.notFound` when the store has no such cluster.
    func recoveredState(of name: String, spec: Cluster? = nil) async throws -> ClusterState {
        if let recovery { try await RecoverCluster(self, recovery)(name, spec: spec) }
        guard let state = try await store.readState(name) else {
            throw try await MissingCluster(name: name, context: self).error(hasSpec: spec != nil)
        }
        try await didRead(state)
        return state
    }

    /// Returns the cluster's secrets, or nil if they haven't been created yet.
    /// - Throws: `.refused` if the store has lost them.
    func secretsIfCreated(of state: ClusterState, doing: String) async throws -> [String: Secret]? {
        let secrets = try await store.readSecrets(state.name)
        try state.checkSecrets(secrets, doing: doing)
        return secrets
    }
}
