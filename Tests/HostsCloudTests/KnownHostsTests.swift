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
            func fingerprints(of host: String, port: Int) -> [String] {
                files.flatMap { KnownHosts(file: $0).keys(for: [KnownHosts.name(of: host, port: port)]) }.map(\.fingerprint)
            }
            let usual = fingerprints(of: "192.0.2.1", port: 22)
            let other = fingerprints(of: "192.0.2.1", port: 2222)
            let stranger = fingerprints(of: "192.0.2.10", port: 22)
            var user = Sample.localUser()
            user.knownHosts = files + ["\(folder)/revoked"]
            let revoked = try await EndpointResolver(localUser: user, lookup: NameLookup(), lookupDuration: .zero)
                .resolve(HostSpec(address: Sample.address(1)), claimedKey: nil).endpoint.acceptedFingerprints
            #expect(usual == [keys[0]])
            #expect(other == [keys[1]])
            #expect(stranger.isEmpty)
            #expect(revoked.isEmpty)
        }
    }

    @Test func certAuthoritiesAndRevokedAndRSAKeysAreNotAccepted() async throws {
        let lines = """
            # 192.0.2.1 ssh-ed25519 DDDD
            @cert-authority * ssh-ed25519 AAAA
            192.0.2.1 ssh-rsa CCCC
            192.0.2.1 ssh-ed25519 BBBB
            192.0.2.1 ssh-ed25519 YWJj a comment
            192.0.2.1 ssh-ed25519 YWJj
            @revoked 192.0.2.1 ssh-ed25519 BBBB
            """
        try await withFolder { folder in
            try Data(lines.utf8).write(to: URL(filePath: "\(folder)/known"))
            var user = Sample.localUser()
            user.knownHosts = ["\(folder)/known"]
            let resolved = try await EndpointResolver(localUser: user, lookup: NameLookup(), lookupDuration: .zero)
                .resolve(HostSpec(address: Sample.address(1)), claimedKey: nil)
            // The SHA-256 of "abc".
            #expect(resolved.endpoint.acceptedFingerprints == ["SHA256:ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0"])
        }
    }

    @Test(arguments: [
        "*", "node", "NODE", "n*e", "*o*e*", "n?de", "n?e", "node?", "*d", "no", "a,node", "*,!n*", "!a", "!a,*", "[n]ode", "**e",
    ])
    func patternsMatchAsInOpenSSH(pattern: String) async throws {
        try await withFolder { folder in
            let found = try await shell(
                """
                cd \(folder.shellQuoted)
                ssh-keygen -q -t ed25519 -N '' -f key
                printf '%s %s\\n' \(pattern.shellQuoted) "$(cat key.pub)" >known
                ssh-keygen -F node -f known
                """)
            #expect(KnownHosts(file: "\(folder)/known").keys(for: ["Node"]).isEmpty == found.isEmpty)
        }
    }

    @Test(arguments: ["true", "echo sha1: $(cat key.pub) | ssh-keygen -k -f list -", "ssh-keygen -k -f list key.pub; truncate -s -1 list"])
    func revocationListThatCannotBeCheckedIsRefused(script: String) async throws {
        try await withFolder { folder in
            _ = try await shell("cd \(folder.shellQuoted); ssh-keygen -q -t ed25519 -N '' -f key; \(script)")
            let error = #expect(throws: SlipwayError.self) { try RevokedHostKeys.fingerprints(in: "\(folder)/list") }
            #expect(error?.code == .refused)
        }
    }
}
