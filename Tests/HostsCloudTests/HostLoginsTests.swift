import Bootstrap
import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import HostsCloud

/// Mock hosts on which sudo depends on the user name: `free` needs no password, `banned` is not allowed, and all other users have the
/// password `right`.
private final class MockSudoHosts: HostAccess {
    private let sent = Mutex<[IPv4Address]>([])
    private let questions = Mutex(0)

    /// The hosts that received any input, with one entry per call.
    var gotPassword: [IPv4Address] { sent.withLock { $0 }.sorted() }
    var promptCount: Int { questions.withLock { $0 } }

    func logins(typing password: String?, adjust: (inout Operator) -> Void = { _ in }) -> HostLogins {
        var localUser = Sample.localUser(password: {
            self.questions.withLock { $0 += 1 }
            return password.map { Secret($0) }
        })
        adjust(&localUser)
        return HostLogins(ssh: self, localUser: localUser)
    }

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        guard input.isEmpty else {
            sent.withLock { $0.append(host.address) }
            return input == Array("right\n".utf8) ? Sample.result() : Sample.result(status: 1, errors: "sudo: 1 incorrect password attempt")
        }
        if host.user == "free" { return Sample.result() }
        return Sample.result(status: 1, errors: host.user == "banned" ? "banned may not run sudo" : "sudo: a password is required")
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {}
    func close() async {}
}

extension HostLogins {
    /// Does both in one actor turn, because a recorded failure expires and a test may wait minutes for its next turn.
    fileprivate func logIn(to host: HostSpec, rightAfter silence: SlipwayError, hasResponded: Bool) async throws {
        recordFailure(of: host, claimedKey: nil, hasResponded: hasResponded, silence)
        _ = try await root(on: host, claimedKey: nil, timeout: .seconds(1))
    }
}

@Suite struct HostLoginsTests {
    private static func sudo(_ logins: HostLogins, _ number: Int, as user: String) async throws -> UserLogin.Sudo? {
        try await logins.root(on: Sample.host(number, user: user), claimedKey: nil, timeout: .seconds(1)).personal?.sudo
    }

    @Test func sudoPasswordIsPromptedOnceAndSentOnlyWhereNeeded() async throws {
        let hosts = MockSudoHosts()
        let logins = hosts.logins(typing: "right")
        let users = ["root", "free", "ana", "ana"]
        let found = try await [0, 1, 2, 3].concurrentMap { try await Self.sudo(logins, $0 + 1, as: users[$0]) }
        let expected: [UserLogin.Sudo?] = [nil, .withoutPassword, .password(Secret("right")), .password(Secret("right"))]
        #expect(found == expected)
        #expect(hosts.promptCount == 1)
        #expect(hosts.gotPassword == [Sample.address(3), Sample.address(4)])
    }

    @Test func previewSendsThePasswordOnlyToKnownHosts() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-known-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: file) }
        let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + String(repeating: "A", count: 43)
        try Data([1, 2, 3].map { "\(Sample.address($0)) \(key)\n" }.joined().utf8).write(to: file)
        let listed = try #require(HostKeyRenewal.fingerprint(of: key))
        let hosts = MockSudoHosts()
        let logins = hosts.logins(typing: "right") { ($0.sendsPasswordToNewHosts, $0.knownHosts) = (false, [file.path]) }
        // The key that the spec pins, and the one that the state has.
        let keys: [(String?, String?)] = [
            (nil, nil), (listed, nil), ("SHA256:new", nil), (nil, "SHA256:old"), ("SHA256:new", "SHA256:old"), ("SHA256:new", nil),
        ]
        for (index, (pinned, claimed)) in keys.enumerated() {
            var host = Sample.host(index + 1, user: "ana")
            host.hostKey = pinned
            _ = try? await logins.root(on: host, claimedKey: claimed, recordedKeys: ["SHA256:old"], timeout: .seconds(1))
        }
        #expect(hosts.gotPassword == [1, 2, 4].map(Sample.address))
        #expect(await logins.hostsWithoutPassword == Set([3, 5, 6].map(Sample.address)))
    }

    /// Further attempts could lock the account.
    @Test func wrongPasswordIsTriedOncePerHost() async throws {
        let hosts = MockSudoHosts()
        let logins = hosts.logins(typing: "wrong")
        for number in [1, 2, 1, 2] {
            let error = await #expect(throws: SlipwayError.self) { try await Self.sudo(logins, number, as: "ana") }
            #expect(error?.cause == "sudo does not accept the password of ana")
        }
        #expect(hosts.gotPassword == [Sample.address(1), Sample.address(2)])
    }

    @Test func noPasswordPromptIfSudoIsForbidden() async throws {
        let hosts = MockSudoHosts()
        let logins = hosts.logins(typing: "right")
        let error = await #expect(throws: SlipwayError.self) { try await Self.sudo(logins, 1, as: "banned") }
        #expect(error?.cause == "banned may not run sudo")
        #expect(hosts.promptCount == 0)
    }

    /// The host is reachable again, so getting the cached error proves that the caller did not wait for a new attempt.
    @Test(.timeLimit(.minutes(20)), arguments: [false, true])
    func unreachableHostIsRetriedInBackground(hasResponded: Bool) async throws {
        let memory: Duration = hasResponded ? .seconds(3600) : .zero
        let logins = HostLogins(ssh: MockHosts(), localUser: Sample.localUser(), failureCacheDuration: memory)
        let silence = SlipwayError(.unreachable, doing: "connecting", cause: "silent")
        let error = await #expect(throws: SlipwayError.self) {
            try await logins.logIn(to: Sample.host(1), rightAfter: silence, hasResponded: hasResponded)
        }
        #expect(error?.cause == "silent")
        while (try? await logins.root(on: Sample.host(1), claimedKey: nil, timeout: .seconds(1))) == nil {
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    private static func behindGate(_ number: Int) -> HostSpec {
        var host = Sample.host(number)
        host.login.via = [JumpHostSpec(address: "gate.example", hostKey: "SHA256:gate")]
        return host
    }

    @Test func unresolvableJumpHostIsLookedUpOnce() async throws {
        let questions = CallLog()
        let lookup = NameLookup(resolve: { name in
            questions.add(name)
            return .failure(SlipwayError(.unreachable, doing: "finding the jump host", cause: "no such name"))
        })
        let logins = HostLogins(ssh: MockHosts(), localUser: Sample.localUser(), failureCacheDuration: .seconds(3600), lookup: lookup)
        let reached: [Bool] = try await Array(1...20).concurrentMap { (number: Int) async -> Bool in
            let endpoint = try? await logins.endpoint(of: Self.behindGate(number), claimedKey: nil)
            return endpoint != nil
        }
        #expect(!reached.contains(true))
        #expect(questions.all == ["gate.example"])
    }

    @Test func interruptCancelsWaitForNameServer() async throws {
        let (interrupt, end) = (Interrupt(), DispatchSemaphore(value: 0))
        let answers = CallLog()
        let lookup = NameLookup(resolve: { name in
            interrupt.request()
            // Longer than the whole test run may take. The timeout only matters if the call wrongly waits.
            _ = end.wait(timeout: .now() + .seconds(1200))
            answers.add(name)
            return .success(Sample.address(9))
        })
        let logins = HostLogins(ssh: MockHosts(), localUser: Sample.localUser(), failureCacheDuration: .seconds(3600), lookup: lookup)
        await #expect(throws: CancellationError.self) {
            try await interrupt.cancelling { _ = try await logins.endpoint(of: Self.behindGate(1), claimedKey: nil) }
        }
        #expect(answers.all.isEmpty, "the call returns before the name server answers")
        end.signal()
    }

    @Test func hintNamesPasswordVariableWithoutTerminal() async throws {
        let logins = MockSudoHosts().logins(typing: nil)
        let error = await #expect(throws: SlipwayError.self) { try await Self.sudo(logins, 1, as: "ana") }
        #expect(error?.hint?.contains(Operator.sudoPasswordVariable) == true)
    }
}
