import Addons
import ClusterModel
import Foundation

/// The objects that a release has set in the cluster. Helm takes them from one revision, but after a failure each object may be that of
/// another one, and Helm would neither remove nor revert what it doesn't know of.
struct HelmBase {
    private(set) var objects: StoredObjects
    /// Whether a revision has failed since the last one that Slipway completed.
    let followsFailure: Bool
    /// Each object's versions since then.
    private(set) var versions: [AddonRecord.Reference: [JSONValue]] = [:]
    /// The objects that the release has taken over from `manifests`, and that may be in use although it has never succeeded.
    private(set) var takenOver: Set<AddonRecord.Reference> = []
    private var manifest: String

    /// - Parameter history: the revisions, oldest first. There must be one.
    /// - Parameter checksCluster: whether to leave out the objects that are gone, even if nothing has failed.
    init(of release: HelmRelease, history: [HelmRevision], parser: HelmObjects, checksCluster: Bool = false) async throws {
        let settled = history.lastIndex { $0.isOwn && $0.hasSucceeded } ?? history.lastIndex(where: \.isDeployed)
        let recent = Array(history[(settled ?? 0)...])
        followsFailure = !recent.allSatisfy(\.hasSucceeded)
        let contents = try await (followsFailure ? recent : recent.suffix(1)).concurrentMap { try await release.content(of: $0) }
        // Old pods and patches still have these values.
        for content in contents { release.cluster.run.secretFilter.add(values: content.config ?? .null) }
        manifest = contents.last?.manifest ?? ""
        objects = try await parser.objects(in: manifest)
        var trusted: Set<AddonRecord.Reference> = []
        for (index, content) in contents.enumerated() {
            let parsed = try await parser.objects(in: content.manifest ?? "")
            for object in parsed.outline {
                let identity = AddonRecord.Reference(object).identity
                versions[identity, default: []].append(followsFailure || checksCluster ? try parsed.completing(object) : object)
                if index == 0, settled != nil { trusted.insert(identity) }
            }
        }
        guard followsFailure || checksCluster else { return }
        let sorted = versions.sorted { $0.key.title < $1.key.title }
        let lives = try await sorted.compactMap(\.value.last).concurrentMap { try await release.cluster.get($0) }
        manifest = ""
        for case (let (identity, all), let live?) in zip(sorted, lives) {
            // A failed revision may never have created the object, so that this one is someone else's.
            guard live.helmRelease.map({ $0 == release.id }) ?? trusted.contains(identity) else { continue }
            if live.addon != nil { takenOver.insert(identity) }
            let json = try JSONEncoder.stable().encode(live.limited(to: all).withStringData)
            manifest += "---\n\(String(decoding: json, as: UTF8.self))\n"
        }
        objects = try await parser.objects(in: manifest)
    }

    /// Stores the objects in the newest revision, and makes Helm start from that.
    /// - Parameter upcoming: a manifest that Slipway applies in part before Helm has recorded it.
    func record(in release: HelmRelease, upcoming: String = "") async throws {
        let history = try await release.history()
        guard let newest = history.last else { return }
        try await release.change(newest, manifest: manifest + upcoming)
        for revision in history where revision.isDeployed && revision != newest { try await release.change(revision, status: "superseded") }
    }
}
