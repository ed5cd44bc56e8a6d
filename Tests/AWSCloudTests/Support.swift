import AWSRequests
import Bootstrap
import ClusterModel
import Foundation
import Synchronization
import TestSupport

@testable import AWSAPI
@testable import AWSCloud

/// A mock AWS account for a single test, served over HTTP.
struct Account: Sendable {
    let server: S3Server

    init() async throws { server = try await S3Server.started() }

    /// The settings of an operator with the IAM policy in docs/reference/aws-policy.json.
    var settings: AWSSettings { get throws { try settings(key: S3Server.operatorKey) } }

    /// Returns a client with full permissions.
    func owner() throws -> AWSAccount { try AWSAccount(settings: try settings(key: "AKIDEXAMPLE"), region: "us-east-1") }

    /// Returns a cloud with full permissions.
    func adminCloud() throws -> AWSCloud {
        try AWSCloud(settings: try settings(key: "AKIDEXAMPLE"), region: "us-east-1", context: .withoutDelays, say: { _ in })
    }

    private func settings(key: String) throws -> AWSSettings {
        try AWSSettings(server.environment.merging(["AWS_ENDPOINT_URL": server.url, "AWS_ACCESS_KEY_ID": key]) { $1 })
    }

    /// Returns a new cloud with empty caches, as a new process would have.
    func cloud(_ faults: Faults? = nil, progress: @escaping @Sendable (String) -> Void = { _ in }) throws -> AWSCloud {
        let settings = try settings
        return try AWSCloud(
            settings: settings, region: "us-east-1", transport: FaultyTransport(server: server, base: HTTPTransport(), faults: faults),
            context: .withoutDelays,
            say: progress)
    }

    /// Sets one of the mock's switches (Tests/Mocks/moto_limits/switches.py). An empty value turns it off.
    func setSwitch(_ name: String, to value: String = "on") async throws {
        let aws = try owner()
        let home = try await aws.send(EC2.DescribeVpcsRequest()).vpcs.filter { $0.isDefault == true }.compactMap(\.vpcId)
        _ = try await aws.send(EC2.CreateTagsRequest(resources: home, tags: [EC2.Tag(key: "double/\(name)", value: value)]))
    }

    /// Lists every resource in the account, using a script that is independent of Slipway.
    func listing() async throws -> String { try await script("account.py") }

    /// Returns the output of `zones.py` without the trailing newline.
    func zones(_ arguments: String...) async throws -> String {
        let text = try await script("zones.py", arguments)
        return text.hasSuffix("\n") ? String(text.dropLast()) : text
    }

    /// Returns the lines that `company.py` prints.
    func company(_ arguments: String...) async throws -> [String] {
        try await script("company.py", arguments).split(separator: "\n").map { String($0) }
    }

    /// Creates a volume the way the cluster's storage driver does.
    func volume(_ gibibytes: Int, _ tags: [String: String]) async throws -> String {
        let text = try await script("volume.py", ["\(gibibytes)"] + tags.map { "\($0.key)=\($0.value)" })
        return String(text.dropLast())
    }

    /// Returns the lines that `controller.py` prints.
    func controller(of cluster: String) async throws -> [String] {
        try await script("controller.py", [cluster]).split(separator: "\n").map { String($0) }
    }

    /// Returns the lines that `neighbors.py` prints.
    func attemptsOnNeighbors(of cluster: ClusterIdentity, as role: String) async throws -> [String] {
        try await script("neighbors.py", [cluster.name, cluster.uid, role]).split(separator: "\n").map { String($0) }
    }

    /// Returns the lines that `pod_role.py` prints.
    func podRole(_ arguments: [String]) async throws -> [String] {
        try await script("pod_role.py", arguments).split(separator: "\n").map { String($0) }
    }

    func keyPair(_ name: String) async throws { _ = try await script("key_pair.py", [name]) }

    private func script(_ name: String, _ arguments: [String] = []) async throws -> String {
        try await server.run(script: name, arguments)
    }
}

struct Problem: Error, CustomStringConvertible {
    var description: String
}

extension RunContext {
    /// A context whose clock advances only by sleeping. Sleeps return immediately.
    static var withoutDelays: RunContext {
        let clock = Shared(Date())
        return RunContext(
            now: { clock.value.withLock { $0 } },
            sleep: { duration in
                try Task.checkCancellation()
                clock.value.withLock { $0 += duration / .seconds(1) }
                await Task.yield()
            }, randomHex: RunContext.live.randomHex)
    }
}

/// A mutex that closures can share.
final class Shared<Value: Sendable>: Sendable {
    let value: Mutex<Value>

    init(_ value: Value) { self.value = Mutex(value) }
}

/// Specifies which requests fail, and how.
final class Faults: Sendable {
    enum Kind: String, CaseIterable, Sendable {
        /// The request is throttled before it takes effect.
        case throttled
        /// The service fails before the request takes effect.
        case failed
        /// The request takes effect, but the response is lost.
        case lost
    }

    let kind: Kind
    /// The zero-based indices of the failing requests, counting only mutating requests.
    private let numbers: Set<Int>
    /// An operation whose first request fails too.
    private let first: String?
    private let state = Mutex((count: 0, hits: [String]()))

    init(_ kind: Kind, at numbers: Set<Int>, andFirst first: String? = nil) {
        self.kind = kind
        self.numbers = numbers
        self.first = first
    }

    /// The operations that have failed.
    var hits: [String] { state.withLock { $0.hits } }
    var count: Int { state.withLock { $0.count } }

    func shouldFail(_ operation: String) -> Bool {
        state.withLock { state in
            defer { state.count += 1 }
            guard numbers.contains(state.count) || operation == first && !state.hits.contains(operation) else { return false }
            state.hits.append(operation)
            return true
        }
    }
}

/// A transport that injects `faults`.
struct FaultyTransport: AWSTransport {
    /// Keeps the server alive as long as the transport is in use.
    let server: S3Server
    let base: any AWSTransport
    let faults: Faults?

    func send(_ message: HTTPMessage, within time: Duration) async throws -> AWSHTTPResponse {
        let operation = Self.operation(of: message)
        guard let faults, !AWSCalls.isReadOnly(operation), faults.shouldFail(operation) else {
            return try await base.send(message, within: time)
        }
        switch faults.kind {
        case .throttled:
            let body = "<Response><Errors><Error><Code>RequestLimitExceeded</Code><Message>slow down</Message></Error></Errors></Response>"
            return AWSHTTPResponse(status: 503, body: Array(body.utf8))
        case .failed:
            let body = "<Response><Errors><Error><Code>InternalError</Code><Message>sorry</Message></Error></Errors></Response>"
            return AWSHTTPResponse(status: 500, body: Array(body.utf8))
        case .lost:
            _ = try await base.send(message, within: time)
            throw TransportFailure("the response was lost", isTimeout: true)
        }
    }

    /// Returns the operation's name, which the query protocols put in the body.
    private static func operation(of message: HTTPMessage) -> String {
        let fields = String(decoding: message.body, as: UTF8.self).split(separator: "&")
        return fields.first { $0.hasPrefix("Action=") }.map { String($0.dropFirst("Action=".count)) } ?? "?"
    }
}

/// A small cluster on AWS.
enum Sample {
    static let identity = ClusterIdentity(name: "demo", uid: "0011aabb")

    static func spec(zones: [String] = ["us-east-1a", "us-east-1b"], access: [String] = ["10.0.0.0/8"]) -> ClusterSpec {
        let ranges = access.compactMap { IPv4CIDR($0) }
        return ClusterSpec(
            kubernetesVersion: Fixtures.version,
            cloud: CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "us-east-1", image: .id(image))),
            access: AccessSpec(api: ranges, ssh: ranges),
            controlPlane: ControlPlaneSpec(count: 1, zones: [zones[0]], instanceType: "t3.medium"),
            pools: [PoolSpec(name: "nodes", zones: zones, count: 2, instanceType: "t3.medium")],
            network: NetworkSpec(podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR), assets: AssetsSpec(source: "/mirror"),
            deletionProtection: false)
    }

    /// An image that exists in every mock account.
    static let image = "ami-12c6146b"

    static func network(_ spec: ClusterSpec = spec()) -> NetworkRequest {
        NetworkRequest(
            cluster: identity, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR,
            tags: [Tag.cluster: identity.name, Tag.clusterUID: identity.uid, Tag.store: "file:///test"], spec: spec)
    }

    static let sshKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHjSgs3AXXuhGkI7XFYbauyIoKw07u+p5rJiR1+DjMmq slipway-demo"

    static func machine(_ name: String, _ role: MachineRole, zone: String = "us-east-1a") -> MachineRequest {
        let pool = role == .controlPlane ? MachineRole.controlPlanePool : "nodes"
        return MachineRequest(
            cluster: identity, definition: Fixtures.definition(name: name, zone: zone, role: role, instanceType: "t3.medium"),
            token: "\(identity.uid)-\(name)",
            tags: [
                Tag.cluster: identity.name, Tag.clusterUID: identity.uid, Tag.store: "file:///test", Tag.pool: pool,
                Tag.role: role.rawValue,
                Tag.token: "\(identity.uid)-\(name)",
            ], hostKey: Secret(Array("-----BEGIN OPENSSH PRIVATE KEY-----\nseed\n-----END OPENSSH PRIVATE KEY-----\n".utf8)),
            authorizedKeys: [sshKey], toolsCheck: role.isNodeRole ? RequiredTools.check(for: role, sharesAPIAddress: false) : nil,
            cloud: spec().cloud)
    }

    static let controlPlaneNode = "demo-control-plane-1a-1"
    static let worker = "demo-nodes-1b-2"
}
