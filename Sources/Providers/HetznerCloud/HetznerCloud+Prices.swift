public import ClusterModel

extension HetznerCloud {
    public func warnings(on spec: Cluster) async throws -> [String] {
        try await at(Address(.cluster, spec.name), doing: "reading Hetzner's prices") { () async throws -> [String] in
            let groups = ServerGroup.all(of: spec.spec)
            let response: JSONValue = try await api.send("GET", "/pricing")
            return [Self.bill(groups, pricing: response["pricing"] ?? .null)] + (try await stockWarnings(groups))
        }
    }

    /// Returns an estimate of the monthly cost, at the project's own prices.
    private static func bill(_ groups: [ServerGroup], pricing: JSONValue) -> String {
        var total = 0.0
        var unknown: Set<String> = []
        func add(_ list: String, _ key: String, _ name: String, in location: String, as title: String) {
            let prices = pricing[list]?.elements.first { $0[key]?.text == name }?["prices"]?.elements ?? []
            let text = prices.first { $0["location"]?.text == location }?["price_monthly"]?["net"]?.text
            if let price = text.flatMap({ Double($0) }), price.isFinite { total += price } else { unknown.insert(title) }
        }
        for group in groups where !group.zones.isEmpty {
            for index in 0..<group.count {
                let location = group.zones[index % group.zones.count]
                add("server_types", "name", group.type, in: location, as: group.type)
                add("primary_ips", "type", "ipv4", in: location, as: "public addresses")
            }
        }
        add("floating_ips", "type", "ipv4", in: groups.first?.zones.first ?? "", as: "the floating IP")
        let servers = TerminalText.counted(groups.map(\.count).reduce(0, +), "server")
        let without = (["VAT", "volumes", "load balancers"] + unknown.sorted()).joined(separator: ", ")
        return "Hetzner will charge for \(servers) with a public address each, also while they are stopped, and a floating IP: "
            + "about \(Int(total.rounded())) \(pricing["currency"]?.text ?? "EUR") a month, without \(without)"
    }
}
