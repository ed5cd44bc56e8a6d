import Foundation
import TestTiers
import Testing

/// Lets Debian's Prometheus discover and scrape the components of real clusters. Part of `make test-long`.
@Suite("MonitoringTests", .tier(.long), .serialized, .harness("monitoring"), .needsMachines)
struct MonitoringTests {
    private struct Targets: Decodable {
        struct Target: Decodable {
            var labels: [String: String]
            var health: String
            var lastError: String
        }
        struct Contents: Decodable { var activeTargets: [Target] }

        static let path = "/api/v1/namespaces/monitoring/services/prometheus:9090/proxy/api/v1/targets?state=active"

        var data: Contents
    }

    private static let name = "watched"

    private func packImage(_ harness: Harness) async throws -> String {
        let archive = "\(harness.folder)/prometheus.tar"
        try await harness.run("\(Manual.root.path)/scripts/prepare/prometheus", [archive]).expect(0)
        return archive
    }

    private func example() throws -> String {
        try String(contentsOf: Manual.root.appendingPathComponent("examples/monitoring/prometheus.yaml"), encoding: .utf8)
            .replacing("scrape_interval: 30s", with: "scrape_interval: 2s").replacing(
                /image: .*/, with: "image: slipway.example/prometheus:1")
    }

    /// Waits until each component is up on exactly the machines that run it.
    private func expectAllUp(on machines: [Store.Machine], _ harness: Harness, read: () async throws -> String) async throws {
        let expected = machines.flatMap { machine in
            let jobs = machine.role == "worker" ? [] : ["kube-etcd", "kube-scheduler", "kube-controller-manager"]
            return (jobs + ["kube-proxy"]).map { "\($0) on \(machine.name): up" }
        }
        var found: [String] = []
        _ = try? await until(within: .seconds(180), every: .seconds(2), "all targets are up") { () -> Bool? in
            let targets = try? JSONDecoder().decode(Targets.self, from: Data(await read().utf8)).data.activeTargets
            found = (targets ?? []).map { "\($0.labels["job"] ?? "") on \($0.labels["node"] ?? ""): \($0.health)\($0.lastError)" }
            return found.sorted() == expected.sorted() ? true : nil
        }
        try check(found.sorted() == expected.sorted(), "Prometheus has the targets \(found.sorted())")
        harness.say("\(found.count) targets are up")
    }

    @Test("all targets are up once the setting is on, and after a control plane machine is replaced")
    func targetsFollowTheMachines() async throws {
        try await withHarness { harness in
            let (store, name) = (harness.store("state"), Self.name)
            try await store.run(harness.binary, Store.createArguments(name, mirror: harness.mirror)).expect(0)
            try await store.slipway("set", "cluster", name, "monitoring.controlPlane=true", "controlPlane.update.strategy=replace").expect(
                0)
            try await store.slipway("update", "cluster", name, "--yes").expect(0)
            try await store.slipway("load", "image", name, try await packImage(harness), "--yes").expect(0)
            try await store.kubectl(name, "apply", "-f", "-", input: try example())
            func expectTargets() async throws {
                try await expectAllUp(on: try await store.machines(name), harness) {
                    try await store.kubectl(name, "get", "--raw", Targets.path)
                }
            }
            try await expectTargets()
            let old = try await store.machines(name).control.name
            try await store.slipway("rolling-update", "cluster", name, "--machine", old, "--yes").expect(0)
            try check(try await store.machines(name).control.name != old, "the machine wasn't replaced")
            try await expectTargets()
            try await store.expectHealthy(name, wait: "1m")

            try await store.slipway("set", "cluster", name, "monitoring.controlPlane=false").expect(0)
            try await store.slipway("update", "cluster", name, "--yes").expect(0)
            let ports = "ss -Hltn '( sport = :2381 or sport = :10249 or sport = :10257 or sport = :10259 )' | awk '{ print $4 }'"
            let listening = try await store.on(try await store.machines(name).control.name, of: name, ports).split(separator: "\n")
            try check(listening.count == 4 && listening.allSatisfy { $0.hasPrefix("127.0.0.1:") }, "the components listen on \(listening)")
            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
        }
    }

    @Test("on hosts, pods get past ufw, and no other host reaches the ports")
    func onlyTheClusterReachesThePortsOfHosts() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1, .cp2, .w3]) { mock in
                let (cluster, firewalls) = (HostsCluster(mock: mock), HostsFirewalls(mock: mock))
                try await firewalls.enableUFW(on: .cp1)
                try await firewalls.openUFW(on: .cp1)
                try cluster.writeSpec(controlPlane: [.cp1], workers: [.w3], count: 1, controlPlaneCount: 1)
                let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8) + "  monitoring: {controlPlane: true}\n"
                try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
                try await cluster.slipway("create", "cluster", "-f", cluster.specFile, "--yes").expect(0)
                try await cluster.slipway("load", "image", cluster.name, try await packImage(harness), "--yes").expect(0)
                try await cluster.kubectl("apply", "-f", "-", input: try example())
                try await expectAllUp(on: try await cluster.machines(), harness) { try await cluster.kubectl("get", "--raw", Targets.path) }

                try await mock.on(.cp1, "ufw disable")
                let outsider = OpenPorts(mock: mock, client: .cp2, ports: [OpenPorts.ssh, 2381, 10249, 10257, 10259])
                for host in [HostsMock.Host.cp1, .w3] { try await outsider.expect([OpenPorts.ssh], at: "\(host.address)") }
                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
            }
        }
    }
}
