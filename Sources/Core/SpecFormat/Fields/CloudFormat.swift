import ClusterModel

/// What reading and checking a spec ask of its cloud. Each cloud answers in its own folder, and no question has a default.
protocol CloudFormat: Sendable {
    /// Its settings in `spec.cloud`.
    var field: SpecField<CloudSpec> { get }

    /// Its own settings alone, with what follows from other fields where the user said nothing.
    func filled(_ spec: ClusterSpec, given: Set<FieldPath>) -> CloudSpec
    func zoneProblem(_ zone: String, in spec: ClusterSpec) -> SpecTextProblem?
    /// Asked where Slipway has no list of the cloud's instance types.
    func instanceTypeProblem(_ type: String) -> SpecTextProblem?
    /// Where `CloudSettings.machineRange` is written, what the range is for, and what messages call it.
    var machineRange: (path: FieldPath, what: String, title: String) { get }
    /// Checks its own settings.
    func check(_ rules: inout SpecRules)
}

extension CloudProvider {
    var format: any CloudFormat {
        switch self {
        case .local, .simulated, .simulatedHosts: return LocalFormat()
        case .aws: return AWSFormat()
        case .hosts: return HostsFormat()
        }
    }
}
