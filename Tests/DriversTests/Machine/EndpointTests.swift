import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests clouds that provide the API endpoint, where machines have no systemd unit for the API address.
@Suite struct EndpointTests {
    private let services = Sample.step(
        .service, "\(Sample.controlPlaneNode)/api", .machine(.startServices(services: [.apiAddress, .apiserver])))

    private func perform(
        _ step: Step, _ harness: StepHarness, _ hosts: FakeHosts, _ prepare: (inout FakeCloud.Stubs) -> Void
    ) async throws {
        let secretsCache = try Sample.secretsCache()
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.sharesAPIAddress = false
            prepare(&stubs)
        }
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache,
            cloud: cloud,
            watchesBoots: false)
        _ = try await driver.perform(step, in: harness.context)
    }

    private func harness() -> StepHarness { StepHarness(Fixtures.state([Fixtures.machine(.controlPlane)])) }

    @Test func controlPlaneNodeJoinsEndpointAndWaitsForRouting() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block kube-apiserver.service")
        hosts.on("for turn in")
        let asked = Mutex(0)
        try await perform(services, harness, hosts) { stubs in
            stubs.joinEndpoint = { _, _ in }
            stubs.observe = { _ in
                let turn = asked.withLock { turn in
                    turn += 1
                    return turn
                }
                if turn == 1 { throw Sample.transient("too many requests") }
                return CloudObservation(endpointMachines: turn == 4 ? [Sample.controlPlaneNode] : [])
            }
        }
        #expect(harness.log.all.first == "cloud.joinEndpoint \(Sample.controlPlaneNode)")
        #expect(harness.log.all.last == "cloud.observe demo" && asked.withLock { $0 } == 4)
        #expect(!hosts.calls.contains { $0.script.contains("slipway-api-address") }, "there is no such unit")
        #expect(harness.progress.contains("waiting for the API endpoint to route to the machine"))
    }

    @Test func endpointThatNeverRoutesToTheNodeIsAnError() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block kube-apiserver.service")
        hosts.on("for turn in")
        hosts.on("journalctl ", says: "no etcd\n")
        let error = try await expectError(.failed) {
            try await perform(services, harness, hosts) { stubs in
                stubs.joinEndpoint = { _, _ in }
                stubs.observe = { _ in CloudObservation(endpointMachines: ["another"]) }
            }
        }
        #expect(error.doing == "joining the API's endpoint" && error.log == ["no etcd"])
    }

    @Test func nodeLeavesEndpointBeforeServicesStop() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl stop kube-apiserver.service kube-scheduler.service")
        let stop = Sample.step(
            .service, "\(Sample.controlPlaneNode)/control-plane", .machine(.stopServices(services: [.apiAddress, .apiserver, .scheduler])))
        try await perform(stop, harness, hosts) { $0.leaveEndpoint = { _, _ in } }
        #expect(harness.log.all.first == "cloud.leaveEndpoint \(Sample.controlPlaneNode)")
        #expect(hosts.calls.count == 1 && !hosts.calls[0].script.contains("slipway-api-address"))
        let only = Sample.step(.service, "\(Sample.controlPlaneNode)/control-plane", .machine(.stopServices(services: [.apiAddress])))
        try await perform(only, harness, hosts) { $0.leaveEndpoint = { _, _ in } }
        #expect(hosts.calls.count == 1, "no other service had to be stopped")
    }

    /// Load balancers deregister the node one after another.
    @Test func apiServerRunsUntilConnectionsAreDrained() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl stop kube-apiserver.service")
        let stop = Sample.step(
            .service, "\(Sample.controlPlaneNode)/control-plane", .machine(.stopServices(services: [.apiAddress, .apiserver])))
        let start = harness.clock.now
        try await perform(stop, harness, hosts) { stubs in
            stubs.leaveEndpoint = { _, _ in }
            stubs.targets = { [clock = harness.clock] _ in
                clock.now.timeIntervalSince(start) < 150 ? [Sample.controlPlaneNode: .draining] : [:]
            }
        }
        #expect((150...155).contains(harness.clock.now.timeIntervalSince(start)))
        #expect(harness.log.all.suffix(2).first == "cloud.targets demo" && hosts.calls.count == 1, "the server stops after the last poll")
    }

    @Test func otherServicesStartWithoutCloudCalls() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block kube-scheduler.service")
        hosts.on("for turn in")
        try await perform(
            Sample.step(.service, "\(Sample.controlPlaneNode)/x", .machine(.startServices(services: [.scheduler]))), harness, hosts
        ) { _ in }
        #expect(!harness.log.all.contains { $0.hasPrefix("cloud.") })
    }

    @Test func keepalivedIsNotRequired() async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("conntrack")
        try await perform(Sample.step(.host, Sample.controlPlaneNode, .machine(.connect)), harness, hosts) { _ in }
        #expect(hosts.calls[0].script.contains("etcdctl") && !hosts.calls[0].script.contains("keepalived"))
    }

    // MARK: Addresses

    private func healthEndpoints(of machine: MachineEntry) async throws -> [APIEndpoint] {
        try await asked { connection in
            let health = await connection.health(of: machine, state: Fixtures.state([machine]))
            #expect(health.status == .ready)
        }
    }

    private func asked(login: MachineLogin? = nil, _ ask: (APIConnection) async throws -> Void) async throws -> [APIEndpoint] {
        let endpoints = Mutex<[APIEndpoint]>([])
        let run = TestClock(start: Sample.start).context
        let connection = APIConnection(secretsCache: try Sample.secretsCache(), run: run, login: login) { endpoint in
            endpoints.withLock { $0.append(endpoint) }
            return FakeClusterAccess { $0.health = { APIHealth(status: .ready) } }
        }
        try await ask(connection)
        return endpoints.withLock { $0 }
    }

    @Test func accessAddressIsPreferredForTheAPI() async throws {
        var state = Fixtures.state([])
        state.network?.apiAddress = "api.internal.example"
        #expect(try await asked { _ = try await $0.access(state) }.map(\.url) == ["https://api.internal.example:6443"])
        state.network?.accessAddress = "api.example"
        #expect(try await asked { _ = try await $0.access(state) }.map(\.url) == ["https://api.example:6443"])
    }

    /// Only the second control plane host is behind a jump host.
    private struct Tunnels: HostAccess {
        func tunnel(to port: UInt16, on host: HostEndpoint) async throws -> UInt16? {
            port == 6443 && host.machine == "demo-control-plane-a-2" ? 40002 : nil
        }
        func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
            throw UnexpectedCall("run")
        }
        func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {}
        func close() async {}
    }

    @Test func everyControlPlaneHostIsAnAPIEndpoint() async throws {
        var machines = [1, 2, 3].map { Fixtures.machine(.controlPlane, $0) } + [Fixtures.machine(.worker)]
        for index in machines.indices { machines[index].definition.host = HostSpec(address: Fixtures.address("192.0.2.\(index + 1)")) }
        var state = Fixtures.state(machines)
        state.desired.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        let login = MachineLogin(hosts: Tunnels(), secretsCache: try Sample.secretsCache())
        let endpoints = try await asked(login: login) { _ = try await $0.access(state) }
        let endpoint = try #require(endpoints.first)
        let urls: [String] = endpoint.others.map { $0.url }
        let addresses: [IPv4Address?] = endpoint.others.map { $0.connectsTo }
        #expect(endpoint.url == "https://100.96.8.11:6443")
        #expect(urls == ["https://demo-control-plane-a-2:40002", "https://100.96.8.13:6443"])
        #expect(addresses == [Fixtures.address("127.0.0.1"), nil])
    }

    /// The node is verified by name, because its certificate doesn't change with its external address.
    @Test func controlPlaneNodeIsReachedAtExternalAddressAndVerifiedByName() async throws {
        var controlPlaneNode = Fixtures.machine(.controlPlane)
        let inside = try await healthEndpoints(of: controlPlaneNode)
        #expect(inside.map(\.url) == ["https://100.96.8.11:6443"] && inside.allSatisfy { $0.connectsTo == nil })
        controlPlaneNode.accessAddress = Fixtures.address("198.51.100.7")
        let outside = try await healthEndpoints(of: controlPlaneNode)
        #expect(outside.map(\.url) == ["https://\(Sample.controlPlaneNode):6443"])
        #expect(outside.map(\.connectsTo) == [Fixtures.address("198.51.100.7")])
        let state = Fixtures.state([controlPlaneNode])
        let login = MachineLogin(hosts: FakeHosts(), secretsCache: try Sample.secretsCache())
        #expect(try await login.endpoint(Sample.controlPlaneNode, state: state).address == Fixtures.address("198.51.100.7"))
    }
}
