public import ClusterModel

import struct Foundation.Date

/// A namespace that is being deleted.
public struct EndingNamespace: Sendable {
    /// An object whose finalizers keep the namespace from going.
    public struct Blocker: Sendable {
        /// `PLURAL` or `PLURAL.GROUP`.
        var resource: String
        var name: String
        var finalizers: [String]

        /// Returns nil if the object has no finalizers.
        public init?(resource: String, metadata: JSONValue) {
            finalizers = metadata["finalizers"]?.elements.compactMap(\.text) ?? []
            guard let name = metadata["name"]?.text, !finalizers.isEmpty else { return nil }
            self.resource = resource
            self.name = name
        }
    }

    public let name: String
    /// The Unix time of the request to delete it.
    let since: Int
    /// What the namespace controller says is left, or has failed.
    let reasons: [String]
    /// The resources that it still has objects of, as `PLURAL` or `PLURAL.GROUP`.
    public let resources: [String]
    /// The namespace itself, if it has finalizers besides Kubernetes' own.
    let own: Blocker?
    public var blockers: [Blocker] = []

    /// Returns nil for a namespace that isn't being deleted.
    public init?(_ object: JSONValue) {
        guard let metadata = object["metadata"], let name = metadata["name"]?.text,
            let time = metadata["deletionTimestamp"]?.text.flatMap({ try? Date($0, strategy: .iso8601) })
        else { return nil }
        let conditions = (object["status"]?["conditions"]?.elements ?? []).filter { $0["status"] == "True" }
        // For example: Some resources are remaining: configmaps. has 1 resource instances, jobs.batch has 2 resource instances
        let remaining = conditions.first { $0["type"] == "NamespaceContentRemaining" }?["message"]?.text ?? ""
        self.name = name
        since = Int(time.timeIntervalSince1970)
        let foreign = (object["spec"]?["finalizers"]?.elements ?? []).compactMap(\.text).filter { $0 != "kubernetes" }
        reasons = conditions.compactMap { $0["message"]?.text } + foreign.map { "its spec has the finalizer \($0)" }
        resources = remaining.matches(of: /([a-z0-9-]+)\.([a-z0-9.-]*) has \d+ resource/).map {
            $0.2.isEmpty ? "\($0.1)" : "\($0.1).\($0.2)"
        }
        own = Blocker(resource: "namespace", metadata: metadata)
    }
}
