public import Addons
import Bootstrap
public import ClusterModel

/// Which objects of the cluster are an add-on's own. They are asked just before they are changed or deleted.
public struct AddonOwnership: Sendable {
    let name: String
    let state: ClusterState
    let cluster: PatientAccess

    /// - Parameter state: with the spec that decides what is wanted.
    public init(name: String, state: ClusterState, access: any ClusterAccess, run: RunContext) {
        self.name = name
        self.state = state
        cluster = PatientAccess(access: access, run: run)
    }

    /// Objects may come from an add-on that no longer wants them, and from Kubernetes itself. What somebody else has installed stays as it is.
    /// - Returns: those that are there.
    /// - Throws: `.refused` for the first object that is not ours to change.
    @discardableResult
    public func check(_ objects: [JSONValue]) async throws -> Set<AddonNote.Reference> {
        var present: Set<AddonNote.Reference> = []
        for object in objects {
            guard let there = try await cluster.get(object) else { continue }
            let reference = AddonNote.Reference(object)
            present.insert(reference)
            let owner = there.addon
            if owner == name || owner == nil && reference.isCreatedByKubernetes(there) { continue }
            if let owner, try !wanted(by: { $0 == owner }).contains(where: { reference.isNamesake(of: $0, there) }) { continue }
            throw SlipwayError(
                .refused, doing: "installing the add-on",
                cause: "the cluster has a \(reference.title) that \(owner.map { "belongs to \($0)" } ?? "Slipway did not create")",
                hint: "to keep what was installed by other means, take \(name) out of the spec; to hand the object over: "
                    + "\(state.kubectl) label \(reference.option)\(reference.kind.lowercased()) \(reference.name) \(Addon.label)=\(name)")
        }
        return present
    }

    /// An object that the add-on had and no longer has.
    public struct Leftover: Sendable {
        public enum Fate: Sendable {
            case goes
            /// People's data goes with it.
            case goesWithData
            /// It only goes when somebody says so: nobody knows what goes with it.
            case staysUnlessNamed
            /// Kubernetes needs it: it loses what the add-on has set.
            case isReleased
        }

        public var reference: AddonNote.Reference
        public var fate: Fate
        /// As it is in the cluster.
        var object: JSONValue
    }

    /// What is to become of objects that the add-on no longer has. Left out are namespaces, volumes and definitions with people's data, what
    /// others were given, and what is still wanted: by another add-on, or under another version of its API.
    public func leftovers(of references: [AddonNote.Reference]) async throws -> [Leftover] {
        guard !references.isEmpty else { return [] }
        let wanted = try wanted { _ in true }
        return try await references.concurrentMap { reference -> Leftover? in
            guard let there = try await cluster.get(reference.object), there.addon == name else { return nil }
            for namesake in wanted where reference.isNamesake(of: namesake, there) {
                if try await cluster.get(namesake.object)?["metadata"]?["uid"] == there["metadata"]?["uid"] { return nil }
            }
            let isReleased = reference.isCreatedByKubernetes(there)
            if reference.holdsData, Addon.keepsData(name), !isReleased { return nil }
            let fate: Leftover.Fate =
                isReleased
                ? .isReleased
                : reference.isCustom && !Addon.isOwn(name) ? .staysUnlessNamed : there.takesClaimsAlong ? .goesWithData : .goes
            return Leftover(reference: reference, fate: fate, object: there)
        }.compactMap(\.self)
    }

    private func wanted(by isMeant: (String) -> Bool) throws -> [AddonNote.Reference] {
        let input = try AddonInput(state.desired, of: state, for: state.heldVersion)
        return try state.desired.spec.wantedAddons.filter { isMeant($0.name) }.flatMap {
            try $0.objects(input).map(AddonNote.Reference.init)
        }
    }
}

extension JSONValue {
    /// The add-on that an object belongs to.
    fileprivate var addon: String? { self["metadata"]?["labels"]?[Addon.label]?.text }

    /// Whether it is a StatefulSet that deletes its volumes when it goes.
    fileprivate var takesClaimsAlong: Bool { self["spec"]?["persistentVolumeClaimRetentionPolicy"]?["whenDeleted"] == "Delete" }
}

extension AddonNote.Reference {
    /// Whether it can be the same object: under another version of its API, or of a kind without namespaces, where the API drops the one
    /// that a manifest names.
    /// - Parameter there: what the cluster has under this name.
    fileprivate func isNamesake(of other: Self, _ there: JSONValue) -> Bool {
        func place(_ namespace: String) -> String { namespace.isEmpty ? "default" : namespace }
        return kind == other.kind && name == other.name
            && (there["metadata"]?["namespace"] == nil || place(namespace) == place(other.namespace))
    }

    /// Whether it is in every cluster or in every namespace, and comes back when it is deleted.
    fileprivate func isCreatedByKubernetes(_ there: JSONValue) -> Bool {
        switch kind {
        case "Namespace": ["default", "kube-system", "kube-public", "kube-node-lease"].contains(name)
        case "ServiceAccount": name == "default"
        case "ConfigMap": name == "kube-root-ca.crt"
        default: there["metadata"]?["labels"]?["kubernetes.io/bootstrapping"] != nil
        }
    }
}
