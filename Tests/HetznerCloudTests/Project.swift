import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import HetznerCloud

/// Swift Testing has a `Tag` too.
typealias Tag = ClusterModel.Tag

/// A project on the mock, and a provider whose waits take a hundredth of their time.
struct Project: Sendable {
    static let cluster = ClusterIdentity(name: "demo", uid: "0123abcd")
    static let tags = [Tag.cluster: "demo", Tag.clusterUID: "0123abcd", Tag.store: "s3://state bucket/clusters?region=eu-central-1"]

    let mock: HetznerMock
    let cloud: HetznerCloud

    init() async throws {
        let mock = try await HetznerMock()
        self.mock = mock
        cloud = try Self.cloud(mock.environment)
    }

    static func withNetwork() async throws -> Project {
        let project = try await Project()
        try await project.ensureNetwork()
        return project
    }

    /// Returns a provider that has cached nothing, like that of a later command.
    func laterCloud() throws -> HetznerCloud { try Self.cloud(mock.environment) }

    static func cloud(_ environment: [String: String]) throws -> HetznerCloud {
        let clock = SleepClock()
        let context = RunContext(now: { clock.now }, sleep: { try await clock.sleep($0) }, randomHex: { String(repeating: "0", count: $0) })
        return try HetznerCloud(environment: environment, context: context, say: { _ in })
    }

    static func spec(_ change: (inout ClusterSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster()
        let zones = ["fsn1", "nbg1", "hel1"]
        cluster.spec.cloud = CloudSpec(provider: .hetzner, hetzner: HetznerCloudSpec())
        cluster.spec.access = AccessSpec(api: [Fixtures.cidr("198.51.100.0/24")], ssh: [Fixtures.cidr("198.51.100.7/32")])
        cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: zones, instanceType: "cpx22")
        cluster.spec.pools = [PoolSpec(name: "nodes", zones: zones, count: 3, instanceType: "cpx22")]
        cluster.spec.network.podCIDR = Fixtures.cidr("10.244.0.0/16")
        change(&cluster.spec)
        return cluster
    }

    @discardableResult
    func ensureNetwork(_ cluster: Cluster = Project.spec()) async throws -> NetworkRecord {
        let network = cluster.spec.network
        return try await cloud.ensureNetwork(
            NetworkRequest(
                cluster: Self.cluster, cidr: nil, podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR, tags: Self.tags,
                spec: cluster.spec))
    }

    /// Returns the request for a machine whose pod range is 10.244.NUMBER.0/24.
    static func request(_ number: Int, _ role: MachineRole = .worker, type: String = "cpx22") -> MachineRequest {
        let pool = role == .worker ? "nodes" : MachineRole.controlPlanePool
        let definition = DesiredMachine(
            name: "demo-\(pool)-fsn1-\(number)", pool: pool, zone: "fsn1", role: role, ordinal: number, instanceType: type,
            podCIDR: Fixtures.cidr("10.244.\(number).0/24"))
        let token = cluster.token(of: definition.name)
        let own = [
            Tag.pool: pool, Tag.role: role.rawValue, Tag.token: token, Tag.podCIDR: "\(definition.podCIDR)", Tag.hostKey: "SHA256:a+b/c",
        ]
        return MachineRequest(
            cluster: cluster, definition: definition, token: token, tags: tags.merging(own) { $1 }, hostKey: Secret("seed"),
            authorizedKeys: ["ssh-ed25519 AAAA slipway-demo"], toolsCheck: ":")
    }

    @discardableResult
    func create(_ number: Int, _ role: MachineRole = .worker, type: String = "cpx22") async throws -> MachineRecord {
        try await cloud.createMachine(Self.request(number, role, type: type))
    }

    func observe() async throws -> CloudObservation { try await laterCloud().observe(Self.cluster) }

    /// Returns the names of the network's parts that a plan would change.
    func differences(from cluster: Cluster = Project.spec()) async throws -> [String] {
        let observed = try await observe().network?.parts ?? [:]
        return NetworkDifference.reasons(on: .hetzner, desired: try cluster.spec.networkParts() ?? [:], observed: observed).map(\.field)
    }

    /// Calls the API as another user of the project.
    @discardableResult
    func call(_ method: String, _ path: String, _ body: String = "{}") async throws -> JSONValue {
        try JSONDecoder().decode(JSONValue.self, from: try await mock.call(method, path, body))
    }

    /// Returns all resources of a kind, such as `servers`.
    func all(_ kind: String) async throws -> [JSONValue] { try await call("GET", "/\(kind)")[kind]?.elements ?? [] }

    func firstID(_ kind: String) async throws -> Int {
        let items = try await all(kind)
        return try #require(items.first?["id"]?.number)
    }
}

/// A clock that advances only by sleeping, so that a busy processor can't cause a timeout.
private final class SleepClock: Sendable {
    private let time = Mutex(Date(timeIntervalSince1970: 0))

    var now: Date { time.withLock { $0 } }

    func sleep(_ duration: Duration) async throws {
        let end = now.addingTimeInterval(duration / .seconds(1))
        try await Task.sleep(for: duration / 100)
        time.withLock { $0 = max($0, end) }
    }
}

/// Returns the error that `work` must throw.
func failure<Value>(sourceLocation: SourceLocation = #_sourceLocation, of work: () async throws -> Value) async throws -> SlipwayError {
    var thrown: SlipwayError?
    do {
        _ = try await work()
    } catch let error as SlipwayError {
        thrown = error
    }
    return try #require(thrown, "the call has succeeded", sourceLocation: sourceLocation)
}
