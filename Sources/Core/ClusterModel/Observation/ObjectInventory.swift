/// The identity and version of every object that an API server stores, except Events and Leases, which expire by themselves.
public struct ObjectInventory: Sendable, Equatable {
    public struct Key: Sendable, Hashable {
        /// The kind, followed by its API group unless that is the core group: `Secret`, `Deployment.apps`.
        public var kind: String
        /// Nil for a cluster-scoped object.
        public var namespace: String?
        public var name: String

        public init(kind: String, namespace: String?, name: String) {
            self.kind = kind
            self.namespace = namespace
            self.name = name
        }
    }

    public struct Version: Sendable, Equatable {
        public var uid: String?
        public var resourceVersion: String?

        public init(uid: String?, resourceVersion: String?) {
            self.uid = uid
            self.resourceVersion = resourceVersion
        }
    }

    public var objects: [Key: Version]
    /// The kinds that the server refused to list, each with the reason.
    public var unlisted: [String: String]

    public init(objects: [Key: Version] = [:], unlisted: [String: String] = [:]) {
        self.objects = objects
        self.unlisted = unlisted
    }
}

/// A `ClusterAccess` that can list objects of all kinds.
public protocol InventorySource: Sendable {
    /// Reads only metadata, and sends no request for an aggregated API, whose objects aren't in the cluster's etcd.
    func inventory() async throws -> ObjectInventory
}
