import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI

@Suite struct RegionCheckTests {
    private static let defaultHint = "check that the credentials are correct and belong to this endpoint"

    private static func regions(_ status: String) -> AWSHTTPResponse {
        FakeTransport.xml(
            200,
            """
            <DescribeRegionsResponse><regionInfo>\
            <item><regionName>af-south-1</regionName><optInStatus>not-opted-in</optInStatus></item>\
            <item><regionName>eu-south-1</regionName><optInStatus>\(status)</optInStatus></item>\
            </regionInfo></DescribeRegionsResponse>
            """)
    }

    /// Returns a fake AWS in which only us-east-1 may accept the caller. Like AWS, it lists disabled regions only with `AllRegions`.
    private static func aws(home: AWSHTTPResponse) -> FakeTransport {
        FakeTransport { message, _ in
            if message.url.contains("//sts.") { return FakeTransport.error(403, "InvalidClientTokenId") }
            guard message.url == "https://ec2.us-east-1.amazonaws.com/",
                message.header("authorization")?.contains("/us-east-1/ec2/") == true
            else { return FakeTransport.error(401, "AuthFailure") }
            return FormReader.read(message.body)["AllRegions"] == "true" ? home : FakeTransport.xml(200, "<DescribeRegionsResponse/>")
        }
    }

    private func hint(_ transport: FakeTransport, in region: String = "eu-south-1") async throws -> String {
        let account = try AWSAccount(settings: Sample.settings(), region: region, transport: transport, context: TestClock().context)
        let thrown = await #expect(throws: AWSError.self) { try await account.send(DescribeVpcs()) }
        let error = try #require(thrown)
        #expect(error.code == "AuthFailure")
        return error.error(doing: "x").hint?.text ?? ""
    }

    @Test func disabledRegionIsNamed() async throws {
        let known = try await hint(Self.aws(home: Self.regions("not-opted-in")))
        #expect(known.hasPrefix("region eu-south-1 is not enabled") && known.hasSuffix("enable-region --region-name eu-south-1"))
        let likely = try await hint(Self.aws(home: FakeTransport.error(403, "UnauthorizedOperation")))
        #expect(likely.contains("eu-south-1 is probably not enabled"))
        let enabled = try await hint(Self.aws(home: Self.regions("opted-in")))
        #expect(enabled.hasPrefix("region eu-south-1 is enabled"))
    }

    @Test func wrongCredentialsAreNotBlamedOnRegion() async throws {
        let said = try await hint(Self.aws(home: FakeTransport.error(401, "AuthFailure")))
        #expect(said == Self.defaultHint)
    }

    @Test(arguments: ["eu-west-1", "cn-north-1", "us-gov-east-1"])
    func alwaysEnabledRegionsAreNotChecked(_ region: String) async throws {
        let transport = Self.aws(home: Self.regions("not-opted-in"))
        let said = try await hint(transport, in: region)
        #expect(said == Self.defaultHint)
        #expect(transport.messages.count == 1)
    }

    /// With a role, STS is the first service to reject the request.
    @Test(arguments: [false, true]) func disabledRegionIsDetectedWhenAssumingRole(_ hasOwnServer: Bool) async throws {
        let config = "[default]\nrole_arn = arn:aws:iam::1:role/a\nsource_profile = base\n"
        let keys = "[base]\naws_access_key_id = BASE\naws_secret_access_key = b\n"
        let transport = Self.aws(home: Self.regions("not-opted-in"))
        try await Sample.withFiles(config: config, credentials: keys) { home in
            var environment = home
            if hasOwnServer { environment["AWS_ENDPOINT_URL_STS"] = "https://sts.invalid" }
            let account = try AWSAccount(
                settings: AWSSettings(environment), region: "eu-south-1", transport: transport, context: TestClock().context)
            let error = await #expect(throws: SlipwayError.self) { try await account.send(DescribeVpcs()) }
            let start = hasOwnServer ? Self.defaultHint : "region eu-south-1 is not enabled"
            #expect(error?.hint?.hasPrefix(start) == true)
        }
        let requests = hasOwnServer ? 1 : 2
        #expect(transport.messages.count == requests)
    }
}
