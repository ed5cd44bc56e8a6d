import ClusterModel

/// Turns a draft into a cluster: fills in the defaults, checks the rules, and sorts the findings in file order.
struct SpecAssembly {
    var draft: ClusterDraft
    var findings: [Finding]
    var unreadable: [FieldPath]
    var locator: FindingLocator

    func result(expectedName: String?, instanceTypes: [InstanceType]?) -> Result<ValidatedSpec, SpecDiagnostics> {
        let cluster = draft.filled
        let broken = SpecRules.findings(in: cluster, instanceTypes: instanceTypes, isWritten: locator.isWritten, expectedName: expectedName)
        let found = findings + broken.filter { concernsReadableFields($0) }
        let diagnostics = Self.sorted(found, locator)
        return diagnostics.contains { $0.severity == .error }
            ? .failure(SpecDiagnostics(diagnostics, of: cluster)) : .success(ValidatedSpec(cluster: cluster, warnings: diagnostics))
    }

    /// Returns false for a finding about a placeholder, because the unreadable value has already been reported.
    private func concernsReadableFields(_ finding: Finding) -> Bool {
        !([finding.path] + finding.related).contains { path in unreadable.contains { $0.isRelated(to: path) } }
    }

    /// Sorts the findings by location, those without one last, and removes duplicates.
    private static func sorted(_ findings: [Finding], _ locator: FindingLocator) -> [Diagnostic] {
        let diagnostics = findings.map(locator.diagnostic).uniqued { diagnostic in
            let place = diagnostic.line == nil && diagnostic.flag == nil ? diagnostic.path : diagnostic.place
            return "\(place)\n\(diagnostic.message)"
        }
        func key(_ diagnostic: Diagnostic) -> SourceMark {
            SourceMark(line: diagnostic.line ?? .max, column: diagnostic.column ?? .max)
        }
        return diagnostics.enumerated().sorted { left, right in
            (key(left.element), left.offset) < (key(right.element), right.offset)
        }.map(\.element)
    }
}
