import ClusterModel
import TestSupport
import Testing

@testable import SpecFormat

@Suite struct ProxyRulesTests {
    private func errors(_ proxy: String) -> [Diagnostic] { Specs.findings(Specs.text("proxy: \(proxy)")).filter { $0.severity == .error } }

    @Test func proxyRoundTrips() throws {
        let line = "proxy: {http: 'http://p.example:3128', https: 'http://10.0.0.1:80/', noProxy: ['*.a.example', .b, 10.0.0.0/8]}"
        let cluster = try Specs.decode(Specs.text(line)).get().cluster
        #expect(cluster.spec.proxy?.noProxy == ["*.a.example", ".b", "10.0.0.0/8"])
        #expect(try Specs.decode(SpecEncoder.yaml(cluster)).get().cluster == cluster)
    }

    @Test(arguments: [
        "p.example:3128", "http://p.example", "https://p.example:443", "socks5://p:1080", "http://p:0", "http://p:70000", "http://p:1/a",
        "",
        "http://ann:hunter2@p:3128", "ann:hunter2@p:3128", "http://ann:hunter2/x@p:3128", "http://ann:hunter2",
    ])
    func unusableURLIsRefusedAndNotRepeated(url: String) {
        let found = errors("{https: '\(url)'}")
        #expect(found.count == 1)
        #expect(!"\(found)".contains("hunter2"))
    }

    @Test(arguments: ["*", "a,b", "a b", "a:5000", "http://a", "$(id)", "10.0.0.*", "."])
    func unusableExceptionIsRefused(text: String) {
        #expect(errors("{http: 'http://p:3128', noProxy: ['\(text)']}").count == 1)
    }
}
