import Bootstrap
import ClusterModel
import TestSupport
import Testing

@Suite struct HTTPProxyTests {
    private static let url = "http://proxy.example:3128"

    private func environment(_ proxy: ProxySpec = ProxySpec(http: url, noProxy: ["*.Corp.example"])) throws -> ProxyEnvironment {
        var spec = Fixture.spec()
        spec.proxy = proxy
        return try #require(ProxyEnvironment(spec))
    }

    private func content(hasProxy: Bool) throws -> NodeContent {
        var input = try Fixture.input(.controlPlane, version: "1.36.3")
        input.keeper = KeeperSpec(package: "/srv/slipway.deb", sha256: String(repeating: "a", count: 64), store: "s3://all")
        input.pullsFromECR = true
        input.proxy = hasProxy ? try environment() : nil
        return try NodeContent.render(input)
    }

    @Test func onlyProgramsThatLeaveTheClusterGetTheProxy() throws {
        let (with, without) = (try content(hasProxy: true), try content(hasProxy: false))
        let changed = with.files.filter { without.file(at: $0.path) != $0 }.map(\.path)
        let units = ["containerd", "slipway-etcd-backup", "slipway-keeper"].map { "/etc/systemd/system/\($0).service" }
        #expect(changed == ["/etc/kubernetes/credential-providers.yaml", ProxyFile.path] + units)
        #expect(changed.allSatisfy { with.text(at: $0).contains(Self.url) && with.text(at: $0).contains("100.96.8.0/24") })
        for content in [with, without] {
            let effects = content.effects(ofChanged: changed)
            #expect(effects.restart == [.containerd, .kubelet] && effects.starts == ["slipway-keeper.service"])
        }
    }

    @Test func clusterTrafficIsDirect() async throws {
        let script = try content(hasProxy: true).text(at: ProxyFile.path) + "env"
        let lines = try await Shell.run(script).output.split(separator: "\n").map { $0.split(separator: "=", maxSplits: 1) }
        let pairs = lines.filter { $0.count == 2 }.map { (String($0[0]), String($0[1])) }
        let settings = try ProxySettings(Dictionary(pairs) { first, _ in first }.filter { $0.key.lowercased() != "all_proxy" })
        for host in ["10.244.3.4", "10.96.0.10", "100.96.8.77", "web.shop.svc", "web.shop.svc.cluster.local", "git.corp.example"] {
            #expect(settings.server(for: host, isSecure: true) == nil, "\(host)")
        }
        #expect(settings.server(for: "registry.k8s.io", isSecure: true)?.host == "proxy.example")
    }

    @Test func downloadGoesThroughTheProxy() async throws {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        let proxy = try LoopbackServer { (request: LoopbackServer.Request) -> LoopbackServer.Response in
            LoopbackServer.Response.file(Array("abc".utf8), tag: "\"a\"", to: request)
        }
        defer { proxy.stop() }
        let origin = BinaryOrigin(
            url: "http://downloads.invalid/kubelet", sha256: "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad", member: nil
        )
        let exports = try environment(ProxySpec(http: proxy.url)).exports
        _ = try await Shell.run(exports + BinaryFetch.script([(origin, "\(folder.path)/kubelet")]).text)
        #expect(folder.read("kubelet") == "abc")
    }
}
