import ClusterModel
import Testing

@testable import AWSCloud

@Suite struct PriceTests {
    @Test func priceScalesWithInstanceSize() throws {
        let prices = ["t3.medium": 0.0416, "m5.xlarge": 0.192, "m6i.24xlarge": 4.608, "t3.nano": 0.0052]
        for (type, price) in prices { #expect(abs(try #require(AWSPrices.instance(type)) - price) < 0.0001, "\(type)") }
        for type in ["m5.metal", "x9.large", "large", "m5.24", ""] { #expect(AWSPrices.instance(type) == nil, "\(type)") }
    }
}
