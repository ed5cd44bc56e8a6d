import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI

@Suite struct HTTPTransportTests {
    /// Behind a corporate proxy there is no direct route, and often no DNS resolver either.
    @Test func requestsUseProxyFromEnvironment() async throws {
        // The proxy forwards nothing. The test only checks that the request reaches it.
        let proxy = try LoopbackServer { _, _ in .status("502 Bad Gateway") }
        defer { proxy.stop() }
        let settings = try Sample.settings(["HTTP_PROXY": proxy.url, "NO_PROXY": "127.0.0.1", "AWS_REGION": "eu-west-1"])
        let transport = try settings.transport()
        await #expect(throws: TransportFailure.self) {
            try await transport.send(HTTPMessage(method: "GET", url: "http://ec2.invalid/"), within: .seconds(300))
        }
        #expect(proxy.requests.map(\.path) == ["ec2.invalid:80"])
        let error = #expect(throws: SlipwayError.self) { try Sample.settings(["HTTPS_PROXY": "socks5://a"]).transport() }
        #expect(error?.code == .usage)
    }
}
