import Bootstrap
import ClusterModel
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct ClusterDriverTests {
    private static let definition = DesiredNode(
        podCIDR: Fixtures.machine(.worker).podCIDR, labels: ["slipway.dev/pool": "nodes"],
        taints: [Taint(key: "dedicated", value: "gpu", effect: .noSchedule)])
    private let step = Sample.step(.node, Sample.worker, .cluster(.admitNode(definition: definition)))

    /// In-memory nodes that accept patches.
    private final class Nodes: Sendable {
        let all: Mutex<[NodeObservation]>
        init(_ nodes: [NodeObservation]) { all = Mutex(nodes) }

        var worker: NodeObservation? { all.withLock { $0.first { $0.name == Sample.worker } } }

        func patch(_ name: String, _ patch: JSONValue) throws -> NodeObservation? {
            try all.withLock { nodes in
                guard let index = nodes.firstIndex(where: { $0.name == name }) else { return nil }
                if let version = patch["metadata"]?["resourceVersion"]?.text, version != nodes[index].resourceVersion {
                    throw SlipwayError(.failed, doing: "patching", cause: "the object has been modified", retry: .transient)
                }
                nodes[index].merge(patch)
                nodes[index].resourceVersion = "\((Int(nodes[index].resourceVersion ?? "") ?? 0) + 1)"
                return nodes[index]
            }
        }
    }

    private static func registered(providerID: String? = Fixtures.machine(.worker).providerID, ready: String = "True") -> NodeObservation {
        NodeObservation(
            name: Sample.worker, providerID: providerID, taints: [DesiredNode.startupTaint],
            conditions: [.init(type: "Ready", status: ready, message: "container runtime network not ready")], resourceVersion: "7")
    }

    private struct Scenario {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.controlPlane), Fixtures.machine(.worker)]))
        let hosts: FakeHosts
        let nodes: Nodes

        init(_ nodes: [NodeObservation]) {
            hosts = FakeHosts(log: harness.log)
            self.nodes = Nodes(nodes)
        }

        func driver(
            _ prepare: (inout FakeClusterAccess.Stubs) -> Void = { _ in },
            problems: @escaping @Sendable (String) async throws -> [String] = { _ in [] }
        ) throws -> ClusterDriver {
            let secretsCache = try Sample.secretsCache()
            let nodes = nodes
            let access = FakeClusterAccess(log: harness.log) { stubs in
                stubs.nodes = { nodes.all.withLock { $0 } }
                stubs.patchNode = { name, patch in try nodes.patch(name, patch) }
                stubs.get = { _ in .object([:]) }
                prepare(&stubs)
            }
            return ClusterDriver(
                api: APIConnection(secretsCache: secretsCache, run: harness.clock.context, connect: { _ in access }),
                machines: MachineLogin(hosts: hosts, secretsCache: secretsCache), applications: nil, kubelets: nil, webhooks: nil,
                problems: problems,
                blockers: { _, _ in [] })
        }
    }

    // MARK: Admission

    /// A heartbeat from the second in which the kubelet started counts as fresh, because the next one is minutes away.
    @Test(arguments: [(1_767_225_610, true), (1_767_225_611, false)])
    func heartbeatFromKubeletStartSecondCounts(start: Int, isFresh: Bool) async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ActiveEnterTimestamp", says: "\(start)\n")
        scenario.hosts.on("NRestarts", says: "Id=kubelet.service\nActiveState=active\nNRestarts=0\n")
        scenario.hosts.on("journalctl", says: "")
        scenario.hosts.on("ping -c 1 -W 2 10.244.21.1 ")
        let queries = Mutex(0)
        let driver = try scenario.driver { stubs in
            stubs.get = { path in
                guard path.hasPrefix("/api/v1/nodes/") else { return .object([:]) }
                queries.withLock { $0 += 1 }
                return ["status": ["conditions": [["type": "Ready", "lastHeartbeatTime": "2026-01-01T00:00:10Z"]]]]
            }
        }
        #expect(try await driver.perform(step, in: scenario.harness.context) == .changed)
        #expect(queries.withLock { $0 } == 0, "a new node has no stale heartbeat")
        guard isFresh else {
            let error = await #expect(throws: SlipwayError.self) { try await driver.perform(step, in: scenario.harness.context) }
            #expect(error?.cause.contains("no heartbeat") == true)
            return
        }
        #expect(try await driver.perform(step, in: scenario.harness.context) == .unchanged)
    }

    /// A backup from before kubelet's last start has an older heartbeat, and kubelet sends the next one only after five minutes.
    @Test(arguments: [true, false]) func restoredNodeIsAdmittedWhileItsLeaseIsRenewed(isRenewed: Bool) async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ActiveEnterTimestamp", says: "1767225660\n")
        scenario.hosts.on("NRestarts", says: "Id=kubelet.service\nActiveState=active\nNRestarts=0\n")
        scenario.hosts.on("journalctl", says: "")
        scenario.hosts.on("ping -c 1 -W 2 10.244.21.1 ")
        let reads = Mutex(0)
        let driver = try scenario.driver { stubs in
            stubs.get = { path in
                guard path.contains("/kube-node-lease/") else {
                    return ["status": ["conditions": [["type": "Ready", "lastHeartbeatTime": "2026-01-01T00:00:10Z"]]]]
                }
                reads.withLock { $0 += 1 }
                let tens = isRenewed ? reads.withLock { $0 } : 1
                return ["spec": ["renewTime": .string("2026-01-01T00:02:\(tens)0.123456Z")]]
            }
        }
        #expect(try await driver.perform(step, in: scenario.harness.context) == .changed)
        guard isRenewed else {
            let error = await #expect(throws: SlipwayError.self) { try await driver.perform(step, in: scenario.harness.context) }
            #expect(error?.cause.contains("no heartbeat") == true)
            return
        }
        #expect(try await driver.perform(step, in: scenario.harness.context) == .unchanged)
        #expect(reads.withLock { $0 } == 3, "the renewals must span one round of kubelet's status checks")
    }

    @Test func startupTaintIsRemovedLast() async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1 -W 2 10.244.21.1 ")
        let states = Mutex<[NodeObservation]>([])
        let nodes = scenario.nodes
        let driver = try scenario.driver { stubs in
            stubs.patchNode = { name, patch in
                let node = try nodes.patch(name, patch)
                states.withLock { $0 += [node].compactMap { $0 } }
                return node
            }
        }
        #expect(try await driver.perform(step, in: scenario.harness.context) == .changed)
        let seen = states.withLock { $0 }
        #expect(seen.count == 2)
        #expect(seen[0].podCIDR == "10.244.21.0/24" && seen[0].labels == ["slipway.dev/pool": "nodes"])
        #expect(Set(seen[0].taints) == [DesiredNode.startupTaint, ClusterDriverTests.definition.taints[0]])
        #expect(seen[1].taints == ClusterDriverTests.definition.taints)
        let calls = scenario.harness.log.all.filter { $0 != "api.nodes" }
        #expect(
            calls == [
                "api.get /apis/storage.k8s.io/v1/csinodes/demo-nodes-a-1", "api.patchNode demo-nodes-a-1",
                "demo-control-plane-a-1: ping -c 1 -W 2 10.244.21.1 ", "api.patchNode demo-nodes-a-1",
            ])
    }

    /// With its pod range, the kubelet would report NotReady and not report again for ten seconds. Status 124 means that waiting for its
    /// journal timed out.
    @Test(arguments: [Int32(0), Int32(124)]) func podRangeIsSetAfterKubeletHasStarted(status: Int32) async throws {
        var node = ClusterDriverTests.registered()
        node.conditions[0].message = "[PLEG is not healthy: pleg has yet to be successful, CSINode is not yet initialized]"
        let scenario = Scenario([node])
        scenario.hosts.on("kubelet main sync loop", status: status)
        scenario.hosts.on("ping -c 1 -W 2 10.244.21.1 ")
        #expect(try await scenario.driver().perform(step, in: scenario.harness.context) == .changed)
        let calls = scenario.harness.log.all.filter { $0 != "api.nodes" }
        #expect(Array(calls.dropFirst().prefix(2)) == ["demo-nodes-a-1: kubelet main sync loop", "api.patchNode demo-nodes-a-1"])
    }

    /// A cloud's route may appear late, and a node must get no pods while they would be unreachable.
    @Test(arguments: [(20, true), (1000, false)])
    func nodeIsAdmittedOnceItsPodRangeIsReachable(unansweredPings: Int, isOpened: Bool) async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1", times: unansweredPings, status: 1)
        if isOpened { scenario.hosts.on("ping -c 1") }
        let driver = try scenario.driver()
        do {
            _ = try await driver.perform(step, in: scenario.harness.context)
        } catch let error as SlipwayError {
            #expect(error.cause == "nothing at 10.244.21.1 answered within 60.0 seconds")
        }
        #expect(scenario.nodes.all.withLock { $0[0].taints.contains(DesiredNode.startupTaint) } == !isOpened)
    }

    @Test(arguments: [
        Taint(key: "node.kubernetes.io/not-ready", effect: .noSchedule), Taint(key: "node.kubernetes.io/unreachable", effect: .noSchedule),
        Taint(key: "node.kubernetes.io/unreachable", effect: .noExecute),
    ])
    func startupTaintIsRemovedAfterKubernetesOwnTaint(_ own: Taint) async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1")
        scenario.nodes.all.withLock { $0[0].taints.append(own) }
        let (start, nodes, clock) = (scenario.harness.clock.now, scenario.nodes, scenario.harness.clock)
        let driver = try scenario.driver { stubs in
            stubs.nodes = {
                nodes.all.withLock { nodes in
                    // The controllers of a new cluster are slow to start.
                    if clock.now.timeIntervalSince(start) > 20 { nodes[0].taints.removeAll { $0 == own } }
                    return nodes
                }
            }
        }
        _ = try await driver.perform(step, in: scenario.harness.context)
        #expect(scenario.nodes.worker?.taints == ClusterDriverTests.definition.taints)
        #expect((20...25).contains(scenario.harness.clock.now.timeIntervalSince(start)))
    }

    @Test func reappearedStartupTaintIsRemovedAgain() async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        let nodes = scenario.nodes
        let driver = try scenario.driver(problems: { _ in
            nodes.worker?.taints.contains(DesiredNode.startupTaint) == true ? ["the startup taint is there"] : []
        })
        _ = try await driver.perform(Sample.step(.node, Sample.worker, .cluster(.validateNode)), in: scenario.harness.context)
        #expect(scenario.nodes.worker?.taints == [])
    }

    @Test(arguments: [Int32(0), 1]) func upgradeFinishesEvenIfBinaryCleanupFails(status: Int32) async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on(NodeBinaries.cleanupScript.text, status: status)
        try await scenario.harness.context.record(.machineUpgrading(name: Sample.worker))
        _ = try await scenario.driver().perform(Sample.step(.node, Sample.worker, .cluster(.validateNode)), in: scenario.harness.context)
        let isReported = scenario.harness.progress.contains { $0.hasPrefix("keeping the old binaries") }
        #expect(scenario.hosts.unused.isEmpty)
        #expect(isReported == (status != 0))
        #expect(scenario.harness.state.machines[Sample.worker]?.isUpgrading == nil)
    }

    @Test func missingCSINodeDelaysAdmissionOnlyBriefly() async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1")
        let start = scenario.harness.clock.now
        let driver = try scenario.driver { $0.get = { _ in nil } }
        #expect(try await driver.perform(step, in: scenario.harness.context) == .changed)
        #expect((5...6).contains(scenario.harness.clock.now.timeIntervalSince(start)))
    }

    @Test func admittedNodeIsVerifiedButNotPatched() async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1")
        let driver = try scenario.driver()
        _ = try await driver.perform(step, in: scenario.harness.context)
        scenario.harness.log.clear()
        #expect(try await driver.perform(step, in: scenario.harness.context) == .unchanged)
        #expect(scenario.harness.log.all.contains { $0.contains("ping -c 1") }, "the pod range is checked again")
        #expect(!scenario.harness.log.all.contains { $0.contains("patch") })
    }

    @Test func admissionWaitsForRegistrationAndReadiness() async throws {
        let scenario = Scenario([])
        scenario.hosts.on("ping -c 1")
        let queries = Mutex(0)
        let nodes = scenario.nodes
        let driver = try scenario.driver { stubs in
            stubs.nodes = {
                let count = queries.withLock { count in
                    count += 1
                    return count
                }
                switch count {
                case 1, 2: return []
                case 3: throw Sample.transient("connection reset")
                case 4: nodes.all.withLock { $0 = [ClusterDriverTests.registered(ready: "False")] }
                case 9: nodes.all.withLock { $0[0].conditions = [.init(type: "Ready", status: "True")] }
                default: break
                }
                return nodes.all.withLock { $0 }
            }
        }
        _ = try await driver.perform(step, in: scenario.harness.context)
        #expect(
            scenario.harness.progress == [
                "waiting for the node to register", "connection reset", "not ready yet: container runtime network not ready",
            ])
        #expect(scenario.nodes.worker?.taints == ClusterDriverTests.definition.taints)
    }

    @Test func patchIsRetriedAfterAConflict() async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1")
        let conflicts = Mutex(3)
        let nodes = scenario.nodes
        let driver = try scenario.driver { stubs in
            stubs.patchNode = { name, patch in
                let isConflict = conflicts.withLock { left in
                    left -= 1
                    return left >= 0
                }
                if isConflict {
                    // The controller manager adds its own taint in the meantime.
                    nodes.all.withLock { nodes in
                        nodes[0].resourceVersion = "\((Int(nodes[0].resourceVersion ?? "") ?? 0) + 1)"
                        nodes[0].taints = [DesiredNode.startupTaint, Taint(key: "node.kubernetes.io/not-ready", effect: .noExecute)]
                    }
                }
                return try nodes.patch(name, patch)
            }
        }
        _ = try await driver.perform(step, in: scenario.harness.context)
        #expect(
            Set(scenario.nodes.worker?.taints ?? []) == [
                ClusterDriverTests.definition.taints[0], Taint(key: "node.kubernetes.io/not-ready", effect: .noExecute),
            ], "the foreign taint is kept, ours is added, and the startup taint is removed")
    }

    @Test func nodeWithForeignProviderIDIsRefused() async throws {
        for foreign in ["aws:///i-123", nil] {
            let scenario = Scenario([ClusterDriverTests.registered(providerID: foreign)])
            let error = try await expectError(.refused) { _ = try await scenario.driver().perform(step, in: scenario.harness.context) }
            #expect(error.cause.contains(foreign ?? "absent"))
            #expect(scenario.harness.log.all("api.patchNode").isEmpty)
        }
    }

    @Test func unreachableNodeKeepsItsStartupTaint() async throws {
        let scenario = Scenario([ClusterDriverTests.registered()])
        scenario.hosts.on("ping -c 1", status: 1)
        try await expectError(.failed) { _ = try await scenario.driver().perform(step, in: scenario.harness.context) }
        #expect(scenario.nodes.worker?.taints.contains(DesiredNode.startupTaint) == true)
    }

    @Test func notReadyErrorIncludesKubeletLog() async throws {
        let scenario = Scenario([ClusterDriverTests.registered(ready: "False")])
        scenario.hosts.on("journalctl", says: "cni plugin not initialized\n")
        let error = try await expectError(.failed) { _ = try await scenario.driver().perform(step, in: scenario.harness.context) }
        #expect(error.log == ["cni plugin not initialized"] && error.doing.contains("ready"))
        #expect(scenario.nodes.worker?.taints.contains(DesiredNode.startupTaint) == true)
    }

    @Test func customLabelsAndTaintsCarryOverWithoutBecomingManaged() throws {
        let own = Taint(key: "dedicated", value: "web", effect: .noSchedule)
        let kept = CustomNodeMetadata(
            labels: ["disk": "ssd", "tier": "old"],
            taints: [Taint(key: "dedicated", value: "db", effect: .noSchedule), Taint(key: "gpu", effect: .noExecute)])
        let definition = DesiredNode(podCIDR: Fixtures.podCIDR, labels: ["tier": "new"], taints: [own], kept: kept)
        let patch = try #require(NodePatch.definition(definition, on: NodeObservation(name: "a", podCIDR: "\(Fixtures.podCIDR)")))
        #expect(patch["metadata"]?["labels"] == ["tier": "new", "disk": "ssd"], "the spec takes precedence")
        #expect(patch["metadata"]?["annotations"]?[DesiredNode.labelsAnnotation] == "tier")
        #expect(
            patch["spec"]?["taints"] == [
                ["key": "dedicated", "value": "web", "effect": "NoSchedule"], ["key": "gpu", "effect": "NoExecute"],
            ])
    }

    /// The kubelet only registers when it starts.
    @Test func deletedNodeIsRestoredByRestartingKubelet() async throws {
        let scenario = Scenario([])
        scenario.hosts.on("ping -c 1")
        scenario.hosts.on("systemctl restart kubelet") { [nodes = scenario.nodes] _ in
            nodes.all.withLock { $0.append(ClusterDriverTests.registered()) }
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        _ = try await scenario.driver().perform(step, in: scenario.harness.context)
        #expect(scenario.harness.progress.contains("the node is not registered: restarting kubelet"))
    }

    // MARK: Other steps

    @Test func waitForAPIReportsFailingChecks() async throws {
        let scenario = Scenario([])
        let queries = Mutex(0)
        let driver = try scenario.driver { stubs in
            stubs.health = {
                let count = queries.withLock { count in
                    count += 1
                    return count
                }
                if count < 3 { return APIHealth(status: .unreachable, details: ["connection refused"]) }
                return count < 5 ? APIHealth(status: .notReady, details: ["poststarthook/rbac/bootstrap-roles"]) : APIHealth(status: .ready)
            }
        }
        #expect(try await driver.perform(Sample.step(.cluster, "demo", .cluster(.waitForAPI)), in: scenario.harness.context) == .changed)
        #expect(scenario.harness.progress == ["connection refused", "poststarthook/rbac/bootstrap-roles"])
    }

    @Test func apiTimeoutErrorIncludesServerLog() async throws {
        let scenario = Scenario([])
        scenario.hosts.on("readyz", status: 7, says: "\n000\n")
        scenario.hosts.on("journalctl", says: "bind: address already in use\n")
        let driver = try scenario.driver { $0.health = { APIHealth(status: .unreachable, details: ["connection refused", "more"]) } }
        let error = try await expectError(.failed) {
            _ = try await driver.perform(Sample.step(.cluster, "demo", .cluster(.waitForAPI)), in: scenario.harness.context)
        }
        #expect(error.cause == "connection refused; more" && error.log == ["bind: address already in use"])
        #expect(scenario.hosts.calls.map(\.machine) == [Sample.controlPlaneNode, Sample.controlPlaneNode])
    }

    @Test func manifestsAreAppliedWithTheRecordLast() async throws {
        let scenario = Scenario([])
        let driver = try scenario.driver { $0.apply = { _ in } }
        _ = try await driver.perform(Sample.step(.manifests, "demo", .cluster(.applyManifests(digest: "d"))), in: scenario.harness.context)
        let applied = scenario.harness.log.all("api.apply")
        #expect(applied.last == "api.apply ConfigMap/slipway" && applied.count >= 3)
    }

    @Test func recordIsNotWrittenAfterAFailedApply() async throws {
        let scenario = Scenario([])
        let driver = try scenario.driver { $0.apply = { _ in throw Sample.transient("no answer") } }
        try await expectError(.unreachable) {
            _ = try await driver.perform(
                Sample.step(.manifests, "demo", .cluster(.applyManifests(digest: "d"))), in: scenario.harness.context)
        }
        #expect(scenario.harness.log.all("api.apply").count == 1)
    }

    /// Otherwise Services would route to the pods until Kubernetes notices that the node is gone.
    @Test func nodeIsDeletedWithItsPods() async throws {
        let scenario = Scenario([])
        let pod = PodObservation(
            namespace: "shop", name: "web-1", uid: "u", node: "demo-nodes-a-9", phase: "Running", isReady: true, podIP: nil, labels: [:])
        let driver = try scenario.driver {
            $0.deleteNode = { _ in }
            $0.podsOnNode = { _ in [pod] }
            $0.deletePod = { _ in }
            $0.getObject = { _ in nil }
        }
        _ = try await driver.perform(Sample.step(.node, "demo-nodes-a-9", .cluster(.deleteNode)), in: scenario.harness.context)
        #expect(
            scenario.harness.log.all == [
                "api.get ConfigMap/slipway-move-demo-nodes-a-9", "api.deleteNode demo-nodes-a-9", "api.pods on demo-nodes-a-9",
                "api.deletePod web-1",
            ])
    }
}

@Suite struct NodePatchTests {
    private let definition = DesiredNode(
        podCIDR: Fixtures.cidr("10.244.3.0/24"), labels: ["a": "1", "b": "2"], taints: [Taint(key: "k", value: "v", effect: .noExecute)])

    @Test func onlyDifferencesArePatched() {
        var node = NodeObservation(name: "n", labels: ["a": "1", "b": "other", "theirs": "x"], resourceVersion: "5")
        let recorded: JSONValue = ["slipway.dev/labels": "a,b", "slipway.dev/taints": "k=v:NoExecute"]
        #expect(
            NodePatch.definition(definition, on: node) == [
                "metadata": ["labels": ["b": "2"], "annotations": recorded, "resourceVersion": "5"],
                "spec": [
                    "podCIDR": "10.244.3.0/24", "podCIDRs": ["10.244.3.0/24"],
                    "taints": [["key": "k", "effect": "NoExecute", "value": "v"]],
                ],
            ])
        node.labels["b"] = "2"
        node.annotations = definition.annotations
        node.podCIDR = "10.244.3.0/24"
        #expect(NodePatch.definition(definition, on: node)?["metadata"] == ["resourceVersion": "5"])
        node.taints = definition.taints
        #expect(NodePatch.definition(definition, on: node) == nil)
    }

    /// The field is immutable once set. Patching it would fail forever and hide the real cause.
    @Test func existingPodRangeIsNeverPatched() {
        let node = NodeObservation(
            name: "n", podCIDR: "10.244.9.0/24", labels: definition.labels, annotations: definition.annotations, taints: definition.taints)
        #expect(NodePatch.definition(definition, on: node) == nil)
    }

    /// Labels and taints that were removed from the spec are removed from the node, unless Slipway didn't set them.
    @Test func staleManagedLabelsAndTaintsAreRemoved() {
        let old = DesiredNode(
            podCIDR: definition.podCIDR, labels: ["a": "1", "b": "2", "old": "x"],
            taints: definition.taints + [Taint(key: "old", effect: .noSchedule)])
        let theirs = Taint(key: "theirs", effect: .noSchedule)
        var node = NodeObservation(
            name: "n", podCIDR: "10.244.3.0/24", labels: old.labels.merging(["theirs": "x"]) { $1 }, annotations: old.annotations,
            taints: old.taints + [theirs], resourceVersion: "5")
        let patch = NodePatch.definition(definition, on: node)
        #expect(patch?["metadata"]?["labels"] == ["old": .null])
        #expect(patch?["metadata"]?["annotations"] == ["slipway.dev/labels": "a,b", "slipway.dev/taints": "k=v:NoExecute"])
        #expect(
            patch?["spec"]?["taints"] == [
                ["key": "k", "effect": "NoExecute", "value": "v"], ["key": "theirs", "effect": "NoSchedule"],
            ])
        node.annotations = [:]
        #expect(NodePatch.definition(definition, on: node)?["spec"] == nil, "without the annotations their owner is unknown")
    }

    /// If the API server was down, the plan can't see what a roll left behind. An admitted node must accept pods anyway.
    @Test func admissionRemovesCordonAndTaintLeftByARoll() {
        let node = NodeObservation(
            name: "n", annotations: [DesiredNode.cordonAnnotation: "run"], taints: [DesiredNode.startupTaint, DesiredNode.leavingTaint],
            unschedulable: true, resourceVersion: "5")
        #expect(
            NodePatch.open(node) == [
                "metadata": ["annotations": [DesiredNode.cordonAnnotation: .null], "resourceVersion": "5"],
                "spec": ["unschedulable": false, "taints": []],
            ])
        var theirs = node
        theirs.annotations = [:]
        theirs.taints = []
        #expect(NodePatch.open(theirs) == nil, "a foreign cordon is kept")
    }

    /// Load balancers route to cordoned nodes too.
    @Test func releasedNodeRejoinsLoadBalancers() {
        let label = DesiredNode.excludeFromLoadBalancersLabel
        var node = NodeObservation(name: "n", unschedulable: true, resourceVersion: "5")
        #expect(
            NodePatch.cordoned(node, run: "r", isExcludedFromLoadBalancers: true) == [
                "metadata": ["labels": [label: "leaving"], "resourceVersion": "5"]
            ], "a foreign cordon is not taken over")
        #expect(NodePatch.cordoned(node, run: "r", isExcludedFromLoadBalancers: false) == nil)
        node.labels[label] = "leaving"
        #expect(NodePatch.released(node) == ["metadata": ["labels": [label: .null], "resourceVersion": "5"]])
        node.labels[label] = ""
        #expect(NodePatch.released(node) == nil, "Slipway didn't set this label")
        #expect(NodePatch.cordoned(node, run: "r", isExcludedFromLoadBalancers: true) == nil)
    }

    @Test func foreignTaintsAreKept() {
        let theirs = Taint(key: "theirs", effect: .preferNoSchedule)
        let node = NodeObservation(
            name: "n", podCIDR: "10.244.3.0/24", labels: definition.labels, taints: [theirs, DesiredNode.startupTaint], resourceVersion: "5"
        )
        #expect(NodePatch.definition(definition, on: node)?["spec"]?["taints"]?.elements.count == 3)
        #expect(
            NodePatch.open(node) == [
                "metadata": ["resourceVersion": "5"], "spec": ["taints": [["key": "theirs", "effect": "PreferNoSchedule"]]],
            ])
        var without = node
        without.taints = [theirs]
        #expect(NodePatch.open(without) == nil)
    }
}

@Suite struct APIConnectionTests {
    private func connection(
        _ urls: Urls, log: CallLog = CallLog(), clock: TestClock = TestClock(start: Sample.start)
    ) throws -> APIConnection {
        APIConnection(secretsCache: try Sample.secretsCache(), run: clock.context) { endpoint in
            urls.add(endpoint.url)
            return FakeClusterAccess(log: log)
        }
    }

    private final class Urls: Sendable {
        private let list = Mutex<[String]>([])
        func add(_ url: String) { list.withLock { $0.append(url) } }
        var all: [String] { list.withLock { $0 } }
    }

    @Test func clientIsReusedUntilTheAddressChanges() async throws {
        let urls = Urls()
        let log = CallLog()
        let connection = try connection(urls, log: log)
        var state = Fixtures.state([])
        _ = try await connection.access(state)
        _ = try await connection.access(state)
        #expect(urls.all == ["https://100.96.8.2:6443"])
        state.network?.apiAddress = "100.96.8.3"
        _ = try await connection.access(state)
        #expect(urls.all == ["https://100.96.8.2:6443", "https://100.96.8.3:6443"])
        #expect(log.all == [], "running steps still use the old client")
        await connection.close()
        #expect(log.all == ["api.close", "api.close"])
        _ = try await connection.access(state)
        #expect(urls.all.count == 3, "a new client is created after a close")
    }

    /// A run with many machines can outlast the client certificate.
    @Test func clientIsRecreatedBeforeItsCertificateExpires() async throws {
        let (urls, log, clock) = (Urls(), CallLog(), TestClock(start: Sample.start))
        let connection = try connection(urls, log: log, clock: clock)
        let state = Fixtures.state([])
        _ = try await connection.access(state)
        try await clock.context.sleep(.seconds(3 * 3600 - 1))
        _ = try await connection.access(state)
        #expect(urls.all.count == 1)
        try await clock.context.sleep(.seconds(2))
        _ = try await connection.access(state)
        _ = try await connection.access(state)
        #expect(urls.all.count == 2 && log.all.isEmpty, "running steps still use the old client")
        await connection.close()
        #expect(log.all == ["api.close", "api.close"])
    }

    @Test func accessFailsWithoutANetwork() async throws {
        let urls = Urls()
        let connection = try connection(urls)
        try await expectError(.failed) { _ = try await connection.access(Fixtures.state) }
        #expect(urls.all.isEmpty)
    }

    @Test func accessFailsWithoutSecrets() async throws {
        let connection = APIConnection(secretsCache: Sample.emptySecrets, run: TestClock().context) { _ in throw UnexpectedCall("connect") }
        try await expectError(.failed) { _ = try await connection.access(Fixtures.state([])) }
    }
}

@Suite struct ProgressTests {
    @Test func repeatedLinesAreReportedOnce() {
        let said = Mutex<[String]>([])
        let progress = ProgressOnChange { line in said.withLock { $0.append(line) } }
        for line in ["a", "a", "b", "a", "a"] { progress.report(line) }
        #expect(said.withLock { $0 } == ["a", "b", "a"])
    }
}
