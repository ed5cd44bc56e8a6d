public import ClusterModel

/// Exclusive write access to one cluster's state. Holds the cluster's lock until `release`.
public protocol StateSession: Sendable {
    var cluster: String { get }
    var owner: LockInfo { get }

    /// The state with all durable changes applied. Nil before `create` and after `remove`.
    var state: ClusterState? { get async }

    /// The sorted IDs of the steps that the cluster's last run started and didn't finish.
    var unfinishedSteps: [String] { get async }

    /// Creates the cluster's state. Throws `.exists` if it has one, and `.refused` if its state document is missing but other files remain.
    func create(_ initial: ClusterState) async throws

    /// How long the lock stays valid after its last renewal; nil for a lock that lasts exactly as long as its process.
    var leaseLength: Duration? { get }

    /// Ensures that the lock is held for the duration of `call`, or half the lease if that is shorter. Call this before every external
    /// change.
    /// - Throws: `.tryAgain` if the lock is lost. Nothing may be changed after that.
    func ensureHeld(for call: Duration) async throws

    /// Re-creates the cluster's state from recovered data, setting aside any leftover files. Serials continue from the highest backup. The
    /// secrets are saved first, so that a crash leaves a lost state instead of a state without secrets.
    ///
    /// An existing state is replaced only by one with the same lineage and a higher serial, as after the store was restored from an older
    /// copy. Throws `.exists` otherwise.
    @discardableResult
    func rebuild(_ state: ClusterState, secrets: [String: Secret]) async throws -> KeyInfo

    /// Makes a change durable before returning. Concurrent calls share one sync, and changes apply in submission order. After a failure,
    /// all later calls fail and the stored state ends before the failed change.
    func record(_ change: StateChange) async throws

    /// Records a run's progress. `stepStarted` and `runStarted` are durable on return. A `stepDone` may be lost in a power failure, or on
    /// S3 in a crash, which only means that the step is checked again. Marks are discarded after `remove`.
    func journal(_ mark: JournalMark) async throws

    /// Folds the journal into the state document. The replaced document joins the history of the last ten.
    func checkpoint() async throws

    /// Returns the key that encrypts secrets, creating one if no secrets in this store need an existing key. If `created` is set, the
    /// caller should remind the user to back the key up.
    @discardableResult
    func prepareKey() async throws -> KeyInfo

    /// Returns the last saved secrets, or nil if there are none.
    func secrets() async throws -> [String: Secret]?

    /// Replaces all secrets durably. Requires a state, because secrets are bound to its lineage.
    @discardableResult
    func saveSecrets(_ secrets: [String: Secret]) async throws -> KeyInfo

    /// Opens the log of one run. Logs outlive the cluster. `id` may contain letters, digits, `.`, `_` and `-`.
    func runLog(_ id: String) async throws -> any RunLog

    /// Removes the cluster's state, journal, backups and secrets. The removal is atomic even across a crash.
    func remove() async throws

    /// Folds the journal and releases the lock. The session can't be used afterwards; releasing twice does nothing.
    func release() async

    /// Gives up the lock without any cleanup, as if the process had died.
    func abandon() async
}

extension StateSession {
    public var leaseLength: Duration? { nil }
    public func ensureHeld(for call: Duration) async throws {}
}

/// The log of one run's events, with one JSON object per line.
public protocol RunLog: Sendable {
    /// Appends an event without waiting. A write failure never fails the run.
    func append(_ event: RunEvent)

    /// Waits until all events are durable, and returns the failure if there was one.
    @discardableResult
    func close() async -> SlipwayError?
}

/// A description of a key that was found or created. It contains nothing secret.
public struct KeyInfo: Sendable, Equatable {
    /// An identifier that doesn't reveal the key.
    public var id: String
    /// The key's location.
    public var path: String
    /// True if the key was just created, and so has no backup yet.
    public var created: Bool
}
