import Bootstrap
import ClusterModel

/// A Kubernetes API that a client has used since the API servers started, and that a later release removes.
struct RemovedAPI: Hashable, Comparable, CustomStringConvertible {
    /// The API version and resource, such as `policy/v1beta1 podsecuritypolicies`.
    var resource: String
    var minor: Int

    var description: String { "\(resource) (removed in 1.\(minor))" }

    static func < (left: Self, right: Self) -> Bool { (left.minor, left.resource) < (right.minor, right.resource) }

    private static let metric = DeprecatedAPIMetrics.name + "{"

    /// Returns the APIs that the metrics report as used, and that are removed in `minor` or earlier.
    static func inUse(_ metrics: String, upTo minor: Int) -> Set<RemovedAPI> {
        var found: Set<RemovedAPI> = []
        for line in metrics.split(separator: "\n") where line.hasPrefix(metric) && !line.hasSuffix(" 0") {
            var labels: [String: String] = [:]
            for match in line.matches(of: /([a-z_]+)="([^"]*)"/) { labels[String(match.1)] = String(match.2) }
            guard let release = labels["removed_release"]?.split(separator: "."), release.count == 2, release[0] == "1",
                let removed = Int(release[1]), removed <= minor, let version = labels["version"], let resource = labels["resource"]
            else { continue }
            let group = labels["group"].flatMap { $0.isEmpty ? nil : "\($0)/" } ?? ""
            found.insert(RemovedAPI(resource: "\(group)\(version) \(resource)", minor: removed))
        }
        return found
    }
}
