import AWSAPI
public import ClusterModel
import Foundation

/// A store under a prefix of an S3 or S3-compatible bucket.
///
///     PREFIX/CLUSTER/state.json                 the state document, replaced by compare-and-swap
///                    journal/.../000000000042.jsonl   later changes, in immutable segments
///                    secrets.enc                the secrets, encrypted
///                    lock.json                  the lock's current or last holder
///                    history/                   the last ten state documents, and a copy of the secrets
///                    runs/RUN/000001.jsonl      the log of each run, in parts
///
/// Conditional writes detect concurrent writers. The lock only keeps them from running into that conflict.
public struct S3StateStore: StateStore {
    public let bucket: String
    /// The key prefix, without leading or trailing slashes. May be empty.
    public let prefix: String
    public let key: SecretsKey
    let context: RunContext
    let objects: any ObjectStore
    let sightings = LockSightings()
    /// How long a lock stays valid after its last renewal.
    var lease = S3StateStore.standardLease
    var clock: @Sendable () -> Duration = { BootClock.now() }
    /// The journal is folded during a run once it has more segments than this, or exceeds both `foldingSize` and four times the document's
    /// size.
    var foldingSegments = 128
    var foldingSize = 8 << 20

    public static let standardLease = Duration.seconds(90)
    static let leaseVariable = "SLIPWAY_S3_LEASE"

    /// Creates a store without any I/O.
    /// - Parameter environment: The source of credentials, region and endpoint; nil for the process's environment.
    /// - Throws: `.usage` for an invalid lease length.
    public init(
        bucket: String, prefix: String, key: SecretsKey = SecretsKey(keyFile: .standard()), environment: [String: String]? = nil,
        context: RunContext = .live
    ) throws {
        let environment = environment ?? ProcessInfo.processInfo.environment
        self.init(
            bucket: bucket, prefix: prefix, key: key, context: context,
            objects: LazyBucket(bucket, environment: environment, context: context))
        lease = try Self.lease(environment) ?? lease
    }

    /// The allowed lease lengths in seconds. One slow response could lose a shorter lease.
    private static let leases = 2.0...3600.0

    private static func lease(_ environment: [String: String]) throws -> Duration? {
        guard let text = environment[leaseVariable], !text.isEmpty else { return nil }
        guard let seconds = Double(text), leases.contains(seconds) else {
            throw SlipwayError(
                .usage, doing: "opening the store", cause: "$\(leaseVariable) is '\(text)'",
                hint: "set it to between 2 and 3600 seconds, or unset it: the default is \(Int(standardLease / .seconds(1)))")
        }
        return .seconds(seconds)
    }

    init(bucket: String, prefix: String, key: SecretsKey, context: RunContext, objects: any ObjectStore) {
        self.bucket = bucket
        self.prefix = prefix
        self.key = key
        self.context = context
        self.objects = objects
    }

    public var location: String { "s3://\(bucket)" + (prefix.isEmpty ? "" : "/\(prefix)") }

    func url(_ key: String) -> String { "s3://\(bucket)/\(key)" }

    private var root: String { prefix.isEmpty ? "" : "\(prefix)/" }

    func keys(_ cluster: String) throws -> ClusterKeys {
        try FileName.check(cluster, "cluster")
        return ClusterKeys(root: "\(root)\(cluster)/")
    }

    // MARK: Reading

    public func clusters() async throws -> [String] {
        let names = try await objects.list(root, delimiter: "/").prefixes.map { String($0.dropFirst(root.count).dropLast()) }
        return try await names.concurrentMap(atOnce: names.count) { name -> String? in
            guard let keys = try? keys(name) else { return nil }
            return try await hasCluster(keys) ? name : nil
        }.compactMap(\.self).sorted()
    }

    private func hasCluster(_ keys: ClusterKeys) async throws -> Bool {
        let listing = try await objects.list(keys.root, delimiter: "/")
        guard let state = listing.entries.first(where: { $0.key == keys.state }) else {
            return try await !traces(keys).isEmpty
        }
        guard state.size <= Tombstone.largest, let object = try await objects.get(keys.state) else { return true }
        return !Tombstone.matches(object.bytes)
    }

    public func readState(_ cluster: String) async throws -> ClusterState? {
        let keys = try keys(cluster)
        switch try await load(keys, name: cluster) {
        case .state(let loaded): return loaded.document.state
        case .removed: return nil
        case .nothing:
            if let loss = try await loss(keys, name: cluster) { throw loss }
            return nil
        }
    }

    public func readSecrets(_ cluster: String) async throws -> [String: Secret]? {
        guard let object = try await objects.get(try keys(cluster).secrets) else { return nil }
        return try await open(object.bytes, cluster: cluster, lineage: nil)
    }

    public func runs(_ cluster: String) async throws -> [String] {
        let keys = try keys(cluster)
        return try await objects.list(keys.runs, delimiter: "/").prefixes.map { String($0.dropFirst(keys.runs.count).dropLast()) }.sorted()
    }

    public func runEvents(_ cluster: String, run: String) async throws -> [RunEvent] {
        let parts = try await parts(ofRun: run, of: cluster).map(\.key)
        guard !parts.isEmpty else { throw SlipwayError.noSuchRun(run, of: cluster) }
        return StateCoding.events(in: try await objects.get(parts).flatMap { $0?.bytes ?? [] })
    }

    public func runExcerpt(_ cluster: String, run: String) async throws -> RunExcerpt {
        let parts = try await parts(ofRun: run, of: cluster).map { entry in
            RunExcerpt.Part(size: entry.size) { try await objects.get(entry.key, from: $0, count: $1) ?? [] }
        }
        guard let head = parts.first, let tail = parts.last else { throw SlipwayError.noSuchRun(run, of: cluster) }
        return try await RunExcerpt(head: head, tail: tail)
    }

    private func parts(ofRun run: String, of cluster: String) async throws -> [S3Entry] {
        let keys = try keys(cluster)
        try FileName.check(run, "run")
        return try await objects.list(keys.run(run), delimiter: nil).entries.sorted { $0.key < $1.key }
    }
}
