import ClusterModel
import Foundation
import Testing

@testable import HostsCloud

@Suite struct KnownHostsTests {
    @Test func hashedNamesAndPortsMatchAsInOpenSSH() async throws {
        try await withFolder { folder in
            let printed = try await shell(
                """
                set -e
                cd \(folder.shellQuoted)
                for key in one two; do ssh-keygen -q -t ed25519 -N '' -f $key; ssh-keygen -l -f $key.pub | cut -d ' ' -f 2; done
                printf '192.0.2.1 %s\\n[192.0.2.1]:2222 %s\\n' "$(cat one.pub)" "$(cat two.pub)" >known
                ssh-keygen -H -f known >/dev/null
                printf '@revoked * %s\\n' "$(cat one.pub)" >revoked
                """)
            let keys = printed.split(separator: "\n").map { String($0) }
            try #require(keys.count == 2)
            let text = try String(contentsOfFile: "\(folder)/known", encoding: .utf8)
            #expect(text.hasPrefix("|1|"))
            let files = ["\(folder)/absent", "\(folder)/known"]
            func fingerprints(of host: String, port: Int, in files: [String]) async -> [String] {
                KnownHosts.fingerprints(in: await KnownHosts.lines(for: [KnownHosts.name(of: host, port: port)], in: files))
            }
            let usual = await fingerprints(of: "192.0.2.1", port: 22, in: files)
            let other = await fingerprints(of: "192.0.2.1", port: 2222, in: files)
            let stranger = await fingerprints(of: "192.0.2.10", port: 22, in: files)
            let revoked = await fingerprints(of: "192.0.2.1", port: 22, in: files + ["\(folder)/revoked"])
            #expect(usual == [keys[0]])
            #expect(other == [keys[1]])
            #expect(stranger.isEmpty)
            #expect(revoked.isEmpty)
        }
    }

    @Test func certAuthoritiesAndRevokedAndRSAKeysAreIgnored() {
        let lines = """
            # host ssh-ed25519 DDDD
            @cert-authority * ssh-ed25519 AAAA
            host ssh-rsa CCCC
            host ssh-ed25519 BBBB
            host ssh-ed25519 YWJj a comment
            host ssh-ed25519 YWJj
            @revoked host ssh-ed25519 BBBB
            """
        // The SHA-256 of "abc".
        #expect(KnownHosts.fingerprints(in: lines) == ["SHA256:ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0"])
    }
}
