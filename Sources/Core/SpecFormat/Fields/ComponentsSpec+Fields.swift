import ClusterModel

extension ComponentsSpec {
    static let fields: [SpecField<ComponentsSpec>] = [gatesField] + kubernetesFields + versionedFields

    private static let gatesField = SpecField<ComponentsSpec>(
        "featureGates", \.featureGates, .gates, "Feature gates for kubelet and all other Kubernetes components.")

    private static let kubernetesFields: [SpecField<ComponentsSpec>] = FlagComponent.allCases.filter { $0 != .etcd }.map { component in
        SpecField(component.rawValue, component.path, blank: ComponentSpec(), [flagsField(component)], example: "{flags: {v: 2}}")
    }

    private static let versionedFields: [SpecField<ComponentsSpec>] = all.map { name, path in
        let form = SpecValueFormat<ComponentVersion>.value(
            like: "^v?[0-9]+\\.[0-9]+\\.[0-9]+$", parse: { ComponentVersion($0) },
            explain: { SpecTextProblem("\(TerminalText.quoted($0)) is not a version of \(name)", "write three numbers: MAJOR.MINOR.PATCH") }
        )
        let version = SpecField<ComponentSpec>(
            "version", \.version, form, "The version of \(name). Absent: the one that goes with the Kubernetes release.")
        let flags = FlagComponent(rawValue: name).map { [flagsField($0)] } ?? []
        return SpecField(name, path, blank: ComponentSpec(), [version] + flags, example: "{version: MAJOR.MINOR.PATCH}")
    }

    private static func flagsField(_ component: FlagComponent) -> SpecField<ComponentSpec> {
        SpecField("flags", \.flags, .flags, "Flags of \(component.service.rawValue), by name without the leading dashes.")
    }
}

extension SpecValueFormat where Value == [String: String] {
    /// Like `labels`, but a flag without a value is left out, so that it takes its default.
    static let flags = SpecValueFormat(
        read: { reader, entry in reader.map(entry) { SpecReader.isNull($1.node) ? nil : $0.text($1) } }, write: labels.write,
        schema: labels.schema)
}

extension SpecValueFormat where Value == [String: Bool] {
    fileprivate static let gates = SpecValueFormat(
        read: { reader, entry in reader.map(entry) { $0.flag($1) } }, write: { SpecValue(members: $0.mapValues(JSONValue.bool)) },
        schema: { SchemaBuilder.map(of: SchemaBuilder.flag("Whether the feature is on."), $0) })
}

extension FieldPath {
    static let components = spec.field("components")
}
