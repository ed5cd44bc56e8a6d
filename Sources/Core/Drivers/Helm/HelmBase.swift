import Addons
import ClusterModel
import Foundation

/// The objects that a release has set in the cluster. Helm takes them from one revision, but after a failure each object may be that of
/// another one, and Helm would neither remove nor revert what it doesn't know of.
struct HelmBase {
    private(set) var objects: StoredObjects
    /// Whether the objects come from the cluster, so that Helm has to be told of them.
    private(set) var isRebuilt = false
    /// The last revision that Slipway completed, and all later ones.
    private(set) var revisions: [StoredObjects] = []
    /// The objects that the release has taken over from `manifests`, and that may be in use although it has never succeeded.
    private(set) var takenOver: Set<AddonRecord.Reference> = []
    private let hasSucceeded: Bool
    private let parser: HelmObjects
    private var documents: [JSONValue] = []

    /// - Parameter history: the revisions, oldest first. There must be one.
    init(of release: HelmRelease, history: [HelmRevision], parser: HelmObjects) async throws {
        let settled = history.lastIndex { $0.isOwn && $0.hasSucceeded } ?? history.lastIndex(where: \.isDeployed)
        let recent = Array(history[(settled ?? 0)...])
        for content in try await recent.concurrentMap({ try await release.content(of: $0) }) {
            // Old pods and patches still have these values.
            release.cluster.run.secretFilter.add(values: content.config ?? .null)
            revisions.append(try await parser.objects(in: content.manifest ?? ""))
        }
        self.parser = parser
        hasSucceeded = settled != nil
        objects = revisions[revisions.count - 1]
        if !recent.allSatisfy(\.hasSucceeded) { try await rebuild(from: release) }
    }

    /// Takes the objects from the cluster, without those that are gone or someone else's.
    mutating func rebuild(from release: HelmRelease) async throws {
        guard !isRebuilt else { return }
        let all = try revisions.flatMap { revision in try revision.outline.map(revision.completing) }
        let versions = Dictionary(grouping: all) { AddonRecord.Reference($0).identity }.sorted { $0.key.title < $1.key.title }
        let lives = try await versions.compactMap(\.value.last).concurrentMap { try await release.cluster.get($0) }
        let settled = hasSucceeded ? revisions[0].lastingObjects : [:]
        for case (let (identity, all), let live?) in zip(versions, lives) {
            // A failed revision may never have created the object.
            guard live.helmRelease.map({ $0 == release.id }) ?? (settled[identity] != nil) else { continue }
            if live.addon != nil { takenOver.insert(identity) }
            documents.append(live.limited(to: all).withStringData)
        }
        objects = try await parser.objects(in: Self.manifest(of: documents))
        isRebuilt = true
    }

    /// Prepares for the cases in which Helm would go wrong even after a success.
    mutating func prepare(for new: StoredObjects, in release: HelmRelease) async throws {
        let wanted = new.lastingObjects
        // Helm deletes an object that leaves the chart, even if it has been handed over to another release.
        let leaving = objects.outline.filter { wanted[AddonRecord.Reference($0).identity] == nil }
        let owners = try await leaving.concurrentMap { try await release.cluster.get($0)?.helmRelease }
        // Kubernetes fills a removed `serviceAccountName` in again from `serviceAccount`, which Helm doesn't know of. A rollback
        // may therefore have left one.
        let withAccount = revisions.flatMap(\.outline).filter(\.hasServiceAccount).map { AddonRecord.Reference($0).identity }
        let losingAccount = Set(withAccount.filter { wanted[$0]?.hasServiceAccount == false })
        guard owners.contains(where: { $0 != nil && $0 != release.id }) || !losingAccount.isEmpty else { return }
        try await rebuild(from: release)
        documents = documents.map { losingAccount.contains(AddonRecord.Reference($0).identity) ? $0.withOldServiceAccountField : $0 }
    }

    /// Stores the rebuilt objects in the newest revision, and makes Helm start from that.
    /// - Parameter upcoming: a manifest that Slipway applies in part before Helm has recorded it.
    func record(in release: HelmRelease, upcoming: String = "") async throws {
        guard isRebuilt else { return }
        let history = try await release.history()
        guard let newest = history.last else { return }
        try await release.change(newest, manifest: Self.manifest(of: documents) + upcoming)
        for revision in history where revision.isDeployed && revision != newest { try await release.change(revision, status: "superseded") }
    }

    private static func manifest(of documents: [JSONValue]) throws -> String {
        try documents.map { "---\n\(String(decoding: try JSONEncoder.stable().encode($0), as: UTF8.self))\n" }.joined()
    }
}

extension JSONValue {
    private static let waysToPods = ["spec", "template", "jobTemplate"]

    fileprivate var hasServiceAccount: Bool {
        self["serviceAccountName"]?.text?.isEmpty == false || Self.waysToPods.contains { self[$0]?.hasServiceAccount == true }
    }

    fileprivate var withOldServiceAccountField: JSONValue {
        var result = members
        result["serviceAccount"] = result["serviceAccountName"]
        for key in Self.waysToPods where result[key]?.hasServiceAccount == true { result[key] = result[key]?.withOldServiceAccountField }
        return .object(result)
    }
}
