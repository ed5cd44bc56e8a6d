public import ClusterModel

/// The control plane or a pool, as far as prices are concerned.
private struct ServerGroup {
    var count: Int
    var zones: [String]
    var type: String

    static func all(of spec: ClusterSpec) -> [ServerGroup] {
        let plane = ServerGroup(count: spec.controlPlane.count, zones: spec.controlPlane.zones, type: spec.controlPlane.instanceType)
        return [plane] + spec.pools.map { ServerGroup(count: $0.count, zones: $0.zones, type: $0.instanceType) }
    }
}

extension HetznerCloud {
    public func warnings(on spec: Cluster) async throws -> [String] {
        try await at(Address(.cluster, spec.name), doing: "reading Hetzner's prices") { () async throws -> [String] in
            let groups = ServerGroup.all(of: spec.spec)
            let response: JSONValue = try await api.send("GET", "/pricing")
            return [Self.bill(groups, spec.spec.cloud.hetzner ?? HetznerCloudSpec(), pricing: response["pricing"] ?? .null)]
        }
    }

    public func price(of machines: [DesiredMachine]) async throws -> MonthlyPrice? {
        try await at(nil, doing: "reading Hetzner's prices") { () async throws -> MonthlyPrice? in
            let response: JSONValue = try await api.send("GET", "/pricing")
            let pricing = response["pricing"]
            let prices = machines.compactMap { Self.monthlyPrice(pricing?["server_types"], "name", $0.instanceType, in: $0.zone) }
            guard prices.count == machines.count else { return nil }
            return MonthlyPrice(prices.reduce(0, +), currency: pricing?["currency"]?.text ?? "EUR", basis: "without VAT")
        }
    }

    private static func monthlyPrice(_ list: JSONValue?, _ key: String, _ name: String, in location: String) -> Double? {
        let prices = list?.elements.first { $0[key]?.text == name }?["prices"]?.elements ?? []
        let text = prices.first { $0["location"]?.text == location }?["price_monthly"]?["net"]?.text
        return text.flatMap { Double($0) }.flatMap { $0.isFinite ? $0 : nil }
    }

    /// Returns an estimate of the monthly cost, at the project's own prices.
    private static func bill(_ groups: [ServerGroup], _ settings: HetznerCloudSpec, pricing: JSONValue) -> String {
        var total = 0.0
        var unknown: Set<String> = []
        func add(_ list: String, _ key: String, _ name: String, in location: String, as title: String) {
            if let price = monthlyPrice(pricing[list], key, name, in: location) { total += price } else { unknown.insert(title) }
        }
        for group in groups where !group.zones.isEmpty {
            for index in 0..<group.count {
                let location = group.zones[index % group.zones.count]
                add("server_types", "name", group.type, in: location, as: group.type)
                add("primary_ips", "type", "ipv4", in: location, as: "public addresses")
            }
        }
        let home = groups.first?.zones.first ?? ""
        let part = settings.addressPart
        if settings.usesFloatingAddressService {
            add("floating_ips", "type", "ipv4", in: home, as: "the \(part)")
        } else {
            add("load_balancer_types", "name", HetznerCloudSpec.loadBalancerType, in: home, as: "the \(part)")
        }
        let servers = TerminalText.counted(groups.map(\.count).reduce(0, +), "server")
        let without = (["VAT", "volumes", "Services' load balancers"] + unknown.sorted().map { "the price of \($0)" }).joined(
            separator: ", ")
        return "Hetzner will charge for \(servers) with a public address each, also while they are stopped, and a \(part): "
            + "about \(Int(total.rounded())) \(pricing["currency"]?.text ?? "EUR") a month, without \(without)"
    }
}
