public import ClusterModel

/// Validates an in-memory spec, such as one from the state or one changed by `set`. `SpecDecoder` and `SpecFlags` validate files and flags,
/// with source locations.
public enum SpecValidation {
    /// Returns all errors and warnings, located by path, in the order of the spec's fields.
    /// - Parameter instanceTypes: the types that the cloud offers, or nil for the built-in list.
    public static func diagnostics(for cluster: Cluster, instanceTypes: [InstanceType]? = nil) -> [Diagnostic] {
        SpecRules.findings(in: cluster, instanceTypes: instanceTypes, isWritten: { _ in true }, expectedName: nil).map(
            FindingLocator.unknown.diagnostic)
    }

    /// Throws `.invalidSpec` if the spec has errors, and otherwise returns its warnings.
    @discardableResult
    public static func check(_ cluster: Cluster, instanceTypes: [InstanceType]? = nil) throws -> [Diagnostic] {
        try report(diagnostics(for: cluster, instanceTypes: instanceTypes), of: cluster)
    }

    /// Like `check`, for a change of a stored spec. Errors that the stored spec already has become warnings.
    @discardableResult
    public static func check(_ cluster: Cluster, since stored: Cluster) throws -> [Diagnostic] {
        try report(tolerating(diagnostics(for: cluster), errorsOf: stored), of: cluster)
    }

    /// Throws `.invalidSpec` for an error that none of the spec's sources has by itself.
    public static func check(_ cluster: Cluster, mergedFrom sources: [Cluster]) throws {
        let errors = sources.reduce(diagnostics(for: cluster)) { tolerating($0, errorsOf: $1) }.filter { $0.severity == .error }
        do {
            _ = try report(errors, of: cluster, doing: "filling in the fields that the file leaves out from the stored spec")
        } catch var error as SlipwayError {
            error.hint = "set those fields in the file too; to see their stored values: \(slipway: "get spec \(cluster.name)")"
            // The log would only repeat the cause.
            if errors.count == 1, errors[0].suggestion == nil { error.log = [] }
            throw error
        }
    }

    /// An older release may have stored a spec that this one refuses. That must not block other changes, such as the one that turns off
    /// `deletionProtection`. Errors are matched by message, because removing an item changes the paths of the others.
    fileprivate static func tolerating(_ found: [Diagnostic], errorsOf stored: Cluster) -> [Diagnostic] {
        guard found.contains(where: { $0.severity == .error }) else { return found }
        var known: [String: Int] = [:]
        for diagnostic in diagnostics(for: stored) where diagnostic.severity == .error { known[diagnostic.message, default: 0] += 1 }
        var result = found
        for index in result.indices where result[index].severity == .error && known[result[index].message, default: 0] > 0 {
            known[result[index].message, default: 0] -= 1
            result[index].severity = .warning
        }
        return result
    }

    /// Checks a release that Slipway chose after the rest of the spec was checked. Throws as `check` does.
    public static func checkRelease(of cluster: Cluster) throws {
        var rules = SpecRules(resolving: cluster, instanceTypes: nil, isWritten: { _ in true })
        rules.checkVersions()
        rules.checkSettings()
        rules.checkMergedSettings()
        _ = try report(rules.findings.map(FindingLocator.unknown.diagnostic), of: cluster)
    }

    private static func report(_ diagnostics: [Diagnostic], of cluster: Cluster, doing: String? = nil) throws -> [Diagnostic] {
        guard diagnostics.contains(where: { $0.severity == .error }) else { return diagnostics }
        var error = SpecDiagnostics(diagnostics).slipwayError(doing: doing ?? "checking the spec of \(TerminalText.clean(cluster.name))")
        error.address = Address(.cluster, TerminalText.clean(cluster.name))
        throw error
    }
}

extension Result<ValidatedSpec, SpecDiagnostics> {
    /// Turns the errors that the stored spec already has into warnings.
    public func tolerating(errorsOf stored: Cluster) -> Self {
        guard case .failure(let failure) = self, let cluster = failure.cluster else { return self }
        let found = SpecDiagnostics(SpecValidation.tolerating(failure.diagnostics, errorsOf: stored))
        return found.errors.isEmpty ? .success(ValidatedSpec(cluster: cluster, warnings: found.diagnostics)) : .failure(found)
    }
}
