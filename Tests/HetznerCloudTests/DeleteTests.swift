import ClusterModel
import TestSupport
import Testing

@testable import HetznerCloud

struct DeleteTests {
    private func addLoadBalancer(_ name: String, to project: Project, network: Int?, labels: String) async throws {
        let attachment = network.map { #", "network": \#($0)"# } ?? ""
        let body = #"{"name": "\#(name)", "load_balancer_type": "lb11", "location": "fsn1", "labels": \#(labels)\#(attachment)}"#
        try await project.call("POST", "/load_balancers", body)
    }

    @Test func `A cluster is found and deleted by its labels alone, with its Services' load balancers`() async throws {
        let project = try await Project.withNetwork()
        let machines = [try await project.create(1, .controlPlane).name, try await project.create(2).name]
        try await project.cloud.moveAddress(Project.cluster, to: machines[0])
        let labels = #"{"hcloud-ccm/service-uid": "1"}"#
        try await addLoadBalancer("web", to: project, network: try await project.firstID("networks"), labels: labels)
        try await addLoadBalancer("elsewhere", to: project, network: nil, labels: labels)

        let cloud = try project.laterCloud()
        let footprint = ClusterFootprint(identity: Project.cluster, store: Project.tags[Tag.store], machines: machines)
        #expect(try await cloud.clusters() == [footprint])
        let address = try #require(try await project.all("floating_ips").first?["ip"]?.text)
        #expect(
            try await cloud.warnings(onDeleting: Project.cluster) == [
                "these will be deleted with the network: floating IP \(address), firewall demo-0123abcd",
                "these load balancers were created for the cluster's Services, and will be deleted with it: web",
            ])
        #expect(try await failure { try await cloud.deleteNetwork(Project.cluster) }.code == .refused)
        try await project.mock.inject(.lostResponse, into: "DELETE /servers/{id}")
        for name in machines { try await cloud.deleteMachine(Project.cluster, name: name) }

        // A run that fails partway leaves the network, so that the next one finds the rest.
        try await project.mock.inject(.error("forbidden"), into: "DELETE /ssh_keys/{id}")
        _ = try await failure { try await cloud.deleteNetwork(Project.cluster) }
        #expect(try await cloud.clusters().count == 1)
        for _ in 1...2 { try await cloud.deleteNetwork(Project.cluster) }
        #expect(try await project.mock.resources() == ["load_balancers/elsewhere"])
    }

    @Test func `The network stays while it has servers or load balancers of others`() async throws {
        let project = try await Project.withNetwork()
        let network = try await project.firstID("networks")
        try await addLoadBalancer("mine", to: project, network: network, labels: "{}")
        try await project.call(
            "POST", "/servers", #"{"name": "db", "server_type": "cpx22", "image": "debian-13", "networks": [\#(network)]}"#)
        let error = try await failure { try await project.cloud.deleteNetwork(Project.cluster) }
        #expect(error.code == .refused && error.cause == "the network still has load balancer mine, server db")
        let left = Set(try await project.mock.resources())
        #expect(left.isSuperset(of: ["load_balancers/mine", "servers/db", "networks/demo-0123abcd"]))
    }

    @Test func `The plan names another server that uses the firewall`() async throws {
        let project = try await Project.withNetwork()
        try await project.create(1)
        let firewalls = #"[{"firewall": \#(try await project.firstID("firewalls"))}]"#
        try await project.call(
            "POST", "/servers", #"{"name": "db", "server_type": "cpx22", "image": "debian-13", "firewalls": \#(firewalls)}"#)
        let warnings = try await project.laterCloud().warnings(onDeleting: Project.cluster)
        #expect(warnings.last == "the firewall and the network are kept until you take the firewall off these servers: db")
    }

    @Test func `Only volumes with the cluster's uid are listed and deleted`() async throws {
        let project = try await Project()
        var ids: [String] = []
        for uid in ["0123abcd", "other"] {
            let labels = #"{"slipway.dev/cluster-uid": "\#(uid)", "pvc-namespace": "shop", "pvc-name": "data"}"#
            let body = #"{"name": "\#(uid)", "size": 10, "location": "fsn1", "labels": \#(labels)}"#
            let volume = try await project.call("POST", "/volumes", body)["volume"]
            ids.append("\(volume?["id"]?.number ?? 0)")
        }
        #expect(
            try await project.cloud.volumes(Project.cluster) == [VolumeRecord(id: ids[0], gibibytes: 10, claim: "shop/data", isOwned: true)]
        )
        #expect(try await failure { try await project.cloud.deleteVolume(Project.cluster, id: ids[1]) }.code == .refused)
        for _ in 1...2 { try await project.cloud.deleteVolume(Project.cluster, id: ids[0]) }
        #expect(try await project.mock.resources() == ["volumes/other"])
    }
}
