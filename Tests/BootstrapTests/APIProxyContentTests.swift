import Bootstrap
import ClusterModel
import Foundation
import Testing

/// The content of nodes on a cloud whose workers find an API server by themselves.
@Suite struct APIProxyContentTests {
    private func content(_ role: MachineRole, on provider: CloudProvider) throws -> NodeContent {
        var input = try Fixture.input(role, version: "1.36.3")
        input.provider = provider
        input.sharesAPIAddress = provider.traits.sharesAPIAddress
        input.keeper = KeeperSpec(store: "s3://bucket/prefix")
        return try NodeContent.render(input)
    }

    @Test func workerStartsTheProxyWithItsClients() throws {
        let worker = try content(.worker, on: .hetzner)
        for client in ["kubelet", "kube-proxy"] {
            #expect(
                worker.text(at: "\(NodePaths.units)/\(client).service.d/slipway-api-proxy.conf").contains("Wants=slipway-api-proxy.socket"))
        }
        let unit = worker.text(at: "\(NodePaths.units)/slipway-api-proxy.service")
        let settings = try #require(unit.firstMatch(of: /EnvironmentFile=(\S+)/)).1
        let program = try #require(unit.firstMatch(of: /ExecStart=(\S+)/)).1
        #expect(worker.text(at: String(settings)) == "PEERS=\(APIServerList.path)\n")
        #expect(worker.file(at: String(program))?.mode == 0o755)
    }

    @Test func otherNodesGetNoProxy() throws {
        for other in [try content(.controlPlane, on: .hetzner), try content(.worker, on: .hosts), try content(.worker, on: .aws)] {
            #expect(!other.files.contains { $0.path.contains("api-proxy") })
        }
    }

    @Test func keeperReadsItsTokenFromAFileOutsideTheContent() throws {
        let (path, line) = ("\(NodePaths.units)/slipway-keeper.service", "\nEnvironmentFile=-\(KeeperToken.path)\n")
        let node = try content(.controlPlane, on: .hetzner)
        #expect(node.text(at: path).contains(line))
        #expect(node.file(at: KeeperToken.path) == nil)
        #expect(!(try content(.controlPlane, on: .hosts)).text(at: path).contains(line))
    }
}
