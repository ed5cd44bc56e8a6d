import Bootstrap
import ClusterModel

/// A Kubernetes API that a client has used since the API servers started, and that a later release removes.
struct RemovedAPI: Hashable, Comparable, CustomStringConvertible {
    /// The API version and resource, such as `policy/v1beta1 podsecuritypolicies`.
    var resource: String
    var minor: Int

    var description: String { "\(resource) (removed in 1.\(minor))" }

    static func < (left: Self, right: Self) -> Bool { (left.minor, left.resource) < (right.minor, right.resource) }

    static let metric = "apiserver_requested_deprecated_apis"

    /// Returns the APIs that the metrics report as used, and that are removed in `minor` or earlier.
    static func inUse(_ metrics: String, upTo minor: Int) -> Set<RemovedAPI> {
        var found: Set<RemovedAPI> = []
        for labels in APIServerMetrics.samples(of: metric, in: metrics).map(\.labels) {
            guard let removed = labels["removed_release"].flatMap(minorVersion), removed <= minor else { continue }
            guard let version = labels["version"], let resource = labels["resource"] else { continue }
            let group = labels["group"] ?? ""
            let apiVersion = group.isEmpty ? version : "\(group)/\(version)"
            found.insert(RemovedAPI(resource: "\(apiVersion) \(resource)", minor: removed))
        }
        return found
    }

    /// Returns 25 for `1.25`, and nil for text of any other form.
    private static func minorVersion(of release: String) -> Int? {
        let parts = release.split(separator: ".")
        guard parts.count == 2, parts[0] == "1" else { return nil }
        return Int(parts[1])
    }
}
