import Foundation
import Glibc

/// Changes the control plane of a local cluster. Its data must survive, and the API must stay available except during a resize in place.
struct LocalControlPlane: Sendable {
    let store: Store
    let cluster: String

    /// Kills the node, deletes its disk, and checks that `update` replaces it.
    /// - Parameter expected: The control plane's machines afterwards, in order.
    func expectReplaced(_ lost: String, leaving expected: [String]) async throws {
        let names = try await keepingData {
            let host = try await HostMachines(cluster, of: store)
            kill(try unwrap(host.leaders()[lost], "\(lost) has no process 1"), SIGKILL)
            _ = try await until("\(lost) has stopped") { host.members().contains { $0.machine == lost } ? nil : true }
            try FileManager.default.removeItem(atPath: "\(host.folder(in: store.harness))/machines/\(lost)")
            try await update()
        }
        try check(names == expected, "the control plane nodes are \(names)")
    }

    /// Changes the number of nodes.
    /// - Returns: The control plane's machines afterwards, in order.
    func scale(to count: Int) async throws -> [String] {
        let names = try await keepingData {
            try await store.slipway("set", "cluster", cluster, "spec.controlPlane.count=\(count)").expect(0)
            try await update()
        }
        try check(names.count == count, "the control plane nodes are \(names)")
        return names
    }

    /// Checks that the only node gets another instance type, and keeps its name.
    func expectResizedInPlace(to type: String) async throws {
        let before = try await store.machines(cluster).control.name
        let names = try await keepingData {
            try await store.slipway("set", "cluster", cluster, "spec.controlPlane.instanceType=\(type)").expect(0)
            let updated = try await store.slipway("update", "cluster", cluster, "--yes").expect(0)
            let words = (updated.output + updated.errors).split(whereSeparator: \.isWhitespace).joined(separator: " ")
            try check(words.contains("the API does not answer while"), updated.outputTail)
            try await store.slipway("rolling-update", "cluster", cluster, "--yes").expect(0)
            try await store.expectHealthy(cluster, wait: "8m")
        }
        try check(names == [before], "the control plane nodes are \(names)")
        let path = "jsonpath={.items[*].metadata.labels.node\\.kubernetes\\.io/instance-type}"
        let types = try await store.kubectl(cluster, "get", "nodes", "-l", "node-role.kubernetes.io/control-plane", "-o", path)
        try check(types == type, "the control plane's nodes are \(types)")
        try await store.expectAllocatable(cluster)
        try await expectNothingToDo()
    }

    /// Checks that etcd's members are exactly these machines, which must be in order.
    /// - Parameter run: Runs a script on a control plane node.
    static func expectEtcdMembers(_ names: [String], run: (String) async throws -> String) async throws {
        let lines = try await run(HighAvailabilityTests.etcdctl("member list")).split(separator: "\n")
        let members = lines.compactMap { line in line.split(separator: ", ").dropFirst(2).first.map(String.init) }.sorted()
        try check(members == names, "etcd's members are \(members), and the machines are \(names)")
    }

    /// Checks that an object survives `change`, and that etcd's members are then the control plane's machines.
    /// - Returns: Those machines, in order.
    private func keepingData(through change: () async throws -> Void) async throws -> [String] {
        let object = "treasure-\(UUID().uuidString.lowercased())"
        try await store.kubectl(cluster, "create", "configmap", object, "--from-literal=word=kept")
        try await change()
        let names = try await store.machines(cluster).filter { $0.role == "control-plane" }.map(\.name).sorted()
        let first = try unwrap(names.first, "there is no control plane machine")
        try await Self.expectEtcdMembers(names) { try await store.on(first, of: cluster, $0) }
        let word = try await store.kubectl(cluster, "get", "configmap", object, "-o", "jsonpath={.data.word}")
        try check(word == "kept", "the ConfigMap has: \(word)")
        return names
    }

    /// Runs `update` while probing the API ten times a second.
    private func update() async throws {
        let probe = try await APIProbe.during(cluster, on: store.harness) {
            try await store.slipway("update", "cluster", cluster, "--yes").expect(0)
        }
        try check(probe.longestGap < HighAvailabilityTests.longestGap, "the API was unavailable for \(probe.longestGap) s")
        try await store.expectHealthy(cluster, wait: "8m")
        try await expectNothingToDo()
    }

    private func expectNothingToDo() async throws {
        let again = try await store.slipway("update", "cluster", cluster, "--yes").expect(0)
        try check((again.output + again.errors).contains("no changes"), "a second update has something to do:\(again.outputTail)")
    }
}
