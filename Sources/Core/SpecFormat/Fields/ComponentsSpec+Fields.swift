import ClusterModel

extension ComponentsSpec {
    static let fields: [SpecField<ComponentsSpec>] = all.map { name, path in
        let form = SpecValueFormat<ComponentVersion>.value(
            like: "^v?[0-9]+\\.[0-9]+\\.[0-9]+$", parse: { ComponentVersion($0) },
            explain: { SpecTextProblem("\(TerminalText.quoted($0)) is not a version of \(name)", "write three numbers: MAJOR.MINOR.PATCH") }
        )
        let version = SpecField<ComponentSpec>(
            "version", \.version, form, "The version of \(name). Absent: the one that goes with the Kubernetes release.")
        return SpecField(name, path, blank: ComponentSpec(), [version], example: "{version: MAJOR.MINOR.PATCH}")
    }
}

extension FieldPath {
    static let components = spec.field("components")
}
