public import ClusterModel

/// The result of a restore drill that passed.
public struct BackupReport: Codable, Sendable, Equatable {
    /// The names of the objects of one kind in one namespace that a restore would change.
    public struct Difference: Codable, Sendable, Equatable {
        /// Nil for cluster-scoped objects.
        public var namespace: String?
        public var kind: String
        /// Objects that only the cluster has. One that was deleted and created again is both lost and brought back.
        public var lost: [String] = []
        /// Objects that only the backup has.
        public var broughtBack: [String] = []
        /// Objects that were written after the backup, even if only their status changed.
        public var reverted: [String] = []
    }

    /// A second backup that passed.
    public struct Durable: Codable, Sendable, Equatable {
        public var backup: String
        public var source: String
        public var objects: Int
        public var secrets: Int
    }

    public var cluster: String
    public var backup: String
    /// The store, bucket, machine or file that the backup was read from.
    public var source: String
    public var kubernetesVersion: KubernetesVersion
    /// The number of objects in the backup, including its Secrets.
    public var objects: Int
    /// The number of Secrets, all of which were decrypted.
    public var secrets: Int
    /// The reason why the backup wasn't compared with the cluster. If it is set, every object counts as brought back.
    public var notCompared: String?
    public var differences: [Difference]
    /// The kinds that one side couldn't list, each with the reason.
    public var skippedKinds: [String: String]
    public var seconds: Double
    /// The newest backup that would survive the machines, if `backup` wouldn't and the user named none.
    public var durable: Durable?
}

extension ObjectInventory {
    /// The drill's API server adds its own certificate authority to this object.
    private static let rewrittenByDrill = Key(kind: "ConfigMap", namespace: "kube-system", name: "extension-apiserver-authentication")

    var secretCount: Int { objects.keys.count { $0.kind == "Secret" } }

    /// Returns the changes that restoring these objects over `live` would make, ordered by namespace and kind.
    func differences(from live: ObjectInventory) -> [BackupReport.Difference] {
        var found: [Key: BackupReport.Difference] = [:]
        func add(_ key: Key, to list: WritableKeyPath<BackupReport.Difference, [String]>) {
            let group = Key(kind: key.kind, namespace: key.namespace, name: "")
            found[group, default: BackupReport.Difference(namespace: key.namespace, kind: key.kind)][keyPath: list].append(key.name)
        }
        let keys = Set(objects.keys).union(live.objects.keys).filter { unlisted[$0.kind] == nil && live.unlisted[$0.kind] == nil }
        for key in keys.sorted(by: { $0.name < $1.name }) {
            let old = objects[key]
            let new = live.objects[key]
            if let old, let new, old.uid == new.uid {
                if old != new, key != Self.rewrittenByDrill { add(key, to: \.reverted) }
                continue
            }
            if new != nil { add(key, to: \.lost) }
            if old != nil { add(key, to: \.broughtBack) }
        }
        return found.values.sorted { ($0.namespace ?? "", $0.kind) < ($1.namespace ?? "", $1.kind) }
    }
}
