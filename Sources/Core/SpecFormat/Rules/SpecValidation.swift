public import ClusterModel

/// Validates an in-memory spec, such as one from the state or one changed by `set`. `SpecDecoder` and `SpecFlags` validate files and flags,
/// with source locations.
public enum SpecValidation {
    /// Returns all errors and warnings, located by path, in the order of the spec's fields.
    /// - Parameter instanceTypes: the types that the cloud offers, or nil for the built-in list.
    public static func diagnostics(for cluster: Cluster, instanceTypes: [InstanceType]? = nil) -> [Diagnostic] {
        var rules = SpecRules(cluster, instanceTypes: instanceTypes, isWritten: { _ in true })
        rules.checkAll(expectedName: nil)
        return rules.findings.map(FindingLocator.unknown.diagnostic)
    }

    /// Throws `.invalidSpec` if the spec has errors, and otherwise returns its warnings.
    @discardableResult
    public static func check(_ cluster: Cluster, instanceTypes: [InstanceType]? = nil) throws -> [Diagnostic] {
        try report(diagnostics(for: cluster, instanceTypes: instanceTypes), of: cluster)
    }

    /// Checks a release that Slipway chose after the rest of the spec was checked. Throws as `check` does.
    public static func checkRelease(of cluster: Cluster) throws {
        var rules = SpecRules(cluster, instanceTypes: nil, isWritten: { _ in true })
        rules.checkVersions()
        _ = try report(rules.findings.map(FindingLocator.unknown.diagnostic), of: cluster)
    }

    private static func report(_ diagnostics: [Diagnostic], of cluster: Cluster) throws -> [Diagnostic] {
        guard diagnostics.contains(where: { $0.severity == .error }) else { return diagnostics }
        var error = SpecDiagnostics(diagnostics).slipwayError(doing: "checking the spec of \(TerminalText.clean(cluster.name))")
        error.address = Address(.cluster, TerminalText.clean(cluster.name))
        throw error
    }
}
