public import ClusterModel

/// List prices in US dollars for us-east-1 as of January 2025, used to estimate the bill before creating anything. Other regions charge up
/// to twice as much.
enum AWSPrices {
    static let region = "us-east-1"
    static let date = "January 2025"

    static let hoursOfMonth = 730.0
    /// Hourly price of each address, load balancer and NAT gateway.
    static let publicAddress = 0.005
    static let loadBalancer = 0.0225
    static let natGateway = 0.045
    /// Monthly price of one GiB of gp3.
    static let gibibyte = 0.08

    /// Hourly on-demand Linux price of the size `large`, by family.
    private static let large = [
        "t2": 0.0928, "t3": 0.0832, "t3a": 0.0752, "t4g": 0.0672, "m4": 0.1, "m5": 0.096, "m5a": 0.086, "m6i": 0.096, "m6a": 0.0864,
        "m6g": 0.077, "m7i": 0.1008, "m7g": 0.0816, "c4": 0.1, "c5": 0.085, "c5a": 0.077, "c6i": 0.085, "c6a": 0.0765, "c6g": 0.068,
        "c7i": 0.08925, "c7g": 0.0725, "r5": 0.126, "r6i": 0.126, "r6g": 0.1008, "r7i": 0.1323, "r7g": 0.1071,
    ]
    /// Each size's price relative to `large`.
    private static let sizes = ["nano": 1.0 / 16, "micro": 1.0 / 8, "small": 1.0 / 4, "medium": 1.0 / 2, "large": 1, "xlarge": 2]

    /// Returns an instance type's hourly price, or nil if it isn't in the table.
    static func instance(_ type: String) -> Double? {
        let parts = type.split(separator: ".").map(String.init)
        guard parts.count == 2, let price = large[parts[0]] else { return nil }
        if let share = sizes[parts[1]] { return price * share }
        guard parts[1].hasSuffix("xlarge"), let count = Double(parts[1].dropLast("xlarge".count)) else { return nil }
        return price * 2 * count
    }

    /// Returns the price of the instances alone, or nil if one of them is a spot instance or isn't in the table.
    static func monthly(_ machines: [DesiredMachine]) -> MonthlyPrice? {
        let hourly = machines.compactMap { $0.market == .spot ? nil : instance($0.instanceType) }
        guard hourly.count == machines.count else { return nil }
        return MonthlyPrice(hourly.reduce(0, +) * hoursOfMonth, currency: "USD", basis: "\(region), \(date)")
    }
}

extension AWSCloud {
    public func price(of machines: [DesiredMachine]) async throws -> MonthlyPrice? { AWSPrices.monthly(machines) }
}
