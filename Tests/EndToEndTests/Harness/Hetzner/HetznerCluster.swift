import Foundation
import TestSupport
import Testing

/// Drives a cluster on Hetzner's mock through its life. The mirror has no images of add-ons, so the cluster gets none.
struct HetznerCluster: Sendable {
    static let name = "demo"

    let mock: HetznerMock
    let store: Store
    /// Whether the API has a load balancer instead of a floating IP.
    var isBalanced = false

    private var harness: Harness { store.harness }

    /// Creates three control plane nodes in three locations, two workers, and a third one for the clients.
    func create() async throws {
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              cloud: {provider: hetzner, hetzner: {apiLoadBalancer: \(isBalanced)}}
              access: {api: [\(isBalanced ? "0.0.0.0/0" : HetznerMock.hostRange)], ssh: [\(HetznerMock.hostRange)]}
              controlPlane: {count: 3, zones: [fsn1, nbg1, hel1]}
              pools:
                - {name: nodes, zones: [fsn1, nbg1], count: 2, instanceType: cpx22, update: {maxSurge: 2}}
                - {name: other, zones: [hel1], count: 1}
              assets: {source: "\(harness.mirror)"}

            """
        let path = "\(harness.folder)/hetzner.yaml"
        try Data(spec.utf8).write(to: URL(filePath: path))
        let created = try await store.slipway("create", "cluster", Self.name, "-f", path, "--open-to-world", "--yes").expect(0)
        let counts = try await mock.counts()
        let requests = counts.values.reduce(0, +)
        let kinds = counts.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }
        harness.say("created with \(requests) requests: \(kinds.joined(separator: ", "))")
        // Six machines on one host can take longer than real ones, and a longer run polls more often.
        let most = 120 + Int(max(0, created.seconds - 180) / 10)
        #expect(requests <= most, "the create made \(requests) requests")
        try await store.expectHealthy(Self.name, wait: "5m")
        let zones = try await store.machines(Self.name).filter { $0.role == "control-plane" }.map(\.zone).sorted()
        try check(zones == ["fsn1", "hel1", "nbg1"], "the control plane is in \(zones)")
    }

    func expectNothingToDo() async throws {
        let before = try await mock.changes().count
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        let changes = try await mock.changes().dropFirst(before)
        try check(changes.isEmpty, "a second update made changes: \(changes.joined(separator: ", "))")
    }

    /// Rolls the workers to another server type under continuous load.
    func expectRollWithoutFailure() async throws {
        let old = try await servers(of: "nodes")
        let gate = try unwrap(try await servers(of: "other").first, "the clients' pool has no server")
        let port = #""port": "\#(Traffic.nodePort)", "source_ips": ["\#(HetznerMock.hostRange)"]"#
        let (rule, target) = (#"{"direction": "in", "protocol": "tcp", \#(port)}"#, #"{"type": "server", "server": {"id": \#(gate.id)}}"#)
        try await mock.call("POST", "/firewalls", #"{"name": "users", "rules": [\#(rule)], "apply_to": [\#(target)]}"#)
        var traffic = Traffic(store, cluster: Self.name)
        traffic.usesPublicAddress = true
        try await traffic.deploy()
        let balancer = isBalanced ? try await publishService() : nil
        try await store.slipway("set", "cluster", Self.name, "pools.nodes.instanceType=cpx32").expect(0)
        var rolls: [ProgramResult] = []
        let (all, fewest) = try await traffic.during(loadBalancer: balancer) {
            rolls.append(
                try await store.slipway("rolling-update", "cluster", Self.name, "--pool", "nodes", "--yes", "-o", "json").expect(0))
        }
        // The clients would slow down everything that follows.
        try await store.kubectl(Self.name, "delete", "pod/client", "deployment/web", "--wait=false")
        if isBalanced {
            try check(all.contains { $0.client == "balancer" }, "no request went through the load balancer")
            let errors = try await mock.control("controller", as: [String: [String]].self)["errors"] ?? []
            try check(errors.isEmpty, "the controller had errors: \(errors)")
        }
        try RollReport.expectNoFailure(all, in: try RollReport.window(of: rolls), harness)
        try check(fewest >= Traffic.replicas - 1, "only \(fewest) pods were available")
        let new = try await servers(of: "nodes")
        try check(new.map(\.type.name) == ["cpx32", "cpx32"], "the workers are \(new.map(\.type.name))")
        try check(Set(new.map(\.id)).isDisjoint(with: old.map(\.id)), "a worker wasn't replaced")
    }

    /// Gives the web pods a load balancer with Hetzner's default health checks, and returns its address once it serves. The Service's
    /// traffic policy is local and the controller is slow, so a roll that doesn't wait for both loses requests.
    private func publishService() async throws -> String {
        let kubectl = try unwrap(Setup.find("kubectl"), "there is no kubectl on PATH")
        let settings = #""kubeconfig": "\#(harness.kubeconfig)", "delaySeconds": 40, "usesHealthCheckNodePort": false"#
        try await mock.control("controller", #"{"kubectl": "\#(kubectl)", \#(settings)}"#)
        let service = """
            apiVersion: v1
            kind: Service
            metadata: {name: public}
            spec: {type: LoadBalancer, externalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
            """
        try await store.kubectl(Self.name, "apply", "-f", "-", input: service)
        return try await until(within: .seconds(300), every: .seconds(2), "the load balancer serves") { () async throws -> String? in
            let address = try await store.kubectl(
                Self.name, "get", "service", "public", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}")
            guard !address.isEmpty else { return nil }
            let response = try await harness.run("curl", ["--silent", "--noproxy", "*", "--max-time", "2", "http://\(address)/"])
            return response.status == 0 ? address : nil
        }
    }

    /// Kills a control plane server that the API goes on calling running, with no keeper and no command to notice.
    func expectAPISurvivesLostServer() async throws {
        let victim = try unwrap(try await servers(of: "control-plane").first, "there is no control plane server").name
        let start = ContinuousClock.now
        try await mock.control("kill", #"{"server": "\#(victim)"}"#)
        // Connections go to the targets in turn, so a row of successes shows that the dead one gets none.
        var successes = 0
        _ = try await until(within: .seconds(120), "the API answers ten times in a row") { () async throws -> Bool? in
            let result = try await store.run("kubectl", ["--context", Self.name, "--request-timeout=2s", "get", "--raw", "/readyz"])
            successes = result.status == 0 ? successes + 1 : 0
            return successes == 10 ? true : nil
        }
        harness.say("the API answered ten times in a row \(text(seconds(since: start))) after the loss of \(victim)")
    }

    /// Replaces a control plane node behind the load balancer, while a client with the exported kubeconfig probes the API.
    func expectBalancedAPISurvivesRoll() async throws {
        let victim = try unwrap(try await servers(of: "control-plane").first, "there is no control plane server").name
        let probe = try await APIProbe.during(Self.name, on: harness, timeout: 15) {
            try await store.slipway("rolling-update", "cluster", Self.name, "--machine", victim, "--yes").expect(0)
        }
        // A change of etcd's leader can fail a request.
        try check(probe.failed <= 1, "\(probe.failed) requests to the API failed")
    }

    /// Replaces the control plane node that has the floating IP, while a client with the exported kubeconfig probes the API.
    func expectAPIAddressSurvivesRoll() async throws {
        let before = try await addressHolder()
        let probe = try await APIProbe.during(Self.name, on: harness, timeout: 15) {
            try await store.slipway("rolling-update", "cluster", Self.name, "--machine", before, "--yes").expect(0)
        }
        let names = try await servers(of: "control-plane").map(\.name)
        let after = try await addressHolder()
        harness.say("the floating IP moved from \(before) to \(after)")
        try check(names.count == 3 && !names.contains(before) && names.contains(after), "the control plane is now \(names)")
        // A move cuts the request that is under way, and a change of etcd's leader can fail another.
        try check(probe.failed <= 2, "\(probe.failed) requests to the API failed")
    }

    /// The server gets a bare interface back, which it has to configure without a restart.
    func expectDetachedServerReturns() async throws {
        struct Network: Decodable { var id: Int }
        struct Page: Decodable { var networks: [Network] }
        let networks = try JSONDecoder().decode(Page.self, from: try await mock.call("GET", "/networks")).networks
        let network = try unwrap(networks.first, "there is no network").id
        let worker = try unwrap(try await servers(of: "nodes").first, "there is no worker")
        try await mock.call("POST", "/servers/\(worker.id)/actions/detach_from_network", #"{"network": \#(network)}"#)
        try await mock.control("settle")
        let report = try await store.validate(Self.name)
        try check(report.text.contains("detached servers is \(worker.name)"), "validate doesn't name the server:\(report.text)")
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
    }

    func expectStopAndStart() async throws {
        let before = try await store.machines(Self.name).map(\.identity)
        try await store.kubectl(Self.name, "create", "configmap", "kept")
        try await store.slipway("stop", "cluster", Self.name, "--yes").expect(0)
        let statuses = try await mock.servers().map(\.status)
        try check(Set(statuses) == ["off"], "after the stop, the servers are \(statuses)")
        try await store.slipway("start", "cluster", Self.name, "--yes").expect(0)
        try await store.expectHealthy(Self.name, wait: "5m")
        // This goes through the floating IP, which a server must configure again at each boot.
        try await store.kubectl(Self.name, "get", "configmap", "kept")
        let after = try await store.machines(Self.name).map(\.identity)
        try check(after == before, "the machines have changed")
    }

    /// Searches the state, the run logs, all output, the kubeconfig, and the requests' bodies, which include the user data.
    func expectTokenNowhere() async throws {
        let requests = try await mock.requests()
        try check(requests.contains { $0.body.contains("#cloud-config") }, "there is no user data to search")
        var texts: [(place: String, bytes: Data)] = requests.map { ($0.operation, Data(($0.url + $0.body).utf8)) }
        var paths = [harness.kubeconfig]
        for folder in [store.path, harness.outputs, "\(harness.folder)/home"] {
            paths += try FileManager.default.subpathsOfDirectory(atPath: folder).map { "\(folder)/\($0)" }
        }
        for path in paths {
            if let bytes = try? Data(contentsOf: URL(filePath: path)) { texts.append((path, bytes)) }
        }
        try check(texts.contains { $0.place.contains("/runs/") }, "there is no run log to search")
        let forms = SecretEncodings.of(Array(mock.token.utf8))
        let places = texts.filter { text in forms.contains { text.bytes.range(of: $0) != nil } }.map(\.place)
        try check(places.isEmpty, "the token is in \(places.joined(separator: ", "))")
    }

    func expectDeleted() async throws {
        try await store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
        let left = try await mock.resources().filter { $0 != "firewalls/users" }
        try check(left.isEmpty, "the project still has \(left)")
        try await store.slipway("delete", "cluster", Self.name, "--cloud", "hetzner", "--yes").expect(66)
    }

    private func servers(of pool: String) async throws -> [HetznerMock.Server] {
        try await mock.servers().filter { $0.name.hasPrefix("\(Self.name)-\(pool)-") }
    }

    private func addressHolder() async throws -> String {
        struct FloatingIP: Decodable { var server: Int? }
        struct Page: Decodable {
            var all: [FloatingIP]

            enum CodingKeys: String, CodingKey { case all = "floating_ips" }
        }
        let id = try JSONDecoder().decode(Page.self, from: try await mock.call("GET", "/floating_ips")).all.first?.server
        return try unwrap(try await mock.servers().first { $0.id == id }, "no server has the floating IP").name
    }
}
