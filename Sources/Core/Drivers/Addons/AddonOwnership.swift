public import Addons
public import ClusterModel

/// Decides which objects in the cluster belong to an add-on. Objects are read right before they are changed or deleted.
public struct AddonOwnership: Sendable {
    static let builtInNamespaces: Set<String> = ["default", "kube-system", "kube-public", "kube-node-lease"]
    /// The annotation on a namespace that was created only because an entry's objects are in it. Any add-on may adopt it.
    static let createdForAnnotation = "slipway.dev/created-for"

    let name: String
    let state: ClusterState
    let cluster: RetryingAccess

    /// - Parameter state: The state whose spec decides which objects are wanted.
    public init(name: String, state: ClusterState, access: any ClusterAccess, run: RunContext) {
        self.name = name
        self.state = state
        cluster = RetryingAccess(access: access, run: run)
    }

    /// The add-on's entry in `manifests`, if it is the user's.
    var entry: ManifestSpec? { state.desired.spec.manifests?.first { $0.name == name } }

    /// Checks that the add-on may apply the objects. It can adopt objects that Kubernetes created or that another add-on no longer wants,
    /// but not ones installed by other means.
    /// - Returns: The live version of the objects that already exist.
    /// - Throws: `.refused` if the add-on may not change some of them.
    @discardableResult
    public func check(_ objects: [JSONValue]) async throws -> [AddonRecord.Reference: JSONValue] {
        var present: [AddonRecord.Reference: JSONValue] = [:]
        var foreign: [(reference: AddonRecord.Reference, live: JSONValue)] = []
        for object in objects {
            guard let there = try await cluster.get(object) else { continue }
            let reference = AddonRecord.Reference(object)
            present[reference] = there
            let owner = there.addon
            if owner == name || owner == nil && reference.isCreatedByKubernetes(there) { continue }
            if owner == nil, there["metadata"]?["annotations"]?[Self.createdForAnnotation] != nil { continue }
            // The spec is invalid unless stored entries that share a CRD agree on it.
            if let owner, object.isDefinition, entry?.isStored == true,
                state.desired.spec.manifests?.contains(where: { $0.name == owner }) == true
            {
                continue
            }
            if let owner, try !wanted(by: { $0 == owner }).contains(where: { reference.mayBeSameObject(of: $0, there) }) { continue }
            foreign.append((reference, there))
        }
        guard let (reference, there) = foreign.first else { return present }
        var hint: Advice =
            "to keep what was installed by other means, remove \(name) from the spec; to hand the object over: "
            + "\(state.kubectl) label \(reference.option)\(reference.kind.lowercased()) \(reference.name) \(Addon.label)=\(name)"
        if let release = foreign.lazy.compactMap(\.live.helmRelease).first {
            hint = "to adopt the Helm release \(release), list its chart in helmReleases; " + hint
        } else if there.isDefinition, entry?.settings.chart != nil {
            hint = "to use the CRDs that the cluster has, set crds: skip; " + hint
        }
        let others = TerminalText.listed(foreign.dropFirst().map(\.reference.title), atMost: 10)
        throw SlipwayError(
            .refused, doing: "installing the add-on",
            cause: "the cluster has a \(reference.title) that \(there.addon.map { "belongs to \($0)" } ?? "Slipway did not create")"
                + (foreign.count > 1 ? ", and also \(others)" : ""), hint: hint)
    }

    /// Returns the objects that left the add-on earlier and were kept.
    func keptObjects() async throws -> [AddonRecord.Reference] {
        guard Addon.keepsData(name) else { return [] }
        let record = try await cluster.get(path: AddonRecord.path(of: name, kept: true))
        return record.flatMap { AddonRecord($0, cluster: state.identity, kept: true) }?.objects ?? []
    }

    /// An object that is no longer part of the add-on.
    public struct Leftover: Sendable {
        public enum Fate: Sendable {
            case deleted
            /// Deleting the object also deletes user data.
            case deletedWithData
            /// The object is only deleted if the plan lists it, because the side effects are unknown.
            case keptUnlessListed
            /// Likewise, for an object of a stored entry that is known to hold data.
            case dataKeptUnlessListed
            /// Kubernetes needs the object, so only the fields that the add-on set are removed.
            case isReleased
        }

        public var reference: AddonRecord.Reference
        public var fate: Fate
        /// The live object.
        var object: JSONValue
    }

    /// Decides what to do with objects that are no longer part of the add-on. Omits namespaces, the volumes and definitions of
    /// entries that aren't stored, objects that changed owner, and objects that are still wanted by another add-on, by a Helm release or
    /// under another API version.
    public func leftovers(of references: [AddonRecord.Reference]) async throws -> [Leftover] {
        guard !references.isEmpty else { return [] }
        let entries = state.desired.spec.helmReleases ?? []
        let wanted = try wanted { _ in true } + entries.flatMap(Manifests.outline).map(AddonRecord.Reference.init)
        return try await references.concurrentMap { reference -> Leftover? in
            guard let there = try await cluster.get(reference.object), there.addon == name else { return nil }
            // A Helm release has taken the object over.
            if let release = there.helmRelease, entries.contains(where: { $0.releaseID == release }) { return nil }
            for namesake in wanted where reference.mayBeSameObject(of: namesake, there) {
                if try await cluster.get(namesake.object)?["metadata"]?["uid"] == there["metadata"]?["uid"] { return nil }
            }
            let isReleased = reference.isCreatedByKubernetes(there)
            if !isReleased, there["metadata"]?["annotations"]?[Addon.keepAnnotation] != nil {
                return Leftover(reference: reference, fate: .dataKeptUnlessListed, object: there)
            }
            if reference.holdsData, Addon.keepsData(name), !isReleased { return nil }
            let fate: Leftover.Fate =
                isReleased
                ? .isReleased
                : reference.isCustom && !Addon.isDefault(name) ? .keptUnlessListed : there.deletesClaims ? .deletedWithData : .deleted
            return Leftover(reference: reference, fate: fate, object: there)
        }.compactMap(\.self)
    }

    private func wanted(by isMeant: (String) -> Bool) throws -> [AddonRecord.Reference] {
        let input = try AddonInput(state.desired, of: state, for: state.heldVersion)
        return try state.desired.spec.wantedAddons.filter { isMeant($0.name) }.flatMap {
            try $0.outline(input).map(AddonRecord.Reference.init)
        }
    }
}

extension JSONValue {
    /// The add-on that an object belongs to.
    var addon: String? { self["metadata"]?["labels"]?[Addon.label]?.text }

    /// Whether this is a StatefulSet whose volumes are deleted with it.
    fileprivate var deletesClaims: Bool { self["spec"]?["persistentVolumeClaimRetentionPolicy"]?["whenDeleted"] == "Delete" }
}

extension AddonRecord.Reference {
    /// Returns whether `other` could be the same object. The API version may differ, and so may the namespace of a cluster-scoped kind,
    /// which the API ignores.
    /// - Parameter there: The live object with this name.
    fileprivate func mayBeSameObject(of other: Self, _ there: JSONValue) -> Bool {
        func place(_ namespace: String) -> String { namespace.isEmpty ? "default" : namespace }
        return kind == other.kind && name == other.name
            && (there["metadata"]?["namespace"] == nil || place(namespace) == place(other.namespace))
    }

    /// Returns whether Kubernetes creates the object in every cluster or namespace, and recreates it after deletion.
    fileprivate func isCreatedByKubernetes(_ there: JSONValue) -> Bool {
        switch kind {
        case "Namespace": AddonOwnership.builtInNamespaces.contains(name)
        case "ServiceAccount": name == "default"
        case "ConfigMap": name == "kube-root-ca.crt"
        default: there["metadata"]?["labels"]?["kubernetes.io/bootstrapping"] != nil
        }
    }
}
