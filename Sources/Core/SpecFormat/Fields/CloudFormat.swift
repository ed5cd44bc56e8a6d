import ClusterModel

/// The cloud-specific parts of reading and validating a spec. Each cloud implements all of them in its own folder; there are no defaults.
protocol CloudFormat: Sendable {
    /// The cloud's field in `spec.cloud`.
    var field: SpecField<CloudSpec> { get }
    /// The cloud's part of a new spec.
    var starter: StarterSpec.Cloud { get }

    /// Returns only this cloud's settings, with omitted values derived from other fields.
    func filled(_ spec: ClusterSpec, given: Set<FieldPath>) -> CloudSpec
    func zoneProblem(_ zone: String, in spec: ClusterSpec) -> SpecTextProblem?
    /// Checks the format of an instance type. Called if Slipway has no list of the cloud's types.
    func instanceTypeProblem(_ type: String) -> SpecTextProblem?
    /// The field of `CloudSettings.machineRange`, the range's purpose, and its name in messages.
    var machineRange: (path: FieldPath, what: String, title: String) { get }
    /// Validates the cloud's settings.
    func check(_ rules: inout SpecRules)
}

extension CloudProvider {
    var format: any CloudFormat {
        switch self {
        case .local, .simulated, .simulatedHosts: return LocalFormat()
        case .aws: return AWSFormat()
        case .hetzner: return HetznerFormat()
        case .hosts: return HostsFormat()
        }
    }
}
