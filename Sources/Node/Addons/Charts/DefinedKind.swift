public import ClusterModel

/// A kind that a CRD defines.
public struct DefinedKind: Sendable, Equatable {
    private let group: String
    private let kind: String
    private let versions: [String]
    private let isClusterScoped: Bool

    public static func all(in objects: [JSONValue]) -> [DefinedKind] {
        objects.filter(\.isDefinition).compactMap { object -> DefinedKind? in
            guard let spec = object["spec"], let group = spec["group"]?.text, let kind = spec["names"]?["kind"]?.text else { return nil }
            let versions = (spec["versions"]?.elements ?? []).filter { $0["served"] != false }.compactMap { $0["name"]?.text }
            return DefinedKind(group: group, kind: kind, versions: versions, isClusterScoped: spec["scope"] == "Cluster")
        }
    }

    public func defines(_ object: JSONValue) -> Bool { object["kind"]?.text == kind && AddonRecord.Reference(object).group == group }

    /// Returns the value of `RenderRequest.apiVersions`. Charts test for either form.
    public static func apiVersions(of kinds: [DefinedKind]) -> [String] {
        var found: Set<String> = []
        for kind in kinds {
            for version in kind.versions { found.formUnion(["\(kind.group)/\(version)", "\(kind.group)/\(version)/\(kind.kind)"]) }
        }
        return found.sorted()
    }

    /// Returns the value of `RenderRequest.clusterScopedKinds`.
    public static func clusterScoped(among kinds: [DefinedKind]) -> [String] {
        Set(kinds.filter(\.isClusterScoped).map { "\($0.group)/\($0.kind)" }).sorted()
    }
}

extension JSONValue {
    /// The API path that lists a CRD's objects. The stored version needs no conversion webhook.
    package var pathOfDefinedObjects: String? {
        let served = (self["spec"]?["versions"]?.elements ?? []).filter { $0["served"] != false }
        guard let group = self["spec"]?["group"]?.text, let plural = self["spec"]?["names"]?["plural"]?.text,
            let version = (served.first { $0["storage"] == true } ?? served.first)?["name"]?.text
        else { return nil }
        return "/apis/\(group)/\(version)/\(plural)"
    }
}
