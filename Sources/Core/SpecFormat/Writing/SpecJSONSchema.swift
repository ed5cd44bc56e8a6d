public import ClusterModel

/// The spec's JSON Schema, for editors: keys, types, choices and descriptions. Rules that a schema can't express, such as unique names and
/// overlapping ranges, are left to `slipway validate spec`.
public enum SpecJSONSchema {
    public static var document: JSONValue { SchemaBuilder.document(cluster(ClusterSpec.fields.map(\.outline)), title: "A Slipway cluster") }

    /// The schema of a spec as stored in a state, for any provider.
    static var stored: JSONValue {
        let fields = ClusterSpec.fields.map(\.outline).map { field in
            if ["manifests", "helmReleases"].contains(field.key) {
                let kept = field.fields.filter { !["values", "valuesFiles"].contains($0.key) }
                return FieldOutline(key: field.key, schema: SchemaBuilder.list(of: SchemaBuilder.mapping(kept)))
            }
            guard field.key == "assets" else { return field }
            return FieldOutline(key: field.key, schema: SchemaBuilder.mapping(field.fields + [mirrorVersions]))
        }
        return withoutRules(cluster(fields))
    }

    private static var mirrorVersions: FieldOutline {
        var fields = Dictionary(
            uniqueKeysWithValues: (ComponentsSpec.all.map(\.name) + ["crictl"]).map { ($0, SchemaBuilder.text("A version.")) })
        fields["images"] = SchemaBuilder.map(of: SchemaBuilder.text("A tag."), "By image name.")
        return FieldOutline(
            key: "mirrorVersions",
            schema: SchemaBuilder.map(
                of: SchemaBuilder.object(fields, optional: Set(fields.keys)), "What the mirror holds, by Kubernetes release."))
    }

    /// The schema of the host entry that a machine was claimed with.
    static var storedHost: JSONValue {
        var schema = withoutRules(SchemaBuilder.mapping(HostSpec.fields.map(\.outline))).members
        schema["description"] = JSONValue.string("The existing host, with its complete login. Absent on clouds that create machines.")
        return .object(schema)
    }

    private static let clouds = JSONValue.array(CloudProvider.offered.map { .string($0.rawValue) })

    /// Keeps only keys, types and choices. The values were validated when they were stored.
    private static func withoutRules(_ schema: JSONValue) -> JSONValue {
        switch schema {
        case .object(let members):
            if members["const"] != nil { return .object(["type": .string("string")]) }
            // Hidden providers are valid too.
            if members["enum"] == clouds { return .object(["enum": .array(CloudProvider.allCases.map { .string($0.rawValue) })]) }
            return .object(members.filter { !["pattern", "maxLength", "minimum"].contains($0.key) }.mapValues(withoutRules))
        case .array(let elements): return .array(elements.map(withoutRules))
        default: return schema
        }
    }

    private static func cluster(_ fields: [FieldOutline]) -> JSONValue {
        func required(_ key: String, _ schema: JSONValue) -> FieldOutline { FieldOutline(key: key, remedy: "", schema: schema) }
        return SchemaBuilder.mapping([
            required("apiVersion", SchemaBuilder.constant(.string(Cluster.apiVersion))),
            required("kind", SchemaBuilder.constant(.string(Cluster.kind))),
            required(
                "metadata",
                SchemaBuilder.mapping([required("name", SchemaBuilder.name("The cluster's name, part of its machines' names."))])),
            required("spec", SchemaBuilder.mapping(fields)),
        ])
    }
}
