import Bootstrap
import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations
@testable import Planning

@Suite struct ValidateTests {
    private struct Damage: Sendable, CustomTestStringConvertible {
        var testDescription: String
        /// The conditions that must fail, each with text from one of its problems.
        var wanted: [String: String]
        var act: @Sendable (Harness, String) -> Void
    }

    private static let damages: [Damage] = [
        Damage(
            testDescription: "a stopped kubelet",
            wanted: ["services": "demo-nodes-a-1/kubelet: the service is inactive", "nodes": "not ready"]
        ) {
            harness, _ in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
        },
        Damage(
            testDescription: "etcd down",
            wanted: [
                "etcd": "the member is failed", "api": "not reachable", "nodes": "cannot be read while the API is not ready",
                "system-pods": "cannot be read",
            ]
        ) { harness, _ in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.services[.etcd] = .failed }
        },
        Damage(
            testDescription: "etcd's data gone",
            wanted: [
                "etcd": "has no etcd data (/var/lib/etcd/member)", "api": "not reachable", "nodes": "cannot be read",
                "system-pods": "cannot be read",
            ]
        ) { harness, _ in
            harness.simulator.machine(Harness.controlPlaneNode) { machine in
                machine.hasEtcdData = false
                machine.services[.etcd] = .failed
            }
        },
        Damage(
            testDescription: "a node missing",
            wanted: ["nodes": "node/demo-nodes-a-1: its Node was deleted from Kubernetes", "services": "kubelet"]
        ) { harness, uid in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            harness.simulator.network(uid) { network in network.nodes.removeAll { $0.name == Harness.worker } }
        },
        Damage(testDescription: "a foreign node", wanted: ["nodes": "node/stranger: no machine of this cluster has its providerID (none)"])
        { harness, uid in
            harness.simulator.network(uid) { $0.nodes.append(NodeObservation(name: "stranger")) }
        },
        Damage(
            testDescription: "a pod of the system that is not ready",
            wanted: ["system-pods": "pod/kube-system/name-service: the pod is Running and not ready"]
        ) { harness, uid in
            func pod(_ name: String, namespace: String = "kube-system", phase: String = "Running", isReady: Bool = false) -> PodObservation
            {
                PodObservation(
                    namespace: namespace, name: name, uid: name, node: Harness.worker, phase: phase, isReady: isReady, podIP: nil,
                    labels: [:],
                    controller: nil)
            }
            harness.simulator.network(uid) { network in
                network.pods += [
                    pod("name-service"), pod("well", isReady: true), pod("done", phase: "Succeeded"), pod("theirs", namespace: "default"),
                ]
            }
        },
        Damage(testDescription: "a cordoned node", wanted: ["nodes": "node/demo-nodes-a-1: the node is cordoned"]) { harness, uid in
            harness.simulator.node(uid, Harness.worker) { $0.unschedulable = true }
        },
        Damage(testDescription: "the startup taint left", wanted: ["nodes": "accepts no pods yet (taint slipway.dev/starting)"]) {
            harness, uid in
            harness.simulator.node(uid, Harness.worker) { $0.taints.append(DesiredNode.startupTaint) }
        },
        Damage(testDescription: "a node that was never admitted", wanted: ["nodes": "accepts no pods yet (taint slipway.dev/starting)"]) {
            harness, uid in
            harness.simulator.node(uid, Harness.worker) { node in
                node.taints.append(DesiredNode.startupTaint)
                node.podCIDR = nil
            }
        },
        Damage(testDescription: "a label gone", wanted: ["nodes": "label slipway.dev/pool: none -> nodes"]) { harness, uid in
            harness.simulator.node(uid, Harness.worker) { $0.labels["slipway.dev/pool"] = nil }
        },
        Damage(testDescription: "a kubelet of another version", wanted: ["nodes": "its kubelet is v1.19.9 and should be v1.20.2"]) {
            harness, _ in
            harness.simulator.machine(Harness.worker) { $0.kubeletRelease = "1.19.9" }
        },
        Damage(
            testDescription: "binaries of another version", wanted: ["content": "the machine has Kubernetes 1.20.1 and should have 1.20.2"]
        ) {
            harness, _ in
            harness.simulator.machine(Harness.worker) { $0.files["/opt/slipway/bin/.version"] = SimulatedFile("1.20.1\n") }
        },
        Damage(testDescription: "a changed file", wanted: ["content": "files are missing or were changed: /etc/hosts.allow"]) {
            harness, _ in
            harness.simulator.machine(Harness.worker) { $0.damagedFiles = ["/etc/hosts.allow"] }
        },
        Damage(
            testDescription: "content of another spec",
            wanted: ["content": "its content is not what the spec asks for: it missed an earlier change"]
        ) { harness, _ in
            harness.simulator.machine(Harness.worker) { $0.specDigest = "0000" }
        },
        Damage(testDescription: "certificates about to expire", wanted: ["certificates": "host/demo-nodes-a-1: certificates: 88 days left"])
        { harness, _ in
            harness.simulator.machine(Harness.worker) {
                $0.certificatesUntil = Int(harness.clock.now.timeIntervalSince1970) + 88 * 86_400 + 10
            }
        },
        Damage(testDescription: "a route missing", wanted: ["routes": "route/demo-nodes-a-1: no route sends 10.244.1.0/24 to it"]) {
            harness, uid in
            harness.simulator.network(uid) { $0.routes["10.244.1.0/24"] = nil }
        },
        Damage(testDescription: "a route to another machine", wanted: ["routes": "route/demo-nodes-a-1: no route sends"]) { harness, uid in
            harness.simulator.network(uid) { $0.routes["10.244.1.0/24"] = Harness.controlPlaneNode }
        },
        Damage(
            testDescription: "a machine that hangs",
            wanted: ["logins": "host/demo-nodes-a-1: no answer from", "services": "not known", "content": "not known"]
        ) { harness, _ in
            harness.simulator.machine(Harness.worker) { $0.hangs = true }
        },
        Damage(
            testDescription: "another host key",
            wanted: ["logins": "it has another host key", "services": "not known", "content": "not known"]
        ) { harness, _ in
            harness.simulator.machine(Harness.worker) { $0.record.tags[Tag.hostKey] = "SHA256:other" }
        },
        Damage(
            testDescription: "a machine gone",
            wanted: [
                "machines": "machine/demo-nodes-a-1: the cloud does not have it", "logins": "not known", "services": "not known",
                "content": "not known",
            ]
        ) { harness, _ in
            harness.simulator.with { $0.machines[Harness.worker] = nil }
        },
        Damage(
            testDescription: "a machine in an unknown state",
            wanted: [
                "machines": "machine/demo-nodes-a-1: the machine is unknown", "logins": "not known", "nodes": "not ready",
                "services": "not known",
                "content": "not known",
            ]
        ) {
            harness, _ in
            harness.simulator.machine(Harness.worker) { $0.record.status = .unknown }
        },
        Damage(
            testDescription: "everything stopped",
            wanted: [
                "network": "the network is down", "machines": "cluster/demo: the cluster is stopped: none of its 2 machines is running",
                "api": "the cluster is stopped",
                "logins": "the cluster is stopped",
                "nodes": "the cluster is stopped", "etcd": "the cluster is stopped", "services": "the cluster is stopped",
                "content": "the cluster is stopped",
                "system-pods": "the cluster is stopped",
            ]
        ) { harness, _ in
            harness.simulator.reboot()
        },
    ]

    @Test(arguments: damages) private func everyKindOfDamageIsReported(_ damage: Damage) async throws {
        try await Harness.withCluster { harness in
            #expect(try await harness.validate() == [:])
            damage.act(harness, try await harness.uid)
            harness.simulator.changes.clear()
            let failed = try await harness.validate()
            #expect(Set(failed.keys) == Set(damage.wanted.keys), "\(failed)")
            for (condition, text) in damage.wanted {
                #expect(failed[condition]?.contains { $0.contains(text) } == true, "\(condition): \(failed[condition] ?? [])")
            }
            #expect(harness.simulator.changes.all.isEmpty, "validation changes nothing")
            try await harness.expectUnlocked()
        }
    }

    @Test func everyProblemHasARemedy() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .failed }
            let report = try await ValidateCluster(harness.context)("demo")
            for problem in report.conditions.flatMap(\.problems) {
                #expect(problem.remedy.contains("slipway") || problem.remedy.contains("kubectl"), "\(problem)")
            }
        }
    }

    /// A host reboot also takes the network down. The remedy is then the documented command that starts everything.
    @Test(arguments: [(true, "slipway start cluster demo --yes"), (false, "slipway update cluster demo --yes")])
    func stoppedClusterHasOneRemedy(isNetworkUp: Bool, remedy: String) async throws {
        try await Harness.withCluster { harness in
            harness.simulator.reboot()
            harness.simulator.network(try await harness.uid) { $0.isUp = isNetworkUp }
            let problems = try await ValidateCluster(harness.context)("demo").conditions.flatMap(\.problems)
            #expect(!problems.isEmpty && problems.allSatisfy { $0.remedy == "run: \(remedy)" }, "\(problems)")
        }
    }

    @Test func validationCanUseAnotherSpec() async throws {
        try await Harness.withCluster { harness in
            let report = try await ValidateCluster(harness.context)("demo", spec: Fixtures.cluster(workers: 2))
            #expect(!report.isHealthy)
            #expect(report.conditions.flatMap(\.problems).map(\.cause) == ["pool nodes has 1 machine and should have 2"])
        }
    }

    @Test func outdatedContentNamesTheSettingWithoutItsValue() async throws {
        try await Harness.withCluster { harness in
            let summary = NodeSettings.encoded(summary: ["kubelet.maxPods": "50"])
            harness.simulator.machine(Harness.worker) { ($0.specDigest, $0.settingsSummary) = ("0000", summary) }
            let cause = "its content is not what the spec asks for: it differs in kubelet.maxPods"
            let failed = try await harness.validate()
            #expect(failed == ["content": ["host/\(Harness.worker): \(cause)"]])
        }
    }

    @Test func previewedClusterIsNotHealthy() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            let failed = try await harness.validate()
            #expect(failed["network"] != nil && failed["machines"] != nil && failed["etcd"] != nil)
        }
    }

    @Test func reportListsAllConditionsAndRoundTrips() async throws {
        try await Harness.withCluster { harness in
            let report = try await ValidateCluster(harness.context)("demo")
            #expect(
                report.conditions.map(\.name.rawValue) == [
                    "network", "machines", "logins", "services", "etcd", "content", "certificates", "api", "nodes",
                    "system-pods", "routes", "controllers", "extensions", "traffic", "capacity", "clocks",
                ])
            let again = try JSONDecoder().decode(ValidationReport.self, from: try JSONEncoder().encode(report))
            #expect(again == report)
        }
    }

    @Test func waitingEndsWhenClusterIsHealthy() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            let told = CallLog()
            let report = try await ValidateCluster(harness.context).waiting("demo", timeout: .seconds(600)) { report in
                told.add(report.conditions.filter { !$0.passed }.map(\.name.rawValue).joined(separator: " "))
                harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .active }
            }
            #expect(report.isHealthy && told.all == ["services nodes"])
        }
    }

    @Test func waitingPausesLongerInALargeCluster() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            let finished = (1...4000).map {
                PodObservation(
                    namespace: "jobs", name: "job-\($0)", uid: "\($0)", node: nil, phase: "Succeeded", isReady: false, podIP: nil,
                    labels: [:])
            }
            harness.simulator.network(try await harness.uid) { $0.pods += finished }
            let start = harness.context.run.now()
            _ = try await ValidateCluster(harness.context).waiting("demo", timeout: .seconds(600)) { _ in
                harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .active }
            }
            #expect(harness.context.run.now().timeIntervalSince(start) >= 4)
        }
    }

    @Test func waitingEndsWithAnInterrupt() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .inactive }
            try await expectError(.tryAgain) {
                _ = try await ValidateCluster(harness.context).waiting("demo", timeout: .seconds(600)) { _ in harness.interrupt.request() }
            }
        }
    }
}

extension Simulator {
    /// Modifies one Node object.
    fileprivate func node(_ uid: String, _ name: String, _ change: (inout NodeObservation) -> Void) {
        network(uid) { network in
            guard let index = network.nodes.firstIndex(where: { $0.name == name }) else { preconditionFailure("no node \(name)") }
            change(&network.nodes[index])
        }
    }
}
