import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// The rules that turn the machines' probe output into reported problems.
@Suite struct ProbeRulesTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 3))
    private static let machines = ["cp": Harness.controlPlaneNode, "w1": "demo-nodes-a-1", "w2": "demo-nodes-a-2", "w3": "demo-nodes-a-3"]

    private static func expand(_ text: String) -> String { machines.reduce(text) { $0.replacing($1.key, with: $1.value) } }

    /// Returns the problems found in `outputs`, which is keyed by short machine name. The probes run at time 1000.
    private func problems(_ outputs: [String: String], leaseAge: Double = 1) async throws -> [String] {
        try await Self.created.copy { harness in
            var state = try await harness.state()
            state.desired.spec.addons = [AddonSpec(name: AddonSpec.dns)]
            var probes = Probes()
            probes.api = Probes.API()
            probes.api?.leaseAges = [.scheduler: leaseAge, .controllerManager: 1]
            let now = Date(timeIntervalSince1970: 1000)
            for (short, name) in Self.machines {
                let result = MachineProbe.Result("time 1000\n" + Self.expand(outputs[short] ?? ""))
                probes.machines[name] = Probes.Machine(result, sent: now, received: now + 1)
            }
            return ProbeRules(state: state, probes: probes).conditions.flatMap(\.problems).map { "\($0.address): \($0.cause)" }
        }
    }

    private static let cases: [([String: String], String?)] = [
        (["w1": "peer w2 ok\ndns 10.96.0.10 0\ndisk /var/log rw 1000 4096 0 0\naddresses 110", "w2": "time 1020"], nil),
        (
            [
                "w1": "peer w2 unreachable\npeer w3 ok", "w2": "peer w3 unreachable\npeer w1 unreachable\nservice failed",
                "w3": "peer w1 ok\npeer w2 unreachable",
            ],
            "node/w2: no other node reaches its pods"
        ),
        (["w1": "peer w2 unreachable", "w3": "peer w2 ok"], "node/w1: its pods can't reach the pods of w2"),
        (["w1": "peer w2 large-packets"], "node/w2: full-size packets from w1"),
        (["w1": "peer w2 pods\ndns 10.96.0.10", "w2": "forwarding off"], "node/w2: IP forwarding is off"),
        (["w1": "service failed\nproxy failed\ndns 10.96.0.10", "w2": "dns 10.96.0.10 0"], "node/w1: its pods can't reach Services"),
        (["w1": "hung kubelet\nhung containerd"], "node/w1: containerd runs, but doesn't respond"),
        (["w1": "hung kubelet"], "node/w1: kubelet runs, but doesn't respond"),
        (["w1": "proxy failed"], "node/w1: kube-proxy fails its health check"),
        (["w1": "dns 10.96.0.10", "w2": "dns 10.96.0.10 0"], "node/w1: its pods get no answer from the DNS Service"),
        (["w1": "dns 10.96.0.10", "w2": "dns 10.96.0.10"], "addon/dns: no node gets an answer"),
        (["w1": "dns 10.96.0.10", "w2": "dns 10.96.0.10 2"], "addon/dns: the DNS Service answers, but doesn't resolve"),
        (["w1": "dns 10.96.0.10 3", "w2": "dns 10.96.0.10 0"], "addon/dns: the DNS Service answers, but doesn't resolve"),
        (["w1": "dns 10.96.0.10 0\nlossy dns\nbridge-filter off"], "node/w1: bridge-nf-call-iptables is off"),
        (
            ["w1": "dns 10.96.0.10 0\nlossy dns", "w2": "dns 10.96.0.10 0\nlossy dns"],
            "addon/dns: some DNS queries from pods on w1 and 1 other node get no answer"
        ),
        (["w1": "dns 10.96.0.10 0\noutside failed"], "addon/dns: names outside the cluster"),
        (["w1": "time 1300"], "host/w1: its clock is about 5 minutes ahead of"),
        (["w1": "time 900"], "host/w1: its clock is about 2 minutes behind"),
        (["w1": "disk /var/log ro 1000 4096 50 100\ndisk /var/lib/kubelet ro 1000 4096 50 100"], "host/w1: /var/log is read-only"),
        (["w1": "disk /var/log rw 1000 4096 4 100"], "host/w1: the disk of /var/log is running out of inodes"),
        (["cp": "disk /var/lib/etcd rw 1000 4096 50 100"], "host/cp: etcd's disk is almost full"),
        (["w1": "addresses 253"], "host/w1: all pod addresses"),
        (["cp": "unit kube-scheduler failed 0 500"], "service/cp/kube-scheduler: it runs, but fails"),
        (["cp": "unit kube-controller-manager ok 40 1"], "service/cp/kube-controller-manager: it keeps restarting (40 times)"),
        (["cp": "unit kube-scheduler refused 1 1"], nil),
    ]

    @Test(arguments: cases) func oneFaultIsOneProblem(outputs: [String: String], expected: String?) async throws {
        let found = try await problems(outputs)
        #expect(found.count == (expected == nil ? 0 : 1), "\(found)")
        if let expected { #expect(found.first?.hasPrefix(Self.expand(expected)) == true, "\(found)") }
    }

    @Test func expiredLeaseIsAProblemUnlessComponentJustStarted() async throws {
        #expect(try await problems(["cp": "unit kube-scheduler ok 0 500"], leaseAge: 40).first?.contains("has no leader") == true)
        #expect(try await problems(["cp": "unit kube-scheduler ok 0 10"], leaseAge: 4000) == [])
    }

    @Test func leasesAreJudgedByTheControlPlanesClock() async throws {
        var outputs = Self.machines.mapValues { _ in "time 400" }
        outputs["cp"] = "time 400\nunit kube-scheduler ok 0 500"
        #expect(try await problems(outputs, leaseAge: 601) == [])
    }

    @Test func damagedOutputNeverCrashes() async throws {
        var random = SeededGenerator(seed: 1)
        let words = [
            "time", "peer", "dns", "unit", "disk", "addresses", "w1", "ok", "kube-scheduler", "-1", "nan", "1e400", "\(Int.max)", "\n",
            "\n",
        ]
        for _ in 0..<20 {
            let text = (0..<2000).compactMap { _ in words.randomElement(using: &random) }.joined(separator: " ")
            let found = try await problems(["w1": text, "cp": String(text.dropFirst(300))])
            #expect(found.allSatisfy { !$0.contains("\n") })
        }
    }

    @Test func eachWorkerIsPingedByOthersAndNoMachinePingsMoreThanTwo() async throws {
        try await Self.created.copy { harness in
            let state = try await harness.state()
            let probes = ProbePlan.probes(for: state.machines.values, networked: Set(state.machines.keys), spec: state.desired.spec)
            let targets = probes.flatMap { source, probe in probe.peers.map(\.name).filter { $0 != source } }
            #expect(probes.values.allSatisfy { $0.peers.count == 2 })
            #expect(Set(targets) == Set(state.machines.keys).subtracting([Harness.controlPlaneNode]))
        }
    }
}
