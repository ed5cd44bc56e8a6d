import Foundation
import TestSupport
import TestTiers
import Testing

/// A cluster's lifecycle on a host that runs systemd, where each machine is a systemd unit.
@Suite(
    "SystemdHostTests", .tier(.long), .serialized, .harness("systemd"),
    .needsMachines)
struct SystemdHostTests {
    private static let name = "ordinary"

    @Test("a cluster is created, survives a host reboot, and is deleted without leftovers")
    func clusterLifecycleWorksUnderSystemd() async throws {
        try await withHarness { harness in
            let slipway = harness.binary
            try await SystemdHost.booted(harness) { host in
                try await host.run(slipway, "create", "cluster", Self.name, "--cloud", "local", "--assets", harness.mirror, "--yes").expect(
                    0)
                try await host.run(slipway, "validate", "cluster", Self.name, "--wait", "8m").expect(0)
                let units = try await host.run("systemctl", "show", "slw-*", "--property=Description,MemoryMax,Delegate").expect(0).output
                try check(
                    units.contains("Description=Slipway machine \(Self.name)-nodes-a-1") && units.contains("MemoryMax=2147483648"),
                    "its units are: \(units)")
            }
            try await SystemdHost.booted(harness) { host in
                try await host.run(slipway, "validate", "cluster", Self.name).expect(2)
                try await host.run(slipway, "update", "cluster", Self.name, "--yes").expect(0)
                try await host.run(slipway, "validate", "cluster", Self.name, "--wait", "8m").expect(0)
                try await host.run(slipway, "delete", "cluster", Self.name, "--yes").expect(0)
                let left = try await host.run(
                    "sh", "-c",
                    "systemctl list-units --all --no-legend 'slw*'; ip -o link show type veth; ip netns; "
                        + "find /sys/fs/cgroup -name 'kubepods*' -o -name 'slw*'")
                try check(left.output.isEmpty, "it has left: \(left.output)")
            }
        }
    }
}
