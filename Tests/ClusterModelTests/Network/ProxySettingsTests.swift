import ClusterModel
import Testing

@Suite struct ProxySettingsTests {
    private let environment = [
        "HTTPS_PROXY": "http://proxy.example:3128", "http_proxy": "plain.example:8080", "HTTP_PROXY": "other.example",
        "NO_PROXY": ".corp.example, 10.0.0.0/8 192.0.2.7,exact.example",
    ]

    @Test(arguments: [
        ("dl.k8s.io", true, "proxy.example:3128"), ("dl.k8s.io", false, "plain.example:8080"), ("a.corp.example", true, nil),
        ("corp.example", true, nil), ("notcorp.example", true, "proxy.example:3128"), ("EXACT.example", true, nil), ("10.1.2.3", true, nil),
        ("11.1.2.3", true, "proxy.example:3128"), ("192.0.2.7", false, nil), ("localhost", true, nil), ("127.0.0.1", false, nil),
        ("::1", true, nil), ("169.254.169.254", false, nil),
    ])
    func proxyIsChosenFromTheEnvironment(_ host: String, _ isSecure: Bool, _ expected: String?) throws {
        let server = try ProxySettings(environment).server(for: host, isSecure: isSecure)
        #expect(server.map { "\($0.host):\($0.port)" } == expected)
    }

    @Test func allProxyAndWildcardNoProxyAreHonored() throws {
        let all = try ProxySettings(["ALL_PROXY": "http://me:pa%40ss@proxy.example"])
        let server = try #require(all.server(for: "one.example", isSecure: true))
        #expect(server.port == 80 && server.credentials?.revealText() == "me:pa@ss")
        #expect(try ProxySettings(["ALL_PROXY": "proxy.example", "no_proxy": "*"]).server(for: "one.example", isSecure: true) == nil)
        #expect(try ProxySettings([:]).server(for: "one.example", isSecure: true) == nil)
    }

    @Test(arguments: ["socks5://proxy.example", "https://proxy.example", "http://proxy.example:x", "http://:8080", "http://me:hunter2@"])
    func invalidProxyURLIsRejected(_ text: String) {
        let error = #expect(throws: SlipwayError.self) { try ProxySettings(["https_proxy": text]) }
        #expect(error?.code == .usage && error?.doing == "reading HTTPS_PROXY" && error?.cause.contains("hunter2") == false)
    }
}
