import ClusterModel
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests `serve --inside`, where firewalls only admit the control plane at private addresses.
@Suite struct InsideAccessTests {
    private var state: ClusterState {
        var machines: [MachineEntry] = [Fixtures.machine(.controlPlane, 1), Fixtures.machine(.controlPlane, 2), Fixtures.machine(.worker)]
        for index in machines.indices { machines[index].accessAddress = Fixtures.address("198.51.100.\(index + 1)") }
        return Fixtures.state(machines)
    }

    @Test(arguments: [false, true]) func sshAndAPIBothUsePrivateAddressesFromInside(isInside: Bool) async throws {
        let secretsCache = try Sample.secretsCache()
        let login = MachineLogin(hosts: FakeHosts(), secretsCache: secretsCache, isInside: isInside)
        let endpoint = try await login.endpoint(Sample.worker, state: state)
        #expect(endpoint.address == Fixtures.address(isInside ? "100.96.8.21" : "198.51.100.3"))

        let asked = Mutex<[String]>([])
        let api = APIConnection(secretsCache: secretsCache, run: .live, login: login) { (endpoint: APIEndpoint) -> any ClusterAccess in
            let urls: [String] = [endpoint.url] + endpoint.others.map { $0.url }
            asked.withLock { $0 = urls }
            return FakeClusterAccess()
        }
        _ = try await api.access(state)
        let urls: [String] = asked.withLock { $0 }
        let wanted: [String] = isInside ? ["https://100.96.8.11:6443", "https://100.96.8.12:6443"] : [Fixtures.network.accessURL]
        #expect(urls == wanted)
    }
}
