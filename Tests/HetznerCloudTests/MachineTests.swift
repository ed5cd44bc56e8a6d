import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import HetznerCloud

struct MachineTests {
    @Test func `A new machine has its private address, however late the interface comes`() async throws {
        let project = try await Project.withNetwork()
        try await project.mock.set(["attachSeconds": 0.3])
        var request = Project.request(1)
        request.tags.merge(MachineTemplate(image: "ubuntu-24.04", volumeSize: 0).tags) { $1 }
        let machine = try await project.cloud.createMachine(request)
        let servers = try await project.all("servers")
        let server = try #require(servers.first)
        #expect("\(machine.address)" == "10.240.0.2" && machine.accessAddress != nil && machine.tags == request.tags)
        #expect(machine.providerID == "hcloud://\(server["id"]?.number ?? 0)" && server["image"]?["name"]?.text == "ubuntu-24.04")
        #expect(try await project.observe().machines == [machine])
        #expect(try await project.differences().isEmpty)
    }

    @Test func `A lost response or a rerun creates no second server, even if the type has sold out since`() async throws {
        let project = try await Project.withNetwork()
        try await project.mock.inject(.lostResponse, into: "POST /servers")
        let machine = try await project.create(1)
        try await project.mock.inject(.error("resource_unavailable"), into: "POST /servers")
        #expect(try await project.laterCloud().createMachine(Project.request(1, type: "cpx32")) == machine)
        #expect(try await project.all("servers").count == 1)
        #expect(try await project.all("ssh_keys").count == 1)
    }

    @Test func `A rerun starts and attaches a server that was left half created`() async throws {
        let project = try await Project.withNetwork()
        let machine = try await project.create(1)
        let (server, network) = (try await project.firstID("servers"), try await project.firstID("networks"))
        try await project.call("POST", "/servers/\(server)/actions/detach_from_network", #"{"network": \#(network)}"#)
        try await project.call("POST", "/servers/\(server)/actions/poweroff")
        _ = try await project.laterCloud().createMachine(Project.request(1))
        #expect(try await project.observe().machines == [machine])
    }

    @Test func `A sold-out type lacks capacity, whether the request or its action fails, and another type then works`() async throws {
        let project = try await Project.withNetwork()
        try await project.mock.sellOut("cpx22", in: "fsn1", listed: false)
        #expect(try await failure { try await project.create(1) }.lacksCapacity)
        try await project.mock.inject(.failedAction("resource_unavailable"), into: "POST /servers")
        #expect(try await failure { try await project.create(1, type: "cpx32") }.lacksCapacity)
        #expect(try await project.create(1, type: "cpx42").instanceType == "cpx42")

        try await project.mock.set(["serverLimit": 1])
        let limit = try await failure { try await project.create(2, type: "cpx42") }
        #expect(limit.code == .refused && limit.retry == .permanent && !limit.lacksCapacity)
    }

    @Test func `A server with a machine's name that isn't the cluster's is never adopted or changed`() async throws {
        let project = try await Project.withNetwork()
        let name = Project.request(1).name
        try await project.call("POST", "/servers", #"{"name": "\#(name)", "server_type": "cpx22", "image": "debian-13"}"#)
        #expect(try await failure { try await project.create(1) }.code == .refused)
        try await project.mock.resetRequests()
        #expect(try await failure { try await project.cloud.stopMachine(Project.cluster, name: name) }.code == .notFound)
        #expect(try await failure { try await project.cloud.tagMachine(Project.cluster, name: name, tags: [:]) }.code == .failed)
        try await project.cloud.deleteMachine(Project.cluster, name: name)
        #expect(try await project.mock.changes().isEmpty)
    }

    @Test func `A machine is stopped, resized up and down, and started`() async throws {
        let project = try await Project.withNetwork()
        let (cloud, cluster) = (project.cloud, Project.cluster)
        let machine = try await project.create(1)
        #expect(try await failure { try await cloud.resizeMachine(cluster, name: machine.name, instanceType: "cpx32") }.code == .refused)
        try await cloud.stopMachine(cluster, name: machine.name)
        try await project.mock.inject(.lostResponse, into: "POST /servers/{id}/actions/change_type")
        for type in ["cpx32", "cpx32", "cpx22"] {
            try await cloud.resizeMachine(cluster, name: machine.name, instanceType: type)
            let seen = try await project.observe().machines.first
            #expect(seen?.instanceType == type && seen?.status == .stopped)
        }
        #expect(try await cloud.startMachine(cluster, name: machine.name) == machine)
        #expect(try await project.mock.counts()["POST /servers/{id}/actions/poweroff"] == nil)
        try await project.mock.control("status", #"{"server": "\#(machine.name)", "status": "migrating"}"#)
        #expect(try await project.observe().machines == [machine])
    }

    @Test func `A server is powered on only once it has joined the network`() async throws {
        let project = try await Project.withNetwork()
        try await project.mock.set(["attachSeconds": 0.2])
        try await project.create(1)
        let requests = try await project.mock.requests()
        let creation = try #require(requests.first { $0.operation == "POST /servers" })
        #expect(try JSONDecoder().decode(JSONValue.self, from: Data(creation.body.utf8))["start_after_create"] == false)
        // Hetzner would refuse an earlier request, because the server is locked while it joins.
        #expect(requests.filter { $0.operation.hasSuffix("/poweron") }.map(\.status) == [201])
        #expect(try await project.observe().machines.map(\.status) == [.running])
    }

    @Test func `A new server that Hetzner has no room to start is deleted, so that another type or zone can follow`() async throws {
        let project = try await Project.withNetwork()
        try await project.mock.inject(.error("resource_unavailable"), into: "POST /servers/{id}/actions/poweron")
        #expect(try await failure { try await project.create(1) }.lacksCapacity)
        #expect(try await project.all("servers").isEmpty)
    }

    @Test func `No placement group gets more than ten of a hundred workers`() {
        let groups = Dictionary(grouping: 0..<100) { HetznerCloud.placementGroup(of: Project.request($0).definition) }
        #expect(groups.count == 13 && groups.values.allSatisfy { $0.count <= 10 })
        let controlPlane = [0, 9, 70].map { HetznerCloud.placementGroup(of: Project.request($0, .controlPlane).definition) }
        #expect(Set(controlPlane).count == 1)
    }
}
