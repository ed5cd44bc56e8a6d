import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

@testable import HetznerCloud

/// Boots a server's user data with real cloud-init in QEMU. Part of `make test-long`.
@Suite("HetznerBootTests", .tier(.long), .harness("hetzner-boot"), .needsMachines)
struct HetznerBootTests {
    @Test("a server configures its bare private interface, whether that is there at power-on or arrives late")
    func serverConfiguresItsPrivateInterface() async throws {
        try await withHarness { harness in
            let (login, hostKey, file) = ("\(harness.folder)/login", "\(harness.folder)/host-key", "\(harness.folder)/user-data")
            for key in [login, hostKey] { try await harness.run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]).expect(0) }
            func read(_ path: String) throws -> String {
                try String(contentsOfFile: path, encoding: .utf8).trimmingCharacters(in: .whitespacesAndNewlines)
            }
            // The guest has no way out, so there must be nothing to install.
            var userData = UserData(
                machine: "demo-control-plane-fsn1-1", hostKey: Secret(try read(hostKey)), authorizedKeys: [try read("\(login).pub")],
                toolsCheck: ":")
            userData.addNetwork(Fixtures.cidr("10.0.0.0/8"), apiAddress: Fixtures.address("198.19.254.9"))
            try Data(userData.text.utf8).write(to: URL(filePath: file))
            let result = try await harness.run(
                "python3", ["-B", "\(HetznerMock.sources)/boot_test.py", file, login], limit: .seconds(1800))
            for line in result.output.split(separator: "\n") { harness.say(String(line)) }
            try result.expect(0)
        }
    }
}
