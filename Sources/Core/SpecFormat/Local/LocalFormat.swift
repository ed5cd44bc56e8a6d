import ClusterModel

/// The spec format for clusters on this host.
struct LocalFormat: CloudFormat {
    var field: SpecField<CloudSpec> {
        SpecField("local", \.local, blank: LocalCloudSpec(), LocalCloudSpec.fields, example: "{cidr: 100.96.8.0/24}")
    }

    var starter: StarterSpec.Cloud {
        StarterSpec.Cloud(
            note: "The machines are containers on this computer, which needs root.", zones: CloudProvider.local.traits.defaultZones)
    }

    var machineRange: (path: FieldPath, what: String, title: String) { (.localCIDR, "machines", "the range for machines") }

    func filled(_ spec: ClusterSpec, given: Set<FieldPath>) -> CloudSpec {
        CloudSpec(provider: spec.cloud.provider, local: spec.cloud.local ?? LocalCloudSpec())
    }

    func zoneProblem(_ zone: String, in spec: ClusterSpec) -> SpecTextProblem? {
        SpecName.problem(zone, what: "a zone's name", maximum: SpecName.maximumZoneLength)
    }

    /// Local instance types are checked against a built-in list instead.
    func instanceTypeProblem(_ type: String) -> SpecTextProblem? { nil }

    /// The only setting is the range, which is checked with the other ranges.
    func check(_ rules: inout SpecRules) {}
}

extension LocalCloudSpec {
    fileprivate static let fields: [SpecField<LocalCloudSpec>] = [
        SpecField(
            "cidr", \.cidr, .range, without: "a free range, chosen at create", isKept: true,
            "The machines' range. Absent: a free one, chosen at create.")
    ]
}

extension FieldPath {
    static let localCIDR = cloud.field("local").field("cidr")
}
