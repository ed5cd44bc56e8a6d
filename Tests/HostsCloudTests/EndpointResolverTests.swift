import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import HostsCloud

/// These tests run the real `ssh -G`, which connects to nothing.
@Suite struct EndpointResolverTests {
    private static let configuration = """
        Host attic
          HostName 192.0.2.1
          User ana
          Port 2222
          IdentityFile ~/keys/%h
          IdentitiesOnly yes
        Host cellar
          HostName 192.0.2.1
          ProxyJump first,bo@second:2200
        Host shed
          HostName 192.0.2.1
          ProxyCommand connect %h %p
        """

    private func withOperator(_ configuration: String = configuration, _ body: (Operator) async throws -> Void) async throws {
        try await withFolder { folder in
            try Data(configuration.utf8).write(to: URL(filePath: "\(folder)/config"))
            var user = Sample.localUser()
            user.home = "/home/ana"
            user.client = SSHClient(
                environment: ["PATH": "/usr/bin:/bin", SSHClient.configurationVariable: "\(folder)/config"], localName: "root")
            try await body(user)
        }
    }

    private func endpoint(_ name: String, login: HostLogin = HostLogin(), as user: Operator) async throws -> HostEndpoint {
        var host = Sample.host(1)
        (host.name, host.login) = (name, login)
        return try await EndpointResolver(localUser: user, lookup: NameLookup(), lookupDuration: .zero).resolve(host, claimedKey: nil)
            .endpoint
    }

    @Test func configurationFillsInWhatTheSpecOmits() async throws {
        try await withOperator { user in
            #expect(try await user.address(of: "attic") == Sample.address(1))
            let plain = try await endpoint("attic", as: user)
            #expect(plain.user == "ana" && plain.port == 2222 && !plain.needsTunnel)
            #expect(plain.personal?.keyFiles.map(\.path) == ["/home/ana/keys/192.0.2.1"] && plain.personal?.identitiesOnly == true)
            let specified = try await endpoint("attic", login: HostLogin(user: "ops", port: 22), as: user)
            #expect(specified.user == "ops" && specified.port == 22)
        }
    }

    @Test func operatorsOwnLoginOverridesTheSpec() async throws {
        try await withOperator { user in
            var second = user
            (second.user, second.identity) = ("bo", "~/bo.key")
            let endpoint = try await endpoint("attic", login: HostLogin(user: "ops", identity: "/shared.key"), as: second)
            #expect(endpoint.user == "bo" && endpoint.personal?.namedIdentity == "/home/ana/bo.key")
        }
    }

    @Test func proxiesComeFromTheConfigurationUnlessTheSpecHasARoute() async throws {
        try await withOperator { user in
            let jump = try #require(try await endpoint("cellar", as: user).personal?.proxy)
            #expect(jump.arguments.suffix(10) == ["-J", "first", "-l", "bo", "-p", "2200", "-W", "[192.0.2.1]:22", "--", "second"])
            #expect(try await endpoint("shed", as: user).personal?.proxy?.arguments.last == "exec connect 192.0.2.1 22")
            #expect(try await endpoint("shed", login: HostLogin(via: []), as: user).personal?.proxy == nil)
        }
    }

    @Test func brokenConfigurationIsAnError() async throws {
        try await withOperator("NoSuchOption yes") { user in
            let error = await #expect(throws: SlipwayError.self) { try await endpoint("attic", as: user) }
            #expect(error?.cause.contains("nosuchoption") == true && error?.hint?.contains("SLIPWAY_SSH_CONFIG=none") == true)
        }
    }
}
