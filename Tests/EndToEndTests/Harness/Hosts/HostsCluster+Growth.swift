import Foundation

extension HostsCluster {
    /// Grows the control plane from `cp1` to three hosts. The API must stay available, the data must reach the new hosts, and no service of
    /// the existing nodes may restart.
    /// - Parameters:
    ///   - workers: The hosts of the pool's machines.
    ///   - spares: The pool's other hosts.
    func expectControlPlaneGrows(workers: [Host], spares: [Host]) async throws {
        func starts() async throws -> [String] {
            let script = "systemctl show --property=Id,ActiveEnterTimestampMonotonic etcd kube-apiserver kubelet kube-proxy containerd"
            var all: [String] = []
            for host in [Host.cp1] + workers { all.append(try await mock.on(host, script)) }
            return all
        }
        try await kubectl("create", "configmap", "treasure", "--from-literal=word=kept")
        let before = try await starts()
        try writeSpec(workers: workers + spares, count: workers.count)
        let probe = try await APIProbe.during(name, amongHosts: mock) { _ = try await update().expect(0) }
        try check(probe.longestGap < HighAvailabilityTests.longestGap, "the API was unavailable for \(probe.longestGap) s")
        try await expectHealthy(workers: workers)
        try await expectNothingToDo()
        let after = try await starts()
        try check(after == before, "services were restarted:\n\(before)\nnow:\n\(after)")

        let controlPlane = try await machines().filter { $0.role == "control-plane" }.sorted { $0.name < $1.name }
        let addresses = controlPlane.compactMap(\.address)
        try check(addresses == Host.controlPlane.map(\.address), "the control plane's machines are on \(addresses)")
        try await LocalControlPlane.expectEtcdMembers(controlPlane.map(\.name)) { try await mock.on(.cp3, $0) }
        for address in addresses.dropFirst() {
            let word = try await kubectl("--server=https://\(address):6443", "get", "configmap", "treasure", "-o", "jsonpath={.data.word}")
            try check(word == "kept", "at \(address), the ConfigMap has: \(word)")
        }
        // A worker's proxy chooses its API server from this table.
        for host in workers {
            let servers = try await mock.on(host, "awk '$3 == \"control-plane\" { print $2 }' /var/lib/slipway-host/peers | sort")
            try check(servers == addresses.joined(separator: "\n"), "\(host.rawValue) knows these API servers: \(servers)")
        }
    }
}
