import ClusterModel
import Crypto
import HostFiles
import StateStore
import Synchronization

/// The files that a cluster's spec was applied from.
public struct SpecOrigin: Codable, Equatable, Sendable {
    /// The absolute paths, in the order of the command line. Empty if one of the files was a pipe.
    public var paths: [String]
    /// The digest of the files' contents, which shows whether they have been edited since.
    public var contentDigest: String
    /// Whether the files name a Kubernetes release. If they don't, `upgrade` doesn't contradict them.
    public var namesRelease: Bool
    /// The digest of the spec that they gave.
    var specDigest: String?

    public init(paths: [String], contents: [[UInt8]], namesRelease: Bool) {
        self.paths = paths
        self.namesRelease = namesRelease
        contentDigest = Self.digest(of: contents)
    }

    public static func digest(of contents: [[UInt8]]) -> String { SHA256.hash(data: Array(contents.joined())).hexadecimal }

    /// Returns the digest of those parts of a spec that the files decide.
    func digest(of cluster: Cluster) -> String? {
        var decided = cluster.withoutRecords
        if !namesRelease { decided.spec.kubernetesVersion = nil }
        return try? PlanFile.digest(decided)
    }

    func describes(_ cluster: Cluster) -> Bool { specDigest == digest(of: cluster) }
}

/// What the running command has learned about where specs come from. The command line chooses its advice from this.
public final class SpecOrigins: Sendable {
    private struct Stored {
        var spec: Cluster
        var origin: SpecOrigin?
    }

    private let givenOrigin = Mutex<SpecOrigin?>(nil)
    private let stored = Mutex<[String: Stored]>([:])

    public init() {}

    /// The spec files of the running command.
    public var given: SpecOrigin? {
        get { givenOrigin.withLock { $0 } }
        set { givenOrigin.withLock { $0 = newValue } }
    }

    /// Returns the files of a cluster, or nil if it has none or another command has changed its spec since they were applied.
    /// - Parameter name: nil for the only cluster that the command has read.
    public func origin(of name: String?) -> SpecOrigin? {
        stored.withLock { clusters in
            guard let name else { return clusters.count == 1 ? clusters.values.first?.origin : nil }
            return clusters[name]?.origin
        }
    }

    fileprivate func knows(_ spec: Cluster) -> Bool { stored.withLock { $0[spec.name]?.spec == spec } }

    fileprivate func record(_ origin: SpecOrigin?, for spec: Cluster) {
        let current = origin?.describes(spec) == true ? origin : nil
        stored.withLock { $0[spec.name] = Stored(spec: spec, origin: current) }
    }
}

extension OperationContext {
    /// Finds out whether the cluster is applied from files. Damaged notes are left to the commands that depend on them.
    func readOrigin(of state: ClusterState) async {
        guard let origins, !origins.knows(state.desired) else { return }
        origins.record(try? await store.notes(of: state).origin, for: state.desired)
    }

    /// Records the command's files as the origin of the stored spec. Only `apply` makes a cluster one that is applied from files.
    /// - Parameter isFromSavedPlan: whether a plan file has brought a new spec, which was read from files when the plan was created.
    func recordOrigin(in session: any StateSession, isFromSavedPlan: Bool = false) async throws {
        guard let origins, origins.given != nil || isFromSavedPlan else { return }
        let state = try await session.known()
        let known = try await store.notes(of: state).origin
        guard var origin = origins.given ?? known else { return }
        let continuesKnownOrigin = known != nil && (isFromSavedPlan || !origin.paths.isEmpty)
        guard verb == "apply" || continuesKnownOrigin else { return }
        origin.specDigest = origin.digest(of: state.desired)
        if origin != known { try await session.note(.specOrigin(origin), in: store) }
        origins.record(origin, for: state.desired)
    }

    /// Warns if a command has stored a change that the cluster's files don't have.
    func warnIfFilesUndoChange(from before: Cluster?, in session: any StateSession) async {
        guard let origins, let before, let state = await session.state, state.desired != before else { return }
        guard let origin = try? await store.notes(of: state).origin else { return }
        origins.record(origin, for: state.desired)
        guard !origin.describes(state.desired), origin.digest(of: before) != origin.digest(of: state.desired) else { return }
        // The files may have been moved, or be on another computer.
        let names = origin.paths.map { FileSystem().exists($0) ? $0 : String($0.split(separator: "/").last ?? "") }
        let files = names.isEmpty ? "a file" : names.map(\.shellWord).joined(separator: " and ")
        say("warning: cluster \(state.name) is applied from \(files); make this change there too, or the next apply -f will undo it")
    }
}
