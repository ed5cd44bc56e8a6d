public import ClusterModel

/// Which sets of objects others have to wait for: an issuer of certificates needs the kind that cert-manager brings, and its webhook.
public enum AddonOrder {
    /// By the name of each set, those that bring the kinds which it uses. Namespaces are made by whoever comes first.
    public static func needs(of sets: [(name: String, objects: [JSONValue])]) -> [String: Set<String>] {
        var providers: [String: String] = [:]
        for (name, objects) in sets {
            for kind in objects.compactMap(kindBrought) { providers[kind] = name }
        }
        return sets.reduce(into: [:]) { needs, set in
            needs[set.name] = Set(set.objects.compactMap { providers[kindUsed($0)] }).subtracting([set.name])
        }
    }

    private static func kindBrought(_ object: JSONValue) -> String? {
        guard object["kind"] == "CustomResourceDefinition" else { return nil }
        return object["spec"]?["names"]?["kind"]?.text.map { "\(object["spec"]?["group"]?.text ?? "") \($0)" }
    }

    private static func kindUsed(_ object: JSONValue) -> String {
        "\(AddonNote.Reference(object).group) \(object["kind"]?.text ?? "")"
    }

    /// By the name of each add-on that is there, those whose controllers may have to tidy up after its objects: they bring the kinds which
    /// it uses, or are Slipway's own, as load balancers and volumes come from these.
    public static func needs(of notes: [AddonNote]) -> [String: Set<String>] {
        var providers: [String: String] = [:]
        for note in notes {
            // A definition is called PLURAL.GROUP.
            for object in note.objects where object.kind == "CustomResourceDefinition" {
                providers[String(object.name.drop { $0 != "." }.dropFirst())] = note.name
            }
        }
        let own = notes.map(\.name).filter(Addon.isOwn)
        return notes.reduce(into: [:]) { needs, note in
            needs[note.name] = Set(note.objects.compactMap { providers[$0.group] } + (Addon.isOwn(note.name) ? [] : own))
                .subtracting([note.name])
        }
    }
}
