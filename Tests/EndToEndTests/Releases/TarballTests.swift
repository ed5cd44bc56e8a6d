import Foundation
import TestTiers
import Testing

/// The tarball on systems that have neither Swift nor libssh2. `make test-long` builds it.
@Suite(
    "TarballTests", .tier(.long), .serialized, .harness("tarball"),
    .needsMachines, .enabled(if: Setup.environment["SLIPWAY_TEST_TARBALL"] != nil, "$SLIPWAY_TEST_TARBALL names no tarball"))
struct TarballTests {
    @Test("on a bare Debian, a user without root unpacks the tarball and operates a cluster", arguments: ["bookworm", "trixie"])
    func tarballRunsOnBareDebian(_ suite: String) async throws {
        try await withHarness { harness in
            let tarball = URL(filePath: try unwrap(Setup.environment["SLIPWAY_TEST_TARBALL"], "there is no tarball"))
            let root = "\(harness.folder)/\(suite)"
            try await harness.run(Manual.root.appending(path: "scripts/prepare/debian-root").path, [suite, root]).expect(0)
            try await HostsMock.with(harness, hosts: OrdinaryUser.hosts) { mock in
                try await OrdinaryUser.with(mock, root: root) { user in
                    try await user.run("grep", "-x", "VERSION_CODENAME=\(suite)", "/etc/os-release").expect(0)
                    let found = try await user.run("find", "/usr", "-name", "libssh2*", "-o", "-name", "libswift*").expect(0).output
                    try check(found.isEmpty, "the system is not bare:\n\(found)")

                    try await user.receive(tarball.path, as: tarball.lastPathComponent)
                    try await user.receive(tarball.deletingLastPathComponent().appending(path: "SHA256SUMS").path, as: "SHA256SUMS")
                    try await user.run("sha256sum", "--check", "SHA256SUMS").expect(0)
                    try await user.run("tar", "-xzf", tarball.lastPathComponent, "--strip-components=1").expect(0)
                    try await user.createRollAndDeleteCluster(with: "bin/slipway")
                }
            }
        }
    }
}
