public import ClusterModel

/// The spec's JSON Schema, for editors: keys, types, choices and what each field means. What only rules can say (free names,
/// ranges that overlap) stays with `slipway validate spec`.
public enum SpecJSONSchema {
    public static var document: JSONValue { SchemaPiece.document(cluster(ClusterSpec.fields.map(\.outline)), title: "A Slipway cluster") }

    /// A spec inside of a state: as Slipway writes it, of any provider.
    static var stored: JSONValue {
        let fields = ClusterSpec.fields.map(\.outline).map { field in
            guard field.key == "assets" else { return field }
            return FieldOutline(key: field.key, schema: SchemaPiece.mapping(field.fields + [mirrorVersions]))
        }
        return withoutRules(cluster(fields))
    }

    private static var mirrorVersions: FieldOutline {
        var fields = Dictionary(
            uniqueKeysWithValues: (ComponentsSpec.all.map(\.name) + ["crictl"]).map { ($0, SchemaPiece.text("A version.")) })
        fields["images"] = SchemaPiece.map(of: SchemaPiece.text("A tag."), "By image name.")
        return FieldOutline(
            key: "mirrorVersions",
            schema: SchemaPiece.map(
                of: SchemaPiece.object(fields, optional: Set(fields.keys)), "What the mirror holds, by Kubernetes release."))
    }

    /// The line of a spec that a machine was claimed by.
    static var storedHost: JSONValue {
        var schema = withoutRules(SchemaPiece.mapping(HostSpec.fields.map(\.outline))).members
        schema["description"] = JSONValue.string("The host that it is, with its whole login. Absent where the cloud makes machines.")
        return .object(schema)
    }

    private static let clouds = JSONValue.array(CloudProvider.offered.map { .string($0.rawValue) })

    /// Keys, types and choices only: what a value may be was decided when it was stored.
    private static func withoutRules(_ schema: JSONValue) -> JSONValue {
        switch schema {
        case .object(let members):
            if members["const"] != nil { return .object(["type": .string("string")]) }
            // One that is not offered works as well.
            if members["enum"] == clouds { return .object(["enum": .array(CloudProvider.allCases.map { .string($0.rawValue) })]) }
            return .object(members.filter { !["pattern", "maxLength", "minimum"].contains($0.key) }.mapValues(withoutRules))
        case .array(let elements): return .array(elements.map(withoutRules))
        default: return schema
        }
    }

    private static func cluster(_ fields: [FieldOutline]) -> JSONValue {
        func required(_ key: String, _ schema: JSONValue) -> FieldOutline { FieldOutline(key: key, remedy: "", schema: schema) }
        return SchemaPiece.mapping([
            required("apiVersion", SchemaPiece.constant(.string(Cluster.apiVersion))),
            required("kind", SchemaPiece.constant(.string(Cluster.kind))),
            required(
                "metadata",
                SchemaPiece.mapping([required("name", SchemaPiece.name("The cluster's name, part of its machines' names."))])),
            required("spec", SchemaPiece.mapping(fields)),
        ])
    }
}
