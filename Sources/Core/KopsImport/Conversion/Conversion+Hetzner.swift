import ClusterModel

/// Converts the parts of a cluster on Hetzner that differ from AWS.
extension Conversion {
    /// The server types that Hetzner no longer sells, which include kops' earlier defaults, and current ones with as many cores and as much
    /// memory or more.
    private static let successors = [
        "cx11": "cpx22", "cx21": "cpx22", "cx22": "cpx22", "cx31": "cpx32", "cx32": "cpx32", "cx41": "cpx42", "cx42": "cpx42",
        "cx51": "cpx62", "cx52": "cpx62",
    ]

    /// Replacements for the types that Hetzner now sells only in the United States. Locations there don't offer the newer types.
    private static let successorsOutsideUS = ["cpx11": "cpx22", "cpx21": "cpx32", "cpx31": "cpx32", "cpx41": "cpx42", "cpx51": "cpx62"]
    private static let locationsInUS: Set<String> = ["ash", "hil"]

    /// Returns the type that the new cluster uses in place of a group's first one, or nil if the group names none.
    func currentType(of group: KopsObject) -> String? {
        guard let type = Self.instanceTypes(of: group).first else { return nil }
        let isInUS = Self.locationsInUS.contains(group.spec["subnets"].children.first?.text ?? "")
        return Self.successors[type] ?? (isInUS ? nil : Self.successorsOutsideUS[type]) ?? type
    }

    /// kops creates a group's servers in the location that its first subnet is named after.
    mutating func convertLocation(of group: KopsObject, to place: String) throws -> String {
        let items = group.spec["subnets"].children
        guard let first = items.first, let location = first.text else {
            throw ImportError(
                .refused, "\(group.title) has no location", hint: "list one in the group's subnets, for example subnets: [fsn1]")
        }
        ledger.record(first, .carried(place))
        for item in items.dropFirst() { ledger.record(item, .ignored("kops uses only the first location")) }
        return location
    }

    /// Call it after the groups are converted.
    mutating func convertHetznerCloud(vpc: String?) throws {
        guard vpc == nil else { throw ImportError(.usage, "the cluster is on Hetzner, which has no VPCs", hint: "leave out --vpc") }
        let settings = HetznerCloudSpec()
        cluster.spec.cloud = CloudSpec(provider: .hetzner, hetzner: settings)
        ledger.record(old["networkCIDR"], .changed("the cluster gets its own network, and hetzner.cidr is \(settings.cidr)"))
        use(pods: SpecDefaults.podCIDR, services: SpecDefaults.serviceCIDR)
        convertHetznerImages()
        if nodeGroups.contains(where: { currentType(of: $0) != Self.instanceTypes(of: $0).first }) {
            notes.append("some server types are no longer sold, so the spec has current ones: check their prices in the plan")
        }
        if cluster.spec.controlPlane.count > 1, cluster.spec.controlPlane.zones.count == 1 {
            notes.append("the control plane is in one location: to survive its loss, set controlPlane.zones to fsn1, nbg1 and hel1")
        }
        notes.append("the provider hetzner is a preview that has never run on Hetzner. Use a new project: a token covers all of one")
    }

    private mutating func convertHetznerImages() {
        let note = "the machines run Debian: set hetzner.image to use another Debian or Ubuntu image"
        for group in nodeGroups {
            let field = group.spec["image"]
            guard let name = field.text else { continue }
            // Any other image may contain something that users depend on.
            let isStock = name.hasPrefix("ubuntu-") || name.hasPrefix("debian-")
            ledger.record(field, isStock ? .changed(note) : .lost(note))
        }
    }
}
