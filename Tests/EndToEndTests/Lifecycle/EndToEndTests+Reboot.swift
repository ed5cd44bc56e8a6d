import Foundation

extension EndToEndTests {
    /// Reboots the host, and checks that `update` brings back the same machines, nodes, pods and data.
    /// - Parameter hidingEtcdData: Whether etcd's data is missing after the reboot, until `update` has refused to go on without it.
    static func expectSurvivalOfReboot(_ sharedCluster: SharedCluster, hidingEtcdData: Bool) async throws {
        let site = WebSite(sharedCluster: sharedCluster)
        try await site.deploy()
        let name = "kept-\(UUID().uuidString.lowercased())"
        _ = try await sharedCluster.kubectl("create", "configmap", name, "--from-literal=word=kept")
        func pods() async throws -> String {
            try await sharedCluster.kubectl("get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].metadata.uid}")
        }
        func nodes() async throws -> String {
            try await sharedCluster.kubectl(
                "get", "nodes", "-o", "jsonpath={range .items[*]}{.metadata.name} {.metadata.uid} {.status.addresses}{\"\\n\"}{end}")
        }
        let (podsBefore, nodesBefore) = (try await pods(), try await nodes())

        let control = try sharedCluster.control
        if hidingEtcdData { try await sharedCluster.on(control, "systemctl stop etcd && mv /var/lib/etcd/member /var/lib/member-away") }
        try await HostMachines(SharedCluster.name, of: sharedCluster.store).reboot(sharedCluster.harness)
        try await sharedCluster.store.expectProblem(SharedCluster.name, at: "network/\(SharedCluster.name)")
        let down = try await sharedCluster.store.machines(SharedCluster.name)
        try check(down.allSatisfy { $0.status == "stopped" }, "after the reboot the machines are \(down.map(\.status))")
        if hidingEtcdData {
            try await expectRefusalWithoutEtcdData(sharedCluster)
            try await sharedCluster.on(control, "mv /var/lib/member-away /var/lib/etcd/member")
        }
        try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(0)
        try await sharedCluster.store.expectHealthy(SharedCluster.name, wait: "8m")

        let machines = try await sharedCluster.store.machines(SharedCluster.name)
        try check(machines.map(\.identity) == sharedCluster.machines.map(\.identity), "the machines have changed: \(machines)")
        try check(try await nodes() == nodesBefore, "the nodes have changed")
        let word = try await sharedCluster.kubectl("get", "configmap", name, "-o", "jsonpath={.data.word}")
        try check(word == "kept", "the ConfigMap has: \(word)")
        try check(try await pods() == podsBefore, "the pods have changed")
        // The pods' containers are new, and must respond.
        for machine in machines { try await site.fetch(through: machine) }
    }

    private static func expectRefusalWithoutEtcdData(_ sharedCluster: SharedCluster) async throws {
        let (store, control) = (sharedCluster.store, try sharedCluster.control)
        // The first update finds the data missing only after it has started the machine. The second knows from the start.
        try await store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(77)
        try await expectEtcdDown(sharedCluster, control)
        try await store.expectProblem(SharedCluster.name, at: "etcd/\(control.name)")
        try await store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(77).expectErrors(contain: "/var/lib/etcd/member")
        try await expectEtcdDown(sharedCluster, control)
    }
}
