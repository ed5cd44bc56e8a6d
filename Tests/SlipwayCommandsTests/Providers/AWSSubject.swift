import AWSCloud
import AWSRequests
import ClusterModel
import Foundation
import ProviderContract
import Synchronization
import TestSupport
import Testing

@testable import AWSAPI

struct AWSSubject: CatalogSubject {
    private static let region = "us-east-1"

    private let account: S3Server
    private let otherAccount: S3Server
    let own: MockedCloud
    private let other: MockedCloud
    let transport: UnreliableTransport
    /// The resources that the account has without any cluster.
    private let defaults: Set<String>

    static func with(_ body: (AWSSubject) async throws -> Void) async throws {
        let (account, otherAccount, transport) = (try await S3Server.started(), try await S3Server.started(), UnreliableTransport())
        let defaults = Set(try await listing(of: account))
        try await MockedCloud.withShells(.aws) { own, other in
            let clouds = [own, other].map { shell in
                MockedCloud(shell, environment: environment(of: account)) { place, environment, context in
                    try AWSCloud(
                        settings: AWSSettings(environment), region: place.region, transport: transport, isForDeletion: place.isForDeletion,
                        context: context, say: { _ in })
                }
            }
            try await body(
                AWSSubject(
                    account: account, otherAccount: otherAccount, own: clouds[0], other: clouds[1], transport: transport, defaults: defaults
                ))
        }
    }

    /// Slipway has only the permissions of the documented policy.
    private static func environment(of server: S3Server, key: String = S3Server.operatorKey) -> [String: String] {
        server.environment.merging(["AWS_ENDPOINT_URL": server.url, "AWS_ACCESS_KEY_ID": key]) { $1 }
    }

    private static func listing(of server: S3Server) async throws -> [String] {
        let lists = try JSONDecoder().decode([String: [String]].self, from: Data(try await server.run(script: "account.py").utf8))
        return lists.flatMap { kind, items in items.map { "\(kind)/\($0)" } }.sorted()
    }

    func owner(of server: S3Server? = nil) throws -> AWSAccount {
        try AWSAccount(settings: try AWSSettings(Self.environment(of: server ?? account, key: "AKIDEXAMPLE")), region: Self.region)
    }

    func slipway(_ arguments: [String]) async throws -> CommandOutcome { await own.run(arguments) }

    func create() async throws -> CommandOutcome { try await create(in: own) }

    private func create(in cloud: MockedCloud) async throws -> CommandOutcome {
        let file = try cloud.writeSpec(cloud: "{provider: aws, aws: {region: \(Self.region)}}", zone: "us-east-1a", type: "t3.medium")
        return await cloud.run(["create", "cluster", "demo", "-f", file, "--yes"])
    }

    func interruptDelete() async throws {
        transport.refuse("DeleteVpc")
        _ = try await slipway(["delete", "cluster", "demo", "--yes"])
        transport.refuse(nil)
    }

    func resources() async throws -> [String] { try await Self.listing(of: account).filter { !defaults.contains($0) } }

    func instances() async throws -> [(name: String, instance: EC2.Instance)] {
        let all = try await owner().pages(EC2.DescribeInstancesRequest()).flatMap(\.reservations).flatMap(\.instances)
        return all.filter { $0.state?.name != "terminated" }.map { ($0.tags.first { $0.key == "Name" }?.value ?? "", $0) }
    }

    func machines() async throws -> [String: String] {
        var machines: [String: String] = [:]
        for (name, instance) in try await instances() {
            let fields: [String?] = [instance.instanceType, instance.placement?.availabilityZone, instance.state?.name]
            // A second instance for the same machine must show.
            machines[machines[name] == nil ? name : "\(name) again"] = fields.compactMap(\.self).joined(separator: " ")
        }
        return machines
    }

    func begin(_ situation: ContractCase) async throws -> [String] {
        switch situation {
        case .wrongAccount:
            try await setSwitch("account", to: "210987654321", in: otherAccount)
            own.environment = Self.environment(of: otherAccount)
        case .wrongRegion:
            own.environment["AWS_REGION"] = "eu-west-1"
            return ["cloud.aws.region=eu-west-1", "controlPlane.zones=[eu-west-1a]", "pools.nodes.zones=[eu-west-1a]"]
        case .withdrawnType:
            try await setSwitch("withdrawn", to: "t3.medium")
            return ["pools.nodes.instanceType=t3.large"]
        case .withdrawnImage:
            try await setSwitch("allowed-amis", to: "debian-12")
            return ["pools.nodes.image=136693071363/debian-12-amd64-*"]
        case .withdrawnZone:
            try await setSwitch("closed-zone", to: "us-east-1a")
            return ["pools.nodes.zones=[us-east-1b]"]
        case .soldOut:
            try await setSwitch("sold-out", to: "t3.medium@us-east-1a")
            return ["controlPlane.zones=[us-east-1b]", "pools.nodes.zones=[us-east-1b]"]
        case .impossibleResize: return ["controlPlane.instanceType=t4g.medium"]
        case .failedResize:
            try await setSwitch("sold-out", to: "t3.large")
            return ["controlPlane.instanceType=t3.large"]
        case .protectedResource: try await protectWorker(true)
        case .lostResponse: transport.loseResponses(to: "RunInstances", count: 2)
        case .foreignResource: try #require(try await create(in: other).code == 0)
        case .wrongAccountAfterInterruption: Issue.record("\(situation) has no setup")
        }
        return []
    }

    func end(_ situation: ContractCase) async throws {
        switch situation {
        case .wrongAccount:
            let there = try await Self.listing(of: otherAccount)
            #expect(there.count == defaults.count, "\(there)")
            own.environment = Self.environment(of: account)
        case .failedResize: try await setSwitch("sold-out", to: "")
        case .protectedResource: try await protectWorker(false)
        case .lostResponse: try #require(transport.hasLostAll)
        case .foreignResource: try await other.run("validate cluster demo")
        default: Issue.record("\(situation) has no end")
        }
    }

    /// Sets one of the mock's switches (Tests/Mocks/moto_limits/switches.py).
    func setSwitch(_ name: String, to value: String, in server: S3Server? = nil) async throws {
        let aws = try owner(of: server)
        let home = try await aws.send(EC2.DescribeVpcsRequest()).vpcs.filter { $0.isDefault == true }.compactMap(\.vpcId)
        _ = try await aws.send(EC2.CreateTagsRequest(resources: home, tags: [EC2.Tag(key: "double/\(name)", value: value)]))
    }

    private func protectWorker(_ isProtected: Bool) async throws {
        let id = try await instances().first { $0.name.contains("-nodes-") }?.instance.instanceId
        let protection = EC2.AttributeBooleanValue(value: isProtected)
        _ = try await owner().send(EC2.ModifyInstanceAttributeRequest(disableApiTermination: protection, instanceId: id))
    }
}

/// A transport that refuses one operation, loses its responses, or changes those of all.
final class UnreliableTransport: AWSTransport {
    private let edit = Mutex<(@Sendable (String) -> String)?>(nil)
    private let base = HTTPTransport()
    private let faults = Mutex<(refused: String?, lost: String, count: Int)>((nil, "", 0))

    var hasLostAll: Bool { faults.withLock { $0.count == 0 } }

    func refuse(_ operation: String?) { faults.withLock { $0.refused = operation } }
    func editResponses(with change: (@Sendable (String) -> String)?) { edit.withLock { $0 = change } }
    func loseResponses(to operation: String, count: Int) { faults.withLock { ($0.lost, $0.count) = (operation, count) } }

    func send(_ message: HTTPMessage, within time: Duration) async throws -> AWSHTTPResponse {
        let fields = String(decoding: message.body, as: UTF8.self).split(separator: "&")
        if let refused = faults.withLock({ $0.refused }), fields.contains("Action=\(refused)") {
            let body = "<Response><Errors><Error><Code>UnauthorizedOperation</Code><Message>no</Message></Error></Errors></Response>"
            return AWSHTTPResponse(status: 403, body: Array(body.utf8))
        }
        var response = try await base.send(message, within: time)
        if response.status == 200, let change = edit.withLock({ $0 }) {
            response.body = Array(change(String(decoding: response.body, as: UTF8.self)).utf8)
        }
        let isLost = faults.withLock { faults -> Bool in
            guard faults.count > 0, fields.contains("Action=\(faults.lost)") else { return false }
            faults.count -= 1
            return true
        }
        if isLost { throw TransportFailure("the response was lost", isTimeout: true) }
        return response
    }
}
