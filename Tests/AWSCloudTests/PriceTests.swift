import ClusterModel
import TestSupport
import Testing

@testable import AWSCloud

@Suite struct PriceTests {
    @Test func priceScalesWithInstanceSize() throws {
        let prices = ["t3.medium": 0.0416, "m5.xlarge": 0.192, "m6i.24xlarge": 4.608, "t3.nano": 0.0052]
        for (type, price) in prices { #expect(abs(try #require(AWSPrices.instance(type)) - price) < 0.0001, "\(type)") }
        for type in ["m5.metal", "x9.large", "large", "m5.24", ""] { #expect(AWSPrices.instance(type) == nil, "\(type)") }
    }

    @Test func poolHasAPriceOnlyIfEveryMachineHasOne() throws {
        var machines = ["m5.large", "t3.medium"].map { Fixtures.definition(name: $0, zone: "us-east-1a", role: .worker, instanceType: $0) }
        #expect(AWSPrices.monthly(machines) == MonthlyPrice(100, currency: "USD", basis: "us-east-1, January 2025"))
        #expect(
            AWSPrices.monthly(machines + [Fixtures.definition(name: "c", zone: "us-east-1a", role: .worker, instanceType: "x9.large")])
                == nil)
        machines[0].market = .spot
        #expect(AWSPrices.monthly(machines) == nil)
    }
}
