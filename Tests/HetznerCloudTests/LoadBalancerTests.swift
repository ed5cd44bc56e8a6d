import ClusterModel
import TestSupport
import Testing

@testable import HetznerCloud

struct LoadBalancerTests {
    /// Creates a load balancer with all of the project's servers as targets.
    private func addLoadBalancer(_ name: String, labels: String, to project: Project) async throws {
        let servers = try await project.all("servers").compactMap { $0["id"]?.number }
        let targets = servers.map { #"{"type": "server", "server": {"id": \#($0)}, "use_private_ip": true}"# }.joined(separator: ", ")
        let service = #"{"protocol": "tcp", "listen_port": 80, "destination_port": 30080, "proxyprotocol": false}"#
        let body = """
            {"name": "\(name)", "load_balancer_type": "lb11", "location": "fsn1", "network": \(try await project.firstID("networks")),
             "labels": \(labels), "services": [\(service)], "targets": [\(targets)]}
            """
        try await project.call("POST", "/load_balancers", body)
    }

    @Test func `Targets are those of the Services' load balancers, with their health`() async throws {
        let project = try await Project.withNetwork()
        var names: [String] = []
        for (number, status) in [(1, "healthy"), (2, "unhealthy"), (3, "unknown")] {
            names.append(try await project.create(number).name)
            try await project.mock.control("health", #"{"server": "\#(names[number - 1])", "status": "\#(status)"}"#)
        }
        // Nothing would ever take a node out of this one.
        try await addLoadBalancer("mine", labels: "{}", to: project)
        #expect(try await project.laterCloud().targets(Project.cluster).isEmpty)

        try await addLoadBalancer("web", labels: #"{"hcloud-ccm/service-uid": "1"}"#, to: project)
        let cloud = try project.laterCloud()
        try await project.mock.resetRequests()
        #expect(try await cloud.targets(Project.cluster) == [names[0]: .registered, names[1]: .registered, names[2]: .initial])
        #expect(try await cloud.serviceBalancers(Project.cluster).map(\.healthy) == [[names[0]]])
        #expect(try await project.mock.counts()["GET /load_balancers"] == 1)

        #expect(try await cloud.balancerHealth(Project.cluster) == [BalancerHealth(name: "web", nodePorts: [30080], targets: [.healthy])])
        for (name, expected) in [(names[0], BalancerHealth.Status.starting), (names[2], .failing)] {
            try await project.mock.control("health", #"{"server": "\#(name)", "status": "unhealthy"}"#)
            #expect(try await project.laterCloud().balancerHealth(Project.cluster).map(\.status) == [expected])
        }
    }

    @Test func `A delete names every protected resource`() async throws {
        let project = try await Project.withNetwork()
        let machine = try await project.create(1).name
        try await addLoadBalancer("web", labels: #"{"hcloud-ccm/service-uid": "1"}"#, to: project)
        for kind in ["servers", "networks", "floating_ips", "load_balancers"] {
            let body = kind == "servers" ? #"{"delete": true, "rebuild": true}"# : #"{"delete": true}"#
            try await project.call("POST", "/\(kind)/\(try await project.firstID(kind))/actions/change_protection", body)
        }
        let found = try await project.laterCloud().obstacles(to: Deletion(of: Project.cluster, machines: [machine], includesNetwork: true))
        let names = ["server \(machine)", "network demo-0123abcd", "floating IP demo-0123abcd", "load balancer web"]
        #expect(found.map(\.cause) == names.map { "the \($0) has delete protection" })
    }
}
