import ClusterModel
import Foundation
import HetznerCloud
import ProviderContract
import TestSupport
import Testing

struct HetznerSubject: CatalogSubject {
    let mock: HetznerMock
    let own: MockedCloud
    private let other: MockedCloud
    private let otherProject: HetznerMock

    static func with(_ body: (HetznerSubject) async throws -> Void) async throws {
        let (mock, otherProject) = (try await HetznerMock(), try await HetznerMock())
        // The commands' clock doesn't wait, so neither may the mock.
        try await mock.set(["actionSeconds": 0, "attachSeconds": 0, "healthSeconds": 0])
        try await MockedCloud.withShells(.hetzner) { own, other in
            let clouds = [own, other].map { shell in
                MockedCloud(shell, environment: mock.environment) {
                    try HetznerCloud(environment: $1, isForDeletion: $0.isForDeletion, context: $2, say: { _ in })
                }
            }
            try await body(HetznerSubject(mock: mock, own: clouds[0], other: clouds[1], otherProject: otherProject))
        }
    }

    func slipway(_ arguments: [String]) async throws -> CommandOutcome { await own.run(arguments) }

    func create() async throws -> CommandOutcome { try await create(in: own) }

    private func create(in cloud: MockedCloud) async throws -> CommandOutcome {
        let file = try cloud.writeSpec(cloud: "{provider: hetzner}", zone: "fsn1", type: "cpx32")
        return await cloud.run(["create", "cluster", "demo", "-f", file, "--yes"])
    }

    func interruptDelete() async throws {
        try await mock.inject(.error("forbidden"), into: "DELETE /floating_ips/{id}")
        try await own.run("delete cluster demo --yes", expecting: 77)
    }

    func resources() async throws -> [String] { try await mock.resources() }

    func all(_ kind: String) async throws -> [JSONValue] {
        try JSONDecoder().decode(JSONValue.self, from: try await mock.call("GET", "/\(kind)"))[kind]?.elements ?? []
    }

    func machines() async throws -> [String: String] {
        var machines: [String: String] = [:]
        for server in try await all("servers") {
            let fields: [JSONValue?] = [server["server_type"]?["name"], server["location"]?["name"], server["status"]]
            machines[server["name"]?.text ?? ""] = fields.compactMap { $0?.text }.joined(separator: " ")
        }
        return machines
    }

    func begin(_ situation: ContractCase) async throws -> [String] {
        switch situation {
        case .wrongAccount: own.environment = otherProject.environment
        case .withdrawnType:
            try await mock.control("withdraw", #"{"type": "cpx32"}"#)
            return ["pools.nodes.instanceType=cpx42"]
        case .withdrawnImage:
            try await mock.control("withdraw", #"{"image": "debian-13"}"#)
            return ["cloud.hetzner.image=ubuntu-24.04"]
        case .withdrawnZone:
            try await mock.control("withdraw", #"{"location": "fsn1"}"#)
            return ["pools.nodes.zones=[nbg1]"]
        case .soldOut:
            try await mock.sellOut("cpx32", in: "fsn1", listed: false)
            return ["controlPlane.zones=[nbg1]", "pools.nodes.zones=[nbg1]"]
        case .impossibleResize: return ["controlPlane.instanceType=cpx22"]
        case .failedResize:
            try await mock.sellOut("cpx42", listed: false)
            return ["controlPlane.instanceType=cpx42"]
        case .protectedResource: try await protectWorker(true)
        case .lostResponse: try await mock.inject(.lostResponse, into: "POST /servers", count: 2)
        case .foreignResource: try #require(try await create(in: other).code == 0)
        case .wrongAccountAfterInterruption, .wrongRegion: Issue.record("\(situation) has no setup")
        }
        return []
    }

    func end(_ situation: ContractCase) async throws {
        switch situation {
        case .wrongAccount:
            let changes = try await otherProject.changes()
            #expect(changes.isEmpty)
            own.environment = mock.environment
        case .failedResize: try await mock.control("restock")
        case .protectedResource: try await protectWorker(false)
        case .lostResponse: try #require(try await mock.counts()["POST /servers", default: 0] > 2)
        case .foreignResource: try await other.run("validate cluster demo")
        default: Issue.record("\(situation) has no end")
        }
    }

    private func protectWorker(_ isProtected: Bool) async throws {
        let servers = try await all("servers")
        let id = servers.first { $0["name"]?.text?.contains("-nodes-") == true }?["id"]?.number ?? 0
        try await mock.call("POST", "/servers/\(id)/actions/change_protection", #"{"delete": \#(isProtected), "rebuild": \#(isProtected)}"#)
    }
}
