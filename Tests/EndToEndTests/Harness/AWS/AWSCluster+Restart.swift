import TestSupport

extension AWSCluster {
    /// Checks that no API request fails while `update` repairs a file that the API servers read at startup.
    func expectAPIRestartedWithoutFailure(on controlPlane: [String]) async throws {
        func starts() async throws -> Set<String> {
            var ids: Set<String> = []
            for machine in controlPlane {
                let script = "systemctl show --property=InvocationID kube-apiserver"
                ids.insert(try await store.slipway("ssh", Self.name, machine, "--", script).expect(0).output)
            }
            return ids
        }
        let before = try await starts()
        for machine in controlPlane {
            try await store.slipway("ssh", Self.name, machine, "--", "echo >> /etc/kubernetes/audit-policy.yaml").expect(0)
        }
        let probe = try await APIProbe.during(Self.name, on: harness, in: mock, timeout: 15) {
            try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        }
        let after = try await starts()
        try check(after.isDisjoint(with: before), "not every API server has restarted")
        try check(probe.failed == 0, "\(probe.failed) requests to the API failed")
    }
}
