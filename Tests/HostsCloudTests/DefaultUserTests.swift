import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import HostsCloud

/// A host that accepts only some users.
private struct PickyHost: HostAccess {
    let accepted: [String]
    var allowsSudo = true
    let refusals = CallLog()

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        guard accepted.contains(host.user) else {
            refusals.add(host.user)
            var error = SlipwayError(.failed, doing: "logging in", cause: "\(host.user) is refused")
            error.isLoginRefused = true
            throw error
        }
        guard script.text.contains("sudo") else { return Sample.result() }
        return allowsSudo
            ? Sample.result(errors: "sudo: unable to resolve host attic: Temporary failure in name resolution\n")
            : Sample.result(status: 1, errors: "ana may not run sudo")
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {}
    func close() async {}
}

/// The operator is `ana`, and neither the spec nor her SSH configuration names a user.
@Suite struct DefaultUserTests {
    private func withLogins(to host: PickyHost, _ body: (HostLogins) async throws -> Void) async throws {
        try await withFolder { folder in
            let ssh = "#!/bin/sh\ncase $* in */dev/stdin*) while read -r _; do :; done; echo user unset-ana ;; *) echo user ana ;; esac\n"
            // Written by another process, because a descriptor that a concurrent test's child inherits would keep it from running.
            _ = try await shell("printf %s \(ssh.shellQuoted) >\(folder)/ssh && chmod 755 \(folder)/ssh")
            var user = Sample.localUser()
            user.client = SSHClient(environment: ["PATH": folder], localName: "ana")
            try await body(HostLogins(ssh: host, localUser: user))
        }
    }

    private func user(of logins: HostLogins) async throws -> String {
        try await logins.root(on: Sample.host(1), claimedKey: nil, timeout: .seconds(1)).user
    }

    /// sshd penalizes an address for each refused login.
    @Test func hostThatWorksWithPlainSSHRefusesNoLogin() async throws {
        let host = PickyHost(accepted: ["ana"])
        try await withLogins(to: host) { logins in
            let name = try await user(of: logins)
            let warning = await logins.sudoWarning(on: Sample.address(1))
            #expect(name == "ana" && host.refusals.all == [])
            #expect(warning?.cause.contains("unable to resolve host attic") == true)
        }
    }

    @Test(arguments: [["root"], ["ana", "root"]]) func rootIsUsedIfOwnUserCannotBecomeRoot(accepted: [String]) async throws {
        try await withLogins(to: PickyHost(accepted: accepted, allowsSudo: false)) { logins in
            let names = [try await user(of: logins), try await user(of: logins)]
            #expect(names == ["root", "root"])
        }
    }
}
