import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// The remedies for faults on one machine.
@Suite struct NodeAdviceTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 2))
    private static let (first, second) = ("demo-nodes-a-1", "demo-nodes-a-2")
    private static let dropIn = "/etc/systemd/system/kube-proxy.service.d/override.conf"

    /// Returns the problems found in the probes' output, which is keyed by machine.
    private func problems(_ outputs: [String: String], onHosts: Bool = false) async throws -> [ValidationReport.Problem] {
        try await Self.created.copy { harness in
            var state = try await harness.state()
            if onHosts { state.desired.spec.cloud.hosts = HostsCloudSpec() }
            var probes = Probes()
            probes.api = Probes.API()
            let now = Date(timeIntervalSince1970: 1000)
            probes.machines = outputs.mapValues { Probes.Machine(MachineProbe.Result($0), sent: now, received: now) }
            let empty = ValidationReport(cluster: "demo", isHealthy: true, conditions: [])
            return ProbeRules(state: state, probes: probes).adding(to: empty).conditions.flatMap(\.problems)
        }
    }

    private func onlyProblem(_ outputs: [String: String], onHosts: Bool = false) async throws -> ValidationReport.Problem {
        let found = try await problems(outputs, onHosts: onHosts)
        #expect(found.count == 1, "\(found)")
        return try #require(found.first)
    }

    @Test func firewallIsBlamedOnlyIfItHasDroppedPackets() async throws {
        let unknown = try await onlyProblem([Self.first: "peer \(Self.second) pods"]).remedy
        #expect(!unknown.contains("firewall") && !unknown.contains("iptables") && unknown.contains("--machine \(Self.second)"))
        let dropped = try await onlyProblem([Self.first: "peer \(Self.second) pods", Self.second: "dropping FORWARD"]).remedy
        #expect(dropped.hasPrefix("the firewall of \(Self.second) has dropped packets in FORWARD"))
    }

    @Test func silentTunnelNamesItsPort() async throws {
        #expect(try await onlyProblem([Self.first: "peer \(Self.second) unreachable"], onHosts: true).remedy.contains("UDP port 8472"))
    }

    @Test func blockedTCPIsAProblemOfItsTarget() async throws {
        let problem = try await onlyProblem([Self.first: "peer \(Self.second) no-tcp"])
        #expect(problem.address == "node/\(Self.second)" && problem.cause.contains("over TCP"))
    }

    @Test func linkWithoutForwardingIsNamed() async throws {
        let problem = try await onlyProblem([Self.first: "peer \(Self.second) pods", Self.second: "link-forwarding eth0.7"])
        #expect(problem.remedy.hasSuffix("\(Self.second) -- sysctl -w net/ipv4/conf/eth0.7/forwarding=1"))
    }

    @Test func unreachableAPIServerIsOneProblem() async throws {
        let output = "api-server a ok\napi-server b failed"
        #expect(try await onlyProblem([Self.first: output, Self.second: output + "\nservice failed"]).address == "node/b")
        let none = "api-server a failed\napi-server b failed\nservice failed"
        #expect(try await onlyProblem([Self.first: none]).address == "node/\(Self.first)")
    }

    @Test func dropInIsNamedOnlyIfItsUnitFails() async throws {
        let line = "drop-in \(Self.dropIn) machine"
        #expect(try await problems([Self.first: line + "\ndropping INPUT"]) == [])
        #expect(try await !onlyProblem([Self.first: line + "\nhung kubelet"]).remedy.contains(Self.dropIn))
        let script = "mv \(Self.dropIn) \(Self.dropIn).disabled && systemctl daemon-reload && systemctl restart kube-proxy"
        let remedy = try await onlyProblem([Self.first: line + "\nproxy failed"]).remedy
        #expect(remedy.contains("run: slipway ssh demo \(Self.first) -- '\(script)';"), "\(remedy)")
    }

    @Test func dropInFromTheSpecIsRemovedThere() async throws {
        let remedy = try await onlyProblem([Self.first: "drop-in \(Self.dropIn) spec\nproxy failed"]).remedy
        #expect(remedy.contains("take \(Self.dropIn) out of the spec's files") && !remedy.contains("mv "), "\(remedy)")
    }

    @Test func namesThatAreNotPlainAreIgnored() {
        let lines = [
            "drop-in /etc/systemd/system/kubelet.service.d/a;b.conf machine", "drop-in /etc/passwd machine",
            "drop-in /etc/systemd/system/ssh.service.d/a.conf machine", "link-forwarding a;b", "dropping a;b", "api-server other failed",
        ]
        #expect(MachineProbe(role: .worker).result(from: lines.joined(separator: "\n")) == MachineProbe.Result(""))
    }

    @Test func fullAddressRangeIsRepairedByReleasingLeases() async throws {
        #expect(try await onlyProblem([Self.first: "addresses 253"]).remedy.hasSuffix("-- '\(RepairScript.staleLeases)'"))
    }

    @Test func everyAPIServerIsTriedIfThereAreSeveral() async throws {
        try await Self.created.copy { harness in
            let state = try await harness.state()
            var machines = Array(state.machines.values)
            func servers() -> [String]? {
                ProbePlan.probes(for: machines, networked: Set(machines.map(\.name)), spec: state.desired.spec, pods: [])[Self.first]?
                    .apiServers.keys.sorted()
            }
            #expect(servers() == [])
            for index in machines.indices where machines[index].name == Self.second { machines[index].definition.role = .controlPlane }
            #expect(servers() == [Harness.controlPlaneNode, Self.second])
        }
    }
}
