import Foundation
import Glibc
import TestSupport
import Testing

/// Grows and shrinks the control plane, replaces a lost node, and resizes the last one. The data must survive, and the API must stay
/// available except during the resize.
@Suite(
    "RollingControlPlaneTests", .serialized, .harness("rolling-control-plane"),
    .enabled(if: Setup.mayRun, Comment(rawValue: Setup.missing ?? "")))
struct RollingControlPlaneTests {
    static let name = "grow"
    /// The longest allowed API outage, in seconds. The goal is two, but this allows for a busy two-core machine.
    static let longestGap = 15.0

    @Test("one control plane node becomes three, and the first is not restarted")
    func controlPlaneGrowsFromOneToThree() async throws {
        try await withHarness { harness in
            let cluster = ResizableCluster(store: harness.store("state"))
            let created = try await harness.run(
                harness.binary, ["create", "cluster", Self.name, "-f", try cluster.specFile(controlPlane: 1), "--yes"],
                environment: cluster.store.environment
            ).expect(0)
            _ = harness.uids
            harness.say("\(text(created.seconds))  0  slipway create cluster \(Self.name)")
            try await cluster.store.kubectl(Self.name, "create", "configmap", "treasure", "--from-literal=word=kept")
            let first = "\(Self.name)-control-plane-a-1"
            let before = try await cluster.uptime(of: first)
            try await cluster.update(controlPlane: 3)
            try await cluster.expect(controlPlane: ["a-1", "b-2", "c-3"])
            try check(try await cluster.uptime(of: first) == before, "something on \(first) was restarted")
        }
    }

    @Test("a lost control plane node is removed from etcd and replaced by one with a new name")
    func lostControlPlaneNodeIsReplaced() async throws {
        try await withHarness { harness in
            let cluster = ResizableCluster(store: harness.store("state"))
            let host = try await HostMachines(Self.name, of: cluster.store)
            let lost = "\(Self.name)-control-plane-a-1"
            kill(try unwrap(host.leaders()[lost], "\(lost) has no process 1"), SIGKILL)
            _ = try await until("\(lost) has stopped") { host.members().contains { $0.machine == lost } ? nil : true }
            try FileManager.default.removeItem(atPath: "\(host.folder(in: harness))/machines/\(lost)")
            try await cluster.update(controlPlane: 3)
            try await cluster.expect(controlPlane: ["a-4", "b-2", "c-3"])
        }
    }

    @Test("three control plane nodes shrink to one, keeping the API and its data")
    func controlPlaneShrinksFromThreeToOne() async throws {
        try await withHarness { harness in
            let cluster = ResizableCluster(store: harness.store("state"))
            try await cluster.update(controlPlane: 1)
            try await cluster.expect(controlPlane: ["a-4"])
        }
    }

    @Test("the only control plane node is resized in place, keeping its name and data")
    func singleControlPlaneNodeIsResizedInPlace() async throws {
        try await withHarness { harness in
            let cluster = ResizableCluster(store: harness.store("state"))
            let file = try cluster.specFile(controlPlane: 1, type: "local.medium")
            let update = try await cluster.store.slipway("update", "cluster", Self.name, "-f", file, "--yes").expect(0)
            let words = (update.output + update.errors).split(whereSeparator: \.isWhitespace).joined(separator: " ")
            try check(words.contains("the API does not answer while"), update.outputTail)
            let rolled = try await cluster.store.slipway("rolling-update", "cluster", Self.name, "--yes").expect(0)
            harness.say("\(text(rolled.seconds))  0  slipway rolling-update cluster \(Self.name) (in place)")
            try await cluster.store.expectHealthy(Self.name, wait: "8m")
            try await cluster.expect(controlPlane: ["a-4"])
            try await cluster.expect(type: "local.medium")
            try await cluster.expectNothingToDo()
            let host = try await HostMachines(Self.name, of: cluster.store)
            try await cluster.store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }
}

private struct ResizableCluster: Sendable {
    static let name = RollingControlPlaneTests.name

    let store: Store

    func specFile(controlPlane: Int, type: String = "local.small") throws -> String {
        let path = "\(store.harness.folder)/grow-\(controlPlane)-\(type).yaml"
        let text = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              cloud: {provider: local}
              controlPlane: {count: \(controlPlane), zones: [local-a, local-b, local-c], instanceType: \(type)}
              pools: [{name: nodes, zones: [local-a], count: 1}]
              assets: {source: "\(store.harness.mirror)"}

            """
        try Data(text.utf8).write(to: URL(filePath: path))
        return path
    }

    /// Changes the number of control plane nodes while probing the API ten times a second.
    func update(controlPlane: Int) async throws {
        let file = try specFile(controlPlane: controlPlane)
        let probe = try await APIProbe.during(Self.name, on: store.harness) {
            try await store.slipway("update", "cluster", Self.name, "-f", file, "--yes").expect(0)
        }
        try check(probe.longestGap < RollingControlPlaneTests.longestGap, "the API was unavailable for \(probe.longestGap) s")
        try await store.expectHealthy(Self.name, wait: "8m")
        try await expectNothingToDo()
    }

    func expectNothingToDo() async throws {
        let again = try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try check((again.output + again.errors).contains("no changes"), "a second update has something to do:\(again.outputTail)")
    }

    /// Checks the control plane nodes' instance type label and allocatable resources.
    func expect(type: String) async throws {
        let path = "jsonpath={.items[*].metadata.labels.node\\.kubernetes\\.io/instance-type}"
        let types = try await store.kubectl(Self.name, "get", "nodes", "-l", "node-role.kubernetes.io/control-plane", "-o", path)
        try check(Set(types.split(separator: " ")) == [type[...]], "the control plane's nodes are \(types)")
        try await store.expectAllocatable(Self.name)
    }

    func expect(controlPlane: [String]) async throws {
        let names = try await store.machines(Self.name).filter { $0.role == "control-plane" }.map(\.name).sorted()
        let expected = controlPlane.map { "\(Self.name)-control-plane-\($0)" }
        try check(names == expected, "the control plane nodes are \(names)")
        let listed = try await store.on(names[0], of: Self.name, HighAvailabilityTests.etcdctl("member list"))
        let members = listed.split(separator: "\n").map { String($0.split(separator: ",")[2].dropFirst()) }.sorted()
        try check(members == expected, "etcd's members are \(members)")
        let word = try await store.kubectl(Self.name, "get", "configmap", "treasure", "-o", "jsonpath={.data.word}")
        try check(word == "kept", "the ConfigMap has: \(word)")
    }

    func uptime(of machine: String) async throws -> String {
        try await store.on(
            machine, of: Self.name, "systemctl show --property=Id,ActiveEnterTimestampMonotonic etcd kube-apiserver kubelet containerd")
    }
}
