import ClusterModel
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Three control plane nodes in three zones and two pools, on real machines. The tests run in source order and share one cluster, which
/// each gets in a healthy state. In regular runs, the control plane shrinks before the tests of workers, which makes those cheaper.
@Suite(
    "HighAvailabilityTests", .serialized, .harness("high-availability"),
    .needsMachines)
struct HighAvailabilityTests {
    static let name = "ha"
    static let zones = ["local-a", "local-b", "local-c"]
    /// The longest allowed API outage, in seconds. The goal is two, but this allows for a busy two-core machine.
    static let longestGap = 15.0

    /// The points at which to kill the create, in the order they occur.
    private static let moments = [
        Moment("after the first mark, before etcd", .stepDone, "state/etcd-initialising", "mark-etcd"),
        Moment("while etcd forms", .stepProgress, "etcd/\(name)", "form-etcd", message: "starting"),
        Moment("when etcd is up, before the API servers", .stepDone, "etcd/\(name)", "form-etcd"),
        Moment("when one API server is up", .stepDone, "service/\(name)-control-plane-a-1/api", "start-services"),
    ]

    /// A point that follows all of `moments` in any create.
    private static let admission = Moment("while a node is admitted") { $0.kind == .stepStarted && $0.action == .admitNode }

    /// The other tests use this cluster, whose create was killed four times.
    @Test(
        "after four kills, create builds three etcd-clustered control plane nodes in three zones, and two labelled pools"
    )
    func killedCreateBuildsThreeControlPlaneNodes() async throws {
        try await withHarness { harness in
            let create = try HACluster.createArguments(on: harness)
            let store = harness.store("state")
            for (number, moment) in Self.moments.enumerated() {
                try await store.kill(at: moment, or: Self.moments.dropFirst(number + 1) + [Self.admission], create)
            }
            try await harness.run(harness.binary, create, environment: store.environment).expect(0)
            let again = try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
            try check((again.output + again.errors).contains("no changes"), "create left something to do:\(again.outputTail)")
            try await store.expectHealthy(Self.name, wait: "8m")

            let cluster = try await HACluster.sharedCluster(on: harness)
            let machines = cluster.machines
            let names = ["control-plane-a-1", "control-plane-b-2", "control-plane-c-3", "heavy-a-1"]
            let expected: [String] = names.map { "\(Self.name)-\($0)" } + Array(HACluster.workers.dropLast())
            try check(machines.map(\.name).sorted() == expected, "the machines are \(machines.map(\.name))")
            let controlPlane = machines.filter { $0.role == "control-plane" }
            try check(Set(controlPlane.map(\.zone)) == Set(Self.zones), "the control plane nodes are in \(controlPlane.map(\.zone))")
            let running = try await cluster.host().leaders().keys.sorted()
            try check(running == machines.map(\.name).sorted(), "these run on the host: \(running)")
            for controlPlaneNode in controlPlane {
                let listed = try await cluster.on(controlPlaneNode.name, Self.etcdctl("member list | wc -l"))
                try check(listed.trimmingCharacters(in: .whitespacesAndNewlines) == "3", "\(controlPlaneNode.name) lists \(listed) members")
            }
            let heavy = try await cluster.kubectl(
                "get", "nodes", "-l", "example.com/heavy=memory", "-o", "jsonpath={.items[*].metadata.name}")
            try check(heavy == "ha-heavy-a-1", "the node of the memory-heavy pool is: \(heavy)")
            let holders = try await cluster.holders()
            try check(holders.count == 1, "the API's address is on \(holders)")
        }
    }

    @Test("every node's allocatable resources are its instance type's, minus the reserved share")
    func allocatableMatchesInstanceType() async throws {
        try await withHACluster { cluster in
            let nodes = try await cluster.store.expectAllocatable(Self.name)
            try check(Set(nodes.map(\.type)) == ["local.small", "local.medium"], "the types are \(nodes.map(\.type))")
        }
    }

    @Test("a pod that fills a node gets nothing killed, and a pod over its own limit is the only one killed", .tier(.long))
    func onlyPodOverItsLimitIsKilled() async throws {
        try await withHACluster { cluster in
            let node = try unwrap(
                try await cluster.store.nodes(Self.name).first { $0.name == "ha-nodes-a-1" }, "ha-nodes-a-1 is not a node")
            let pods = MemoryPods(store: cluster.store, cluster: Self.name)
            try await pods.bring(to: node.name)
            let services = "systemctl show --property=Id,MainPID,NRestarts containerd kubelet kube-proxy ssh systemd-journald dbus"
            let before = try await cluster.on(node.name, services)
            // The kernel would kill this pod first, because it requests nothing.
            try await pods.start("bystander", on: node.name, requests: "", limits: "", holds: 1)
            try await pods.expectHeld("bystander")
            // On a full node, this pod would exceed the allocatable memory, and kubelet might evict the bystander. So it runs first.
            try await pods.start("greedy", on: node.name, requests: "memory: 0", limits: "memory: 64Mi", holds: 256)
            let greedy = try await until("the pod over its limit ends") {
                let state = try await pods.state("greedy")
                // The pod's phase lags behind its container's state.
                return state.contains("terminated") && !state.hasPrefix("Running ") ? state : nil
            }
            try check(greedy.hasPrefix("Failed ") && greedy.contains("OOMKilled"), "the pod over its limit ended as: \(greedy)")
            let all = "cpu: \(node.milliCPUs)m, memory: \(node.memory)"
            // The rest of its limit is for its pause container and page tables.
            try await pods.start("full", on: node.name, requests: all, limits: all, holds: node.memory >> 20 - 16)
            try await pods.expectHeld("full")
            // Wait longer than kubelet's eviction check interval.
            try await Task.sleep(for: .seconds(15))
            for name in ["bystander", "full"] {
                let state = try await pods.state(name)
                try check(state.hasPrefix("Running ") && state.contains("running"), "the pod \(name) is \(state)")
            }
            let after = try await cluster.on(node.name, services)
            try check(after == before, "services of \(node.name) were restarted:\n\(before)\nnow:\n\(after)")
            try await cluster.store.expectHealthy(Self.name)
            _ = try await cluster.kubectl("delete", "pod", "bystander", "full", "greedy", "--wait=true")
        }
    }

    /// In regular runs, the next test kills the holder, and `UpgradeTests` stops its API server.
    @Test("the API stays available at its address when the holder's API server or etcd stops", .tier(.long))
    func apiAddressFailsOver() async throws {
        try await withHACluster { cluster in
            // systemd restarts a service that was killed, but not one that was stopped.
            let damages: [(what: String, script: String, needsUpdate: Bool)] = [
                ("stopped API server", "systemctl stop kube-apiserver", true),
                ("killed API server", "systemctl kill --signal=KILL kube-apiserver", false),
                ("stopped etcd", "systemctl stop etcd", true),
            ]
            for (what, damage, needsUpdate) in damages {
                let holder = try await cluster.holder()
                let probe = try await APIProbe.during(Self.name, on: cluster.harness) {
                    try await cluster.on(holder, damage)
                    _ = try await until("a control plane node other than \(holder) holds the address") {
                        () -> Bool? in
                        let now = try await cluster.holders()
                        return now.count == 1 && now != [holder] ? true : nil
                    }
                }
                cluster.harness.say("\(what) on \(holder)")
                try check(probe.longestGap < Self.longestGap, "\(what): the API was unavailable for \(probe.longestGap) s")
                if needsUpdate {
                    try await cluster.repair()
                } else {
                    try await cluster.store.expectHealthy(Self.name, wait: "8m")
                }
            }
        }
    }

    @Test("the API survives a killed control plane machine, and update --yes restarts it without an outage")
    func apiSurvivesDeadControlPlaneNode() async throws {
        try await withHACluster { cluster in
            let holder = try await cluster.holder()
            let leader = try unwrap(try await cluster.host().leaders()[holder], "\(holder) has no process 1")
            let machine = try unwrap(cluster.machines.first { $0.name == holder }, "\(holder) is not a machine")
            let probe = try await APIProbe.during(Self.name, on: cluster.harness) {
                kill(leader, SIGKILL)
                _ = try await until("a control plane node other than \(holder) holds the address") { () -> Bool? in
                    try await cluster.holders(except: holder).count == 1 ? true : nil
                }
                // The machine's processes exit one by one, and the one that holds the address may be first.
                try await EndToEndTests.expectStopped(machine, of: cluster.store)
                try await cluster.store.expectProblem(Self.name, at: "machine/\(holder)")
            }
            try check(probe.longestGap < Self.longestGap, "the API was unavailable for \(probe.longestGap) s")
            let coming = try await APIProbe.during(Self.name, on: cluster.harness) { try await cluster.repair() }
            try check(
                coming.longestGap < Self.longestGap,
                "while the control plane node came back the API was unavailable for \(coming.longestGap) s")
        }
    }

    /// Checks that with one zone disconnected, the others accept writes and validate reports the loss. Writes are retried, because a
    /// request in flight while the address moves may be reset.
    private func expectWrites(_ cluster: HACluster, without zone: String, holder: String) async throws {
        _ = try await until("a control plane node of another zone holds the address") { () -> Bool? in
            try await cluster.holders(except: holder).count == 1 ? true : nil
        }
        let name = "written-without-\(zone)"
        _ = try await until("something can be written without \(zone)") { () -> Bool? in
            if (try? await cluster.kubectl("create", "configmap", name)) != nil { return true }
            return (try? await cluster.kubectl("get", "configmap", name)).map { _ in true }
        }
        let report = try await cluster.store.validate(Self.name)
        try check(report.problems.contains { $0.address == "host/\(holder)" }, "validate does not mention \(holder):\(report.text)")
    }

    @Test("two of three control plane nodes keep serving while a zone is disconnected, and the cluster recovers afterwards", .tier(.long))
    func clusterSurvivesLossOfZone() async throws {
        try await withHACluster { cluster in
            let holder = try await cluster.holder()
            let zone = try unwrap(cluster.machines.first { $0.name == holder }?.zone, "\(holder) has no zone")
            let lost = cluster.machines.filter { $0.zone == zone }
            let probe = try await APIProbe.during(Self.name, on: cluster.harness) {
                try await cluster.links(of: lost, "down")
                do {
                    try await expectWrites(cluster, without: zone, holder: holder)
                } catch {
                    // Later tests share this cluster.
                    try await cluster.links(of: lost, "up")
                    throw error
                }
                try await cluster.links(of: lost, "up")
            }
            try check(probe.longestGap < Self.longestGap, "the API was unavailable for \(probe.longestGap) s")
            try await cluster.store.expectHealthy(Self.name, wait: "8m")
            let holders = try await cluster.holders()
            try check(holders.count == 1, "after the zone came back the address is on \(holders)")
            _ = try await cluster.kubectl("get", "configmap", "written-without-\(zone)")
        }
    }

    @Test("a lost control plane node is removed from etcd and replaced by one with a new name")
    func lostControlPlaneNodeIsReplaced() async throws {
        try await withHACluster { cluster in
            let expected = ["a-4", "b-2", "c-3"].map { "\(Self.name)-control-plane-\($0)" }
            try await cluster.controlPlane.expectReplaced("\(Self.name)-control-plane-a-1", leaving: expected)
        }
    }

    @Test("three control plane nodes shrink to one, keeping the API and its data", .tier(.sampled))
    func controlPlaneShrinksFromThreeToOne() async throws {
        try await withHACluster { cluster in
            let left = try await cluster.controlPlane.scale(to: 1)
            try check(cluster.machines.map(\.name).contains(left[0]), "\(left[0]) is a new machine")
            // In regular runs, `HostsClusterTests` grows a control plane.
            guard TestDepth.isLong else { return }
            let before = try await cluster.uptimes(of: left)
            _ = try await cluster.controlPlane.scale(to: 3)
            try check(try await cluster.uptimes(of: left) == before, "something on \(left) was restarted")
        }
    }

    @Test("pods select a pool by its label, and pending pods start on a worker that update adds")
    func podsAreScheduledByLabelAndOnNewWorker() async throws {
        try await withHACluster { cluster in
            let workload = SpreadPods(cluster: cluster)
            let count = HACluster.workers.count
            try await workload.deploy(replicas: count, running: count - 1, heavy: true)
            let places = try await workload.nodes()
            try check(places.heavy == ["ha-heavy-a-1"], "the memory-heavy pod is on \(places.heavy)")
            try check(places.spread.count == count - 1, "expected one pod per node, with one more pending: \(places.spread)")
            let others = try await cluster.uptimes()
            let update = ["update", "cluster", Self.name, "-f", try cluster.specFile(workers: count), "--yes"]
            // Kill the update twice, then run it again.
            for moment in [
                Moment("when the machine is created") { $0.kind == .stepDone && $0.action == .createMachine },
                Moment("while its node is admitted") { $0.kind == .stepStarted && $0.action == .admitNode },
            ] { try await cluster.store.kill(at: moment, update) }
            try await cluster.harness.run(cluster.harness.binary, update, environment: cluster.store.environment).expect(
                0)
            try check(try await cluster.store.machines(Self.name).count == cluster.machines.count + 1, "a worker was created twice")
            _ = try await until("the pod that waited runs on the new worker") { () -> Bool? in
                try await workload.nodes().spread.contains(HACluster.workers[count - 1]) ? true : nil
            }
            try check(try await cluster.uptimes(of: Array(others.keys)) == others, "adding a worker restarted something elsewhere")
            try await cluster.store.expectHealthy(Self.name, wait: "8m")
        }
    }

    @Test("a dead worker's pods run elsewhere", .tier(.long))
    func deadWorkersPodsAreRescheduled() async throws {
        try await withHACluster { cluster in
            let workload = SpreadPods(cluster: cluster)
            try await workload.deploy(replicas: 1, running: 1, heavy: false)
            let place = try unwrap(try await workload.nodes().spread.first, "the pod runs nowhere")
            kill(try unwrap(try await cluster.host().leaders()[place], "\(place) has no process 1"), SIGKILL)
            let began = ContinuousClock.now
            let next = try await until("the pod of \(place) runs elsewhere") {
                try await workload.nodes().spread.first { $0 != place }
            }
            cluster.harness.say("the pod of \(place) ran on \(next) after \(text(seconds(since: began)))")
            try await cluster.fix()
        }
    }

    @Test("stop shuts down every machine, and start brings the cluster back with its data", .tier(.long))
    func stopAndStartKeepData() async throws {
        try await withHACluster { cluster in
            _ = try await cluster.kubectl("create", "configmap", "slept")
            try await cluster.store.slipway("stop", "cluster", Self.name, "--yes").expect(0)
            let stopped = try await cluster.store.machines(Self.name)
            try check(stopped.allSatisfy { $0.status == "stopped" }, "after stop the machines are \(stopped.map(\.status))")
            let report = try await cluster.store.validate(Self.name)
            try check(
                report.problems.contains { $0.remedy.contains("slipway start cluster \(Self.name)") },
                "validate does not say how to start it:\(report.text)")
            try await cluster.store.slipway("start", "cluster", Self.name, "--yes").expect(0)
            try await cluster.store.expectHealthy(Self.name, wait: "8m")
            _ = try await cluster.kubectl("get", "configmap", "slept")
        }
    }

    @Test("a pool moves to another instance type, two workers at once, and no request fails", .tier(.sampled))
    func noRequestFailsDuringRoll() async throws {
        try await withHACluster { cluster in
            _ = try await cluster.kubectl("delete", "deployment", "spread", "heavy", "--ignore-not-found")
            try await cluster.expectRollWithoutFailure()
        }
    }

    @Test("delete removes everything, even if it is killed while deleting machines and the network")
    func killedDeleteRemovesEverything() async throws {
        try await withHACluster { cluster in
            let host = try await cluster.host()
            let moments = [
                Moment("while machines are deleted") { $0.kind == .stepStarted && $0.action == .deleteMachine },
                Moment("when a machine is deleted") { $0.kind == .stepDone && $0.action == .deleteMachine },
                Moment("while the network is deleted") { $0.kind == .stepStarted && $0.action == .deleteNetwork },
            ]
            var isDone = false
            for (number, moment) in moments.enumerated() where !isDone {
                let later = Array(moments.dropFirst(number + 1))
                isDone = try await !cluster.store.kill(at: moment, or: later, ["delete", "cluster", Self.name, "--yes"])
            }
            try await cluster.store.slipway("delete", "cluster", Self.name, "--yes").expect(isDone ? 66 : 0)
            try await EndToEndTests.expectNothing(host, cluster.harness)
        }
    }

    static func etcdctl(_ command: String) -> String {
        """
        ETCDCTL_API=3 etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt \
        --cert=/etc/kubernetes/pki/etcd/client.crt --key=/etc/kubernetes/pki/etcd/client.key \(command)
        """
    }

    private func withHACluster(_ name: String = #function, _ body: (HACluster) async throws -> Void) async throws {
        try await withHarness(name) { harness in try await body(try await HACluster.sharedCluster(on: harness)) }
    }
}
