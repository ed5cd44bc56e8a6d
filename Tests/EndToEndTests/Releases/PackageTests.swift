import Foundation
import TestSupport
import TestTiers
import Testing

/// A host with only a fresh Debian and the package, which `make test-long` builds.
@Suite(
    "PackageTests", .tier(.long), .serialized, .harness("package"),
    .needsMachines, .enabled(if: Setup.environment["SLIPWAY_TEST_PACKAGE"] != nil, "$SLIPWAY_TEST_PACKAGE names no Debian package"))
struct PackageTests {
    private static let name = "packed"

    /// Installs this host's Debian release and the package, using this host's apt sources. Usage: `root ROOT PACKAGE`.
    private static let script = """
        . /etc/os-release
        apt-config dump | grep -E '^Acquire::(http|https|Check-|Retries)' >"$1.conf" || :
        cp "$2" "$1.deb"
        mmdebstrap --mode=root --variant=minbase --format=directory --include=systemd-sysv,dbus --aptopt="$1.conf" \
            --dpkgopt=force-unsafe-io --customize-hook="copy-in $1.deb /" \
            --customize-hook="chroot \\"\\$1\\" apt-get install --yes --install-recommends /${1##*/}.deb" \
            "$VERSION_CODENAME" "$1" $(find /etc/apt -name '*.list' -o -name '*.sources')
        """

    @Test("on a fresh Debian, the packaged binary creates, resizes and deletes a cluster")
    func packageOperatesCluster() async throws {
        try await withHarness { harness in
            let package = try unwrap(Setup.environment["SLIPWAY_TEST_PACKAGE"], "there is no package")
            let root = "\(harness.folder)/debian"
            try await harness.run("sh", ["-euc", Self.script, "root", root, package]).expect(0)
            try await SystemdHost.booted(harness, root: root) { host in
                try await host.run("sh", "-c", "command -v swift").expect(127)
                // The host has no image, cache or mounts yet.
                let before = try await snapshot(host)
                try await host.run("slipway", "create", "cluster", Self.name, "--assets", harness.mirror, "--yes").expect(0)
                try await host.run("slipway", "validate", "cluster", Self.name, "--wait", "8m").expect(0)
                try await host.run("slipway", "set", "cluster", Self.name, "spec.pools[0].instanceType=local.medium").expect(0)
                try await host.run("slipway", "rolling-update", "cluster", Self.name, "--yes").expect(0)
                try await host.run("slipway", "validate", "cluster", Self.name, "--wait", "8m").expect(0)
                try await expectMediumWorkers(on: host)
                try await host.run("slipway", "delete", "cluster", Self.name, "--yes").expect(0)
                let differences = try await snapshot(host).differences(from: before)
                try check(differences.isEmpty, "the host has changed: \(differences.joined(separator: "\n"))")
            }
        }
    }

    private func expectMediumWorkers(on host: SystemdHost) async throws {
        let units = try await host.run("systemctl", "show", "slw-*", "--property=Description,MemoryMax").expect(0).output
        let workers = units.components(separatedBy: "\n\n").filter { $0.contains("Slipway machine \(Self.name)-nodes-") }
        try check(!workers.isEmpty && workers.allSatisfy { $0.contains("MemoryMax=\(4 << 30)") }, "the machines' units are: \(units)")
    }

    private func snapshot(_ host: SystemdHost) async throws -> HostSnapshot {
        HostSnapshot(lines: try await host.run("bash", "-c", HostSnapshot.script()).expect(0).output)
    }
}
