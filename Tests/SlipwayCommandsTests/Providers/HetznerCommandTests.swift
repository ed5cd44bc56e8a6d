import ClusterModel
import Foundation
import ProviderContract
import TestSupport
import Testing

/// Tests the features that only Hetzner Cloud has, through whole commands on its mock.
@Suite struct HetznerCommandTests {
    private static let balanced = "{provider: hetzner, hetzner: {apiLoadBalancer: true, dnsName: api.example.com}}"

    @Test func anotherProjectsTokenIsNamed() async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            _ = try await subject.begin(.wrongAccount)
            for command in ["validate cluster demo", "get machines demo", "update cluster demo"] {
                let text = try await subject.own.run(command, expecting: 77)
                #expect(text.contains("set HCLOUD_TOKEN to a token of the cluster's project"), "\(text)")
                #expect(!text.contains(subject.mock.token))
            }
            // The journals need only SSH, so the wrong token doesn't withhold them.
            let logs = try await subject.own.run("logs demo")
            #expect(logs.contains("trying the machines' recorded addresses") && logs.contains("does not show"), "\(logs)")
            try await subject.own.run("delete cluster demo --yes --forget-machines")
        }
    }

    @Test func announcedWithdrawalIsAWarningWithItsDate() async throws {
        try await HetznerSubject.with { subject in
            try await subject.mock.control("deprecate", #"{"type": "cpx32", "unavailableAfter": "2999-03-01T00:00:00Z"}"#)
            let created = try await subject.create()
            let update = try await subject.own.run("update cluster demo")
            #expect(created.code == 0)
            for text in [created.text, update] { #expect(text.contains("Hetzner withdraws cpx32 in fsn1 on 2999-03-01"), "\(text)") }
        }
    }

    @Test func soldOutClusterIsNotBegun() async throws {
        try await HetznerSubject.with { subject in
            try await subject.mock.sellOut("cpx32", in: "fsn1")
            let refused = try await subject.create()
            #expect(refused.code == 77 && refused.text.contains("cpx32 is sold out in fsn1"), "\(refused.text)")
            #expect(try await subject.mock.changes().isEmpty)
            let file = try subject.own.writeSpec(cloud: "{provider: hetzner}", zone: "nbg1", type: "cpx32")
            try await subject.own.run("create cluster demo -f \(file) --yes")
        }
    }

    @Test func soldOutWorkerDoesNotKeepAStoppedClusterDown() async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.mock.sellOut("cpx32")
            try await subject.own.run("set cluster demo pools.nodes.count=2")
            try await subject.own.run("update cluster demo --yes", expecting: 77)
            try await subject.own.run("stop cluster demo --yes")
            let update = try await subject.slipway(["update", "cluster", "demo", "--yes"])
            let machines = try await subject.machines()
            #expect(update.code != 0 && Array(machines.values) == ["cpx32 fsn1 running", "cpx32 fsn1 running"], "\(update.text)")
        }
    }

    @Test func poolFallsBackFromAWithdrawnType() async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.mock.control("withdraw", #"{"type": "cpx32"}"#)
            try await subject.own.run("set cluster demo pools.nodes.count=2 pools.nodes.otherInstanceTypes=[cpx42]")
            try await subject.own.run("update cluster demo --yes")
            #expect(try await subject.machines().values.contains("cpx42 fsn1 running"))
        }
    }

    @Test func typoInATypeIsRefusedBeforeItIsApplied() async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.own.run("set cluster demo pools.nodes.instanceType=cpx33")
            #expect(try await subject.own.run("update cluster demo --yes", expecting: 77).contains("there is no server type cpx33"))
        }
    }

    @Test func keptVolumesAreDeletedLaterByTheUID() async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            let uid = try #require(try await subject.all("networks").first?["labels"]?["slipway.dev/cluster-uid"]?.text)
            let labels = #"{"slipway.dev/cluster-uid": "\#(uid)"}"#
            try await subject.mock.call("POST", "/volumes", #"{"name": "data", "size": 10, "location": "fsn1", "labels": \#(labels)}"#)
            let deletion = "delete cluster demo --cloud hetzner --uid \(uid) --delete-volumes --yes"
            try await subject.own.run("backup cluster demo")
            #expect(try await subject.own.run("delete cluster demo --yes").contains(deletion))
            #expect(try await subject.own.run("delete cluster demo --delete-backups --delete-volumes --yes").contains(deletion))
            #expect(try await subject.resources() == ["volumes/data"])
            try await subject.own.run(deletion)
            #expect(try await subject.resources() == [])
            #expect(try await subject.own.run(deletion, expecting: 66).contains("set HCLOUD_TOKEN"))
        }
    }

    @Test func detachedServerIsNamedAndGetsItsAddressBack() async throws {
        try await HetznerSubject.with { subject in
            func worker() async throws -> JSONValue? { try await subject.all("servers").first { $0["name"]?.text == "demo-nodes-fsn1-1" } }
            try #require(try await subject.create().code == 0)
            let before = try #require(try await worker())
            let place = try #require(before["private_net"]?.elements.first)
            let body = #"{"network": \#(place["network"]?.number ?? 0)}"#
            try await subject.mock.call("POST", "/servers/\(before["id"]?.number ?? 0)/actions/detach_from_network", body)
            let report = try await subject.own.run("validate cluster demo", expecting: 2)
            #expect(report.contains("detached servers is demo-nodes-fsn1-1"), "\(report)")
            try await subject.own.run("update cluster demo --yes")
            #expect(try await worker()?["private_net"]?.elements.first?["ip"] == place["ip"])
            try await subject.own.run("validate cluster demo")
        }
    }

    @Test func refusalForTheOnlyControlPlaneNodeNamesTheZone() async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.own.run("set cluster demo controlPlane.zones=[nbg1] controlPlane.instanceType=cpx42")
            let refusal = try await subject.own.run("rolling-update cluster demo", expecting: 77)
            #expect(refusal.contains("zones: fsn1 -> nbg1 cannot be changed in place"), "\(refusal)")
            let preview = try await subject.own.run("reconcile cluster demo", expecting: 77)
            #expect(preview.contains("update.strategy: replace"), "\(preview)")
        }
    }

    @Test func withdrawnDefaultImageIsNotSuggested() async throws {
        try await HetznerSubject.with { subject in
            _ = try await subject.begin(.withdrawnImage)
            let refusal = try await subject.create()
            #expect(refusal.code == 77 && !refusal.text.contains("such as debian-13"), "\(refusal.text)")
        }
    }

    @Test func apiLoadBalancerFollowsTheControlPlane() async throws {
        try await HetznerSubject.with { subject in
            let cloud = subject.own
            func targets() async throws -> Set<Int> {
                let listed = try await subject.all("load_balancers").first?["targets"]?.elements ?? []
                return Set(listed.compactMap { $0["server"]?["id"]?.number })
            }
            func controlPlane() async throws -> Set<Int> {
                let servers = try await subject.all("servers").filter { $0["name"]?.text?.contains("control-plane") == true }
                return Set(servers.compactMap { $0["id"]?.number })
            }
            let closed = try cloud.writeSpec(cloud: Self.balanced, zone: "fsn1", type: "cpx22")
            #expect(try await cloud.run("create cluster demo -f \(closed) --yes", expecting: 65).contains("have no firewall"))

            let file = try cloud.writeSpec(cloud: Self.balanced, zone: "fsn1", type: "cpx22", access: "0.0.0.0/0", controlPlane: 3)
            try await cloud.run("create cluster demo -f \(file) --open-to-world --yes")
            let first = try await controlPlane()
            #expect(try await targets() == first && first.count == 3)
            #expect(try await subject.all("floating_ips").isEmpty)
            try await cloud.run("update cluster demo --detailed-exit-code")
            try await cloud.run("set cluster demo cloud.hetzner.apiLoadBalancer=false", expecting: 77)

            try await cloud.run("rolling-update cluster demo --machine demo-control-plane-fsn1-1 --yes")
            let second = try await controlPlane()
            #expect(try await targets() == second && second != first)

            let id = try #require(try await subject.all("load_balancers").first?["id"]?.number)
            try await subject.mock.call("DELETE", "/load_balancers/\(id)")
            try await cloud.run("validate cluster demo", expecting: 2)
            try await cloud.run("update cluster demo --yes")
            #expect(try await targets() == second)

            try await cloud.run("delete cluster demo --yes")
            #expect(try await subject.resources() == [])
        }
    }

    @Test(arguments: [true, false]) func resizeInPlaceFallsBackToAnotherType(isListed: Bool) async throws {
        try await HetznerSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.mock.sellOut("cpx42", listed: isListed)
            let pool = ["update.strategy=inPlace", "instanceType=cpx42", "otherInstanceTypes=[ccx23]"].map { "pools.nodes.\($0)" }
            try await subject.own.run("set cluster demo \(pool.joined(separator: " "))")
            try await subject.own.run("rolling-update cluster demo --yes")
            #expect(try await subject.machines().values.sorted() == ["ccx23 fsn1 running", "cpx32 fsn1 running"])
            try await subject.own.run("validate cluster demo")
        }
    }
}
