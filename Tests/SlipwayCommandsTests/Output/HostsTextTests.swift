import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// Command output about existing hosts, and the arguments passed to OpenSSH.
@Suite struct HostsTextTests {
    private let address = Fixtures.address("192.0.2.1")

    private func endpoint(_ number: Int, user: String) -> HostEndpoint {
        HostEndpoint(
            machine: "host", address: Fixtures.address("192.0.2.\(number)"), port: 2222, user: user,
            acceptedFingerprints: ["SHA256:a\(number)", "SHA256:b\(number)"], identity: Secret("unused"))
    }

    @Test func reportHasRowsForFindingsAndRemedies() {
        let remedy = "apt-get install" + String(repeating: " package", count: 30)
        let report = HostReport(hosts: [
            HostReport.Host(address: address, pool: "nodes", system: "Debian 13"),
            HostReport.Host(
                address: address, pool: "nodes", findings: [HostReport.Finding(.warning, "packages", "few", remedy: "\(remedy)")]),
            HostReport.Host(address: address, pool: "nodes", findings: [HostReport.Finding(.error, "clock", "late", remedy: "set it")]),
        ])
        let rows: [String] = HostReportText.text(report).split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
        let expected: [String] = [
            "HOST POOL STATUS CHECK FOUND", "192.0.2.1 nodes ok all Debian 13", "192.0.2.1 nodes warning packages few", "-> \(remedy)",
            "192.0.2.1 nodes FAILED clock late", "-> set it", "1 of 3 hosts cannot be used",
        ]
        #expect(rows == expected)
    }

    @Test func planNamesHostsAndDeletesNoDisks() {
        var definition = Fixtures.definition(name: "one", zone: "a", role: .worker, instanceType: "host")
        definition.host = HostSpec(address: address)
        let machine = Address(.machine, "one")
        let claim = Step(machine, .cloud(.createMachine(definition: definition)), reason: Reason("machine"))
        let release = Step(machine, .cloud(.deleteMachine), reason: Reason("hosts"))
        let plan = Plan(intent: .update, cluster: Fixtures.state.identity, steps: [claim, release], givesHostsBack: true)
        #expect(StepText.text(claim, in: plan) == "one: worker, on 192.0.2.1, zone a, pods 10.244.1.0/24")
        #expect(StepText.text(release, in: plan) == "one with its data; its host is given back")
    }

    @Test func commandsRunAsRootAndShellsAsTheUser() {
        let root = HostShell(route: [endpoint(1, user: "root")]).arguments(["id", "-u"], hasTerminal: true)
        #expect(Array(root.suffix(4)) == ["192.0.2.1", "--", "id", "-u"])
        let user = HostShell(route: [endpoint(1, user: "ana")])
        let command = user.arguments(["id", "-u"], hasTerminal: true)
        #expect(command.first == "-t")
        #expect(command.last == "sudo /bin/sh -c 'id -u'")
        #expect(!user.arguments(["id"], hasTerminal: false).contains("-t"))
        #expect(user.arguments([], hasTerminal: true).last == "192.0.2.1")
    }

    @Test func eachHopIsVerifiedByItsOwnKeys() throws {
        var host = endpoint(2, user: "ana")
        host.personal = UserLogin(namedIdentity: "/keys/ana")
        let words = HostShell(route: [endpoint(1, user: "jump"), host]).arguments([], hasTerminal: false)
        let checks = words.filter { $0.hasPrefix("KnownHostsCommand=") }
        let proxies = words.filter { $0.hasPrefix("ProxyCommand=") }
        let check = try #require(checks.first)
        let proxy = try #require(proxies.first)
        #expect(words.contains("StrictHostKeyChecking=yes"))
        #expect(words.contains("/keys/ana"))
        #expect(check.contains("case %f in SHA256:a2|SHA256:b2)"))
        // The percent sign is doubled, or the outer client would substitute its own host's values.
        #expect(proxy.contains("case %%f in SHA256:a1|SHA256:b1)"))
        #expect(proxy.contains("192.0.2.2:2222"))
    }
}
