import ClusterModel
import TestSupport
import Testing

@testable import AWSCloud

struct UserDataProxyTests {
    @Test func `The first boot installs packages through the proxy, and reaches the metadata service directly`() throws {
        var spec = Fixtures.cluster().spec
        spec.cloud.provider = .aws
        spec.proxy = ProxySpec(http: "http://proxy.example:3128")
        let data = UserData(machine: "m", hostKey: Secret("seed"), authorizedKeys: [], toolsCheck: ":", proxy: ProxyEnvironment(spec))
        let command = try #require(data.text.split(separator: "\n").last)
        #expect(command.hasPrefix("  - [env, 'http_proxy=http://proxy.example:3128', 'https_proxy=http://proxy.example:3128', 'no_proxy="))
        #expect(command.hasSuffix(",169.254.169.254', /usr/local/sbin/slipway-packages]"))
    }
}
