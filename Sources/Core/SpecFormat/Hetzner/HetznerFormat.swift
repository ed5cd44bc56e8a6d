import ClusterModel

/// The spec format for clusters on Hetzner Cloud.
struct HetznerFormat: CloudFormat {
    /// A network's limit on servers, and on routes.
    static let maximumServers = 100
    /// A firewall rule's limit on ranges.
    static let maximumRanges = 100

    var field: SpecField<CloudSpec> {
        SpecField("hetzner", \.hetzner, blank: HetznerCloudSpec(), HetznerCloudSpec.fields, example: "{image: debian-13}")
    }

    var starter: StarterSpec.Cloud {
        StarterSpec.Cloud(
            note: "Set HCLOUD_TOKEN to a read and write token of the project.", zones: ["fsn1"], workers: 2, needsAccess: true)
    }

    var machineRange: (path: FieldPath, what: String, title: String) { (.hetznerCIDR, "servers", "the range for servers") }

    func filled(_ spec: ClusterSpec, given: Set<FieldPath>) -> CloudSpec {
        CloudSpec(provider: .hetzner, hetzner: spec.cloud.hetzner ?? HetznerCloudSpec())
    }

    func zoneProblem(_ zone: String, in spec: ClusterSpec) -> SpecTextProblem? {
        guard !Self.isName(zone) else { return nil }
        return SpecTextProblem("\(TerminalText.quoted(zone)) is not a valid location name", "for example fsn1, nbg1 or hel1")
    }

    func instanceTypeProblem(_ type: String) -> SpecTextProblem? {
        Self.isName(type) ? nil : SpecTextProblem("\(TerminalText.quoted(type)) is not a valid server type name", "for example cpx22")
    }

    func check(_ rules: inout SpecRules) { rules.checkHetzner() }

    /// Returns whether the text is a letter, followed by letters, digits and the given punctuation.
    fileprivate static func isName(_ text: String, punctuation: String = "") -> Bool {
        text.first?.isLetter == true && text.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || punctuation.contains($0)) }
    }
}

extension HetznerCloudSpec {
    fileprivate static let fields: [SpecField<HetznerCloudSpec>] = [
        SpecField("cidr", \.cidr, .range, "The range of the servers' private addresses. Default: \(HetznerCloudSpec.defaultCIDR)."),
        SpecField(
            "image", \.image, .text, "The name of a system image, or the ID of a snapshot. Default: \(HetznerCloudSpec.defaultImage)."),
        SpecField(
            "apiLoadBalancer", \.apiLoadBalancer, .flag,
            "Whether the API gets a load balancer, which anyone can reach, instead of a floating IP. Default: false."),
        SpecField("dnsName", \.dnsName, .text, "A name for the API, whose record you create. Absent: only its address."),
    ]
}

extension SpecRules {
    fileprivate mutating func checkHetzner() {
        let settings = spec.cloud.hetzner ?? HetznerCloudSpec()
        if let image = settings.image, !HetznerFormat.isName(image, punctuation: ".-"), (Int(image) ?? 0) < 1 {
            error(.hetznerImage, "\(TerminalText.quoted(image)) is not a valid image name or ID", "for example ubuntu-24.04")
        }
        checkHetznerRanges(settings)
        if let name = settings.dnsName { error(.hetznerDNSName, Self.recordNameProblem(name)) }
        if settings.apiLoadBalancer == true, !spec.access.api.contains(.everywhere) {
            error(
                .hetznerLoadBalancer, "Hetzner's load balancers have no firewall, so access.api can't limit who reaches the API",
                "access.api: [0.0.0.0/0] with --open-to-world, or no apiLoadBalancer", related: [.accessAPI])
        }
        if spec.network.egress == false {
            error(.egress, "servers on Hetzner Cloud always have internet access", "set egress: true, or leave it out")
        }
        if peakMachineCount > HetznerFormat.maximumServers {
            error(
                .pools, "up to \(peakMachineCount) servers are needed while rolling, and a network holds \(HetznerFormat.maximumServers)",
                "fewer machines, or a lower maxSurge")
        }
        for (path, ranges) in [(FieldPath.accessAPI, spec.access.api), (FieldPath.accessSSH, spec.access.ssh)] {
            guard ranges.count > HetznerFormat.maximumRanges else { continue }
            error(path, "\(ranges.count) ranges exceed a firewall rule's limit of \(HetznerFormat.maximumRanges)", "fewer, wider ranges")
        }
    }

    private mutating func checkHetznerRanges(_ settings: HetznerCloudSpec) {
        let servers = settings.cidr
        let pods = spec.network.podCIDR
        // The rules for all clouds report an overlap.
        guard !servers.overlaps(pods) else { return }
        let range = settings.networkRange(pods: pods)
        let path: FieldPath = isWritten(.hetznerCIDR) || !isWritten(.podCIDR) ? .hetznerCIDR : .podCIDR
        let related: [FieldPath] = [.hetznerCIDR, .podCIDR]
        if !["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"].contains(where: { IPv4CIDR($0)?.contains(range) == true }) {
            error(
                path, "no private network holds both the servers, \(servers), and the pods, \(pods)",
                "cloud.hetzner.cidr and network.podCIDR within one of 10.0.0.0/8, 172.16.0.0/12 and 192.168.0.0/16", related: related)
        } else if pods.contains(range.base) {
            error(
                path, "the gateway of the network \(range) would be among the pods, \(pods)",
                "a cloud.hetzner.cidr below network.podCIDR", related: related)
        } else if let gateway = IPv4Address("172.31.1.1"), servers.contains(gateway) || pods.contains(gateway) {
            error(path, "Hetzner uses \(gateway) as the servers' public gateway", "ranges without that address", related: related)
        }
    }
}

extension FieldPath {
    fileprivate static let hetznerCIDR = cloud.field("hetzner").field("cidr")
    fileprivate static let hetznerImage = cloud.field("hetzner").field("image")
    fileprivate static let hetznerLoadBalancer = cloud.field("hetzner").field("apiLoadBalancer")
    fileprivate static let hetznerDNSName = cloud.field("hetzner").field("dnsName")
}
