import Bootstrap
public import ClusterModel

/// How a Helm release differs from the spec.
public enum HelmStatus: Sendable, Equatable {
    case installed
    case missing
    /// The release exists, and Slipway didn't install it.
    case toAdopt
    /// The entry has changed.
    case outdated
    case changedOutside(revision: Int)
    /// Slipway's last attempt failed or was interrupted.
    case unfinished(revision: Int)
    /// Someone else's Helm is at work on it, or was killed.
    case busy(status: String)
    case toUninstall
    /// The entry has `managed: false`, and the release still has Slipway's labels.
    case toDisown
    case unmanaged

    /// - Parameter entry: nil if the spec doesn't list the release.
    public init(of entry: ManifestSpec?, newest: HelmRevision?, apiHost: String?) {
        guard let entry, entry.helm.managed != false else {
            self = newest?.isManaged != true ? .unmanaged : entry == nil ? .toUninstall : .toDisown
            return
        }
        guard let newest, !newest.isUninstalled else {
            self = .missing
            return
        }
        if newest.isPending, !newest.isInterrupted {
            self = .busy(status: newest.status)
        } else if !newest.isManaged {
            self = .toAdopt
        } else if !newest.isOwn, !newest.isResult(of: .uninstall) {
            self = .changedOutside(revision: newest.number)
        } else if !newest.isDeployed || !newest.isOwn {
            self = .unfinished(revision: newest.number)
        } else {
            let hasAddress = newest[.apiHost] == nil || newest[.apiHost] == apiHost.map(Self.label(forAPIHost:))
            self = newest[.digest] == entry.objectsID && hasAddress ? .installed : .outdated
        }
    }

    /// Returns the status of each release that the spec lists or that Slipway manages. Those that left the spec come first, in the order
    /// to uninstall them in.
    public static func all(in spec: ClusterSpec, releases: [String: HelmRevision]?, state: ClusterState) -> [(
        id: String, status: HelmStatus
    )] {
        let entries = spec.helmReleases ?? []
        let listed = Set(entries.map(\.releaseID))
        func rank(_ revision: HelmRevision) -> (Int, String) { (revision[.position].flatMap { Int($0) } ?? 0, revision.id) }
        let gone = (releases ?? [:]).values.filter { $0.isManaged && !listed.contains($0.id) }.sorted { rank($0) > rank($1) }
        // A restore brings back the labels of a release that was let go.
        let letGo = state.unmanagedReleases(following: spec)
        return gone.map { ($0.id, letGo.contains($0.id) ? .toDisown : .toUninstall) }
            + entries.map { ($0.releaseID, HelmStatus(of: $0, newest: releases?[$0.releaseID], apiHost: state.network?.apiAddress)) }
    }

    /// An address may be too long for a label.
    public static func label(forAPIHost host: String) -> String { ClusterManifests.digest(of: [.string(host)]).abbreviated }

    public var matchesSpec: Bool { self == .installed || self == .unmanaged }
    public var needsHelm: Bool { !matchesSpec && self != .toDisown }

    /// The status in a few words.
    public var summary: String {
        switch self {
        case .installed: "installed"
        case .missing: "not installed"
        case .toAdopt: "installed outside Slipway"
        case .outdated: "differs from the spec"
        case .changedOutside(let revision): "upgraded or rolled back outside Slipway, in revision \(revision)"
        case .unfinished(let revision): "revision \(revision) failed or was interrupted"
        case .busy(let status): "\(status), outside Slipway"
        case .toUninstall: "not in the spec"
        case .toDisown: "still managed by Slipway"
        case .unmanaged: "not managed"
        }
    }
}
