/// One revision of a Helm release, from the labels of the Secret in which Helm stores it.
///
/// Slipway's own record of a release is in those labels too, so Helm writes both at once.
public struct HelmRevision: Codable, Sendable, Equatable {
    public enum Label: String, CaseIterable, Sendable {
        /// What Slipway last did, and to which revision, such as `upgrade-4`. Helm copies labels to later revisions, so the number tells
        /// Slipway's revisions from those of others.
        case operation = "slipway.dev/operation"
        /// The `objectsID` of the entry.
        case digest = "slipway.dev/digest"
        /// A digest of the API's address, if the values have it.
        case apiHost = "slipway.dev/api-host"
        /// The entry's position in the spec. Releases are uninstalled in reverse order.
        case position = "slipway.dev/position"
    }

    public enum Operation: String, Sendable {
        case install, upgrade, uninstall

        public func label(of revision: Int) -> String { "\(rawValue)-\(revision)" }
    }

    /// The API path that lists the newest revision of every release, and few others.
    public static let listPath = "/api/v1/secrets?labelSelector=owner%3Dhelm,status!%3Dsuperseded"

    public var namespace: String
    public var name: String
    public var number: Int
    /// Helm's word for it, such as `deployed`, `failed` or `pending-upgrade`.
    public var status: String
    private var labels: [String: String]

    /// Returns nil unless the metadata is that of a release's Secret.
    public init?(metadata: JSONValue) {
        let all = (metadata["labels"]?.members ?? [:]).compactMapValues(\.text)
        guard let namespace = metadata["namespace"]?.text, let name = all["name"], let number = all["version"].flatMap({ Int($0) }),
            let status = all["status"], metadata["name"]?.text == "sh.helm.release.v1.\(name).v\(number)"
        else { return nil }
        self.namespace = namespace
        self.name = name
        self.number = number
        self.status = status
        labels = all.filter { Label(rawValue: $0.key) != nil }
    }

    /// Returns the newest revision of each release, by `id`.
    public static func newest(among metadata: [JSONValue]) -> [String: HelmRevision] {
        Dictionary(metadata.compactMap(HelmRevision.init(metadata:)).map { ($0.id, $0) }) { $0.number > $1.number ? $0 : $1 }
    }

    public subscript(label: Label) -> String? { labels[label.rawValue] }

    public var id: String { "\(namespace)/\(name)" }
    /// The API path of the Secret.
    public var path: String { "/api/v1/namespaces/\(namespace)/secrets/sh.helm.release.v1.\(name).v\(number)" }

    public var isDeployed: Bool { status == "deployed" }
    public var hasSucceeded: Bool { isDeployed || status == "superseded" }
    /// Whether only the release's history is left.
    public var isUninstalled: Bool { status == "uninstalled" }
    public var isManaged: Bool { self[.operation] != nil && !isUninstalled }

    /// Returns whether Slipway has done or begun this with this very revision.
    public func isResult(of operation: Operation) -> Bool { self[.operation] == operation.label(of: number) }

    /// Whether Slipway created or adopted this revision.
    public var isOwn: Bool { isResult(of: .install) || isResult(of: .upgrade) }
    /// Whether Slipway's first installation has yet to succeed. An upgrade would skip the hooks that it still needs.
    public var isUnfinishedInstall: Bool { isResult(of: .install) && !isDeployed }
    /// Whether Helm is at work on the revision, or was killed.
    public var isPending: Bool { status.hasPrefix("pending-") || status == "uninstalling" }
    /// Whether the pending work is Slipway's. Whoever holds the cluster's lock then knows that it has ended.
    public var isInterrupted: Bool { status == "uninstalling" ? isResult(of: .uninstall) : isPending && isOwn }
}
