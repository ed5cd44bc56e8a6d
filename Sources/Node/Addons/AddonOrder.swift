public import ClusterModel

/// Dependencies between sets of objects. For example, a certificate issuer needs cert-manager's CRD and webhook.
public enum AddonOrder {
    /// Maps each set's name to the sets that define the CRDs it uses. Namespaces are created by whichever set comes first.
    public static func needs(of sets: [(name: String, objects: [JSONValue])]) -> [String: Set<String>] {
        var providers: [String: String] = [:]
        for (name, objects) in sets {
            for kind in objects.compactMap(kindDefined) { providers[kind] = name }
        }
        return sets.reduce(into: [:]) { needs, set in
            needs[set.name] = Set(set.objects.compactMap { providers[kindUsed($0)] }).subtracting([set.name])
        }
    }

    private static func kindDefined(_ object: JSONValue) -> String? {
        guard object["kind"] == "CustomResourceDefinition" else { return nil }
        return object["spec"]?["names"]?["kind"]?.text.map { "\(object["spec"]?["group"]?.text ?? "") \($0)" }
    }

    private static func kindUsed(_ object: JSONValue) -> String {
        "\(AddonRecord.Reference(object).group) \(object["kind"]?.text ?? "")"
    }

    /// Maps each installed add-on to those whose controllers may have to clean up its objects: the add-ons that define its CRDs, and the
    /// built-in ones, which provide load balancers and volumes.
    public static func needs(of notes: [AddonRecord]) -> [String: Set<String>] {
        var providers: [String: String] = [:]
        for record in notes {
            // A CRD is named PLURAL.GROUP.
            for object in record.objects where object.kind == "CustomResourceDefinition" {
                providers[String(object.name.drop { $0 != "." }.dropFirst())] = record.name
            }
        }
        let own = notes.map(\.name).filter(Addon.isOwn)
        return notes.reduce(into: [:]) { needs, record in
            needs[record.name] = Set(record.objects.compactMap { providers[$0.group] } + (Addon.isOwn(record.name) ? [] : own))
                .subtracting([record.name])
        }
    }
}
