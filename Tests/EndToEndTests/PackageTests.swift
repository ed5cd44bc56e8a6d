import Foundation
import TestSupport
import Testing

/// A host that has nothing but a new Debian and the package. `make test-long` makes the package.
@Suite(
    "PackageTests", .serialized, .bench("package"),
    .enabled(if: Setup.mayRun && Setup.environment["SLIPWAY_TEST_PACKAGE"] != nil, "$SLIPWAY_TEST_PACKAGE names no Debian package"))
struct PackageTests {
    private static let name = "packed"

    /// Debian of this host's release, from the archive that this host uses: `root ROOT PACKAGE`.
    private static let script = """
        . /etc/os-release
        apt-config dump | grep -E '^Acquire::(http|https|Check-|Retries)' >"$1.conf" || :
        cp "$2" "$1.deb"
        mmdebstrap --mode=root --variant=minbase --format=directory --include=systemd-sysv,dbus --aptopt="$1.conf" \
            --dpkgopt=force-unsafe-io --customize-hook="copy-in $1.deb /" \
            --customize-hook="chroot \\"\\$1\\" apt-get install --yes --install-recommends /${1##*/}.deb" \
            "$VERSION_CODENAME" "$1" $(find /etc/apt -name '*.list' -o -name '*.sources')
        """

    @Test("on a new Debian the package's program makes a cluster and takes it away")
    func itMakesACluster() async throws {
        try await onBench { bench in
            let package = try unwrap(Setup.environment["SLIPWAY_TEST_PACKAGE"], "there is no package")
            let root = "\(bench.folder)/debian"
            try await bench.run("sh", ["-euc", Self.script, "root", root, package]).expect(0)
            try await SystemdHost.booted(bench, root: root) { host in
                try await host.run("sh", "-c", "command -v swift").expect(127)
                // It has neither an image nor a cache, and nobody has mounted anything yet.
                let before = try await look(host)
                try await host.run("slipway", "create", "cluster", Self.name, "--assets", bench.mirror, "--yes").expect(0)
                try await host.run("slipway", "validate", "cluster", Self.name, "--wait", "8m").expect(0)
                try await host.run("slipway", "delete", "cluster", Self.name, "--yes").expect(0)
                let differences = try await look(host).differences(from: before)
                try check(differences.isEmpty, "the host is not as it was: \(differences.joined(separator: "\n"))")
            }
        }
    }

    private func look(_ host: SystemdHost) async throws -> HostSnapshot {
        HostSnapshot(lines: try await host.run("bash", "-c", HostSnapshot.script()).expect(0).output)
    }
}
