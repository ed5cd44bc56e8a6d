import ClusterModel
import Foundation
import ProviderContract
import TestSupport
import TestTiers
import Testing

/// Runs commands against a Hetzner API whose responses have lost or renamed their fields.
@Suite(.tier(.sampled)) struct HetznerResponseTests {
    /// All that a deletion reads. Protections are here because they stop it before it has deleted anything.
    private static let needed: [String] =
        ["server", "network", "firewall", "floating_ip", "load_balancer", "placement_group", "ssh_key", "volume"].flatMap { kind in
            ["id", "name", "labels"].map { "\(kind).\($0)" }
        } + [
            "server.protection.delete", "network.protection.delete", "floating_ip.protection.delete", "load_balancer.protection.delete",
            "volume.protection.delete", "network.servers", "network.load_balancers", "action.id", "action.status",
        ]
    private static let delete = ["delete", "cluster", "demo", "--yes", "--delete-volumes"]

    private func change(_ fields: [String], others: Bool = false, renames: Bool = false, in mock: HetznerMock) async throws {
        let body: JSONValue = ["fields": .array(fields.map(JSONValue.string)), "others": .bool(others), "renames": .bool(renames)]
        try await mock.control("fields", String(decoding: try JSONEncoder().encode(body), as: UTF8.self))
    }

    /// Runs `body` with a cluster that has a Service's load balancer and a volume.
    private func withCluster(_ body: (HetznerSubject) async throws -> Void) async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            let network = try #require(try await subject.all("networks").first?["id"]?.number)
            try await subject.mock.call(
                "POST", "/load_balancers",
                #"{"name": "web", "load_balancer_type": "lb11", "location": "fsn1", "network": \#(network), "#
                    + #""labels": {"hcloud-ccm/service-uid": "1"}}"#)
            let labels = #"{"slipway.dev/cluster-uid": "\#(try subject.own.shell.uid)"}"#
            try await subject.mock.call("POST", "/volumes", #"{"name": "data", "size": 10, "location": "fsn1", "labels": \#(labels)}"#)
            try await body(subject)
        }
    }

    @Test(arguments: [false, true]) func deleteWorksWithoutAllOtherFields(renames: Bool) async throws {
        try await withCluster { subject in
            try await change(Self.needed, others: true, renames: renames, in: subject.mock)
            let run = try await subject.slipway(Self.delete)
            #expect(run.code == 0, "\(run.text)")
            #expect(try await subject.resources() == [])
        }
    }

    @Test(arguments: TestDepth.sample(needed + needed.map { String($0.prefix { $0 != "." }) }.uniqued(), oneIn: 5))
    func deleteSucceedsWhollyOrNamesTheField(_ field: String) async throws {
        try await withCluster { subject in
            try await change([field], renames: true, in: subject.mock)
            let run = try await subject.slipway(Self.delete)
            if run.code != 0 {
                let text = run.text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                let name = field.split(separator: ".").last ?? ""
                #expect(text.contains(try Regex("(GET|POST|DELETE) /[a-z_/ID]+: in the response, [^ ]*\(name)s? is missing")), "\(text)")
                try await change([], in: subject.mock)
                #expect(try await subject.slipway(Self.delete).code == 0)
            }
            #expect(try await subject.resources() == [])
        }
    }

    @Test func createNamesTheFieldAndCanBeDeleted() async throws {
        try await HetznerSubject.with { subject in
            try await change(["server.primary_disk_size"], renames: true, in: subject.mock)
            let run = try await subject.create()
            #expect(run.code != 0 && run.text.contains(".primary_disk_size") && !run.text.contains("HCLOUD_ENDPOINT"), "\(run.text)")
            #expect(try await subject.all("servers").isEmpty == false)
            try await subject.own.run("delete cluster demo --yes")
            #expect(try await subject.resources() == [])
        }
    }
}
