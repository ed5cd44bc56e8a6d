import Foundation
import TestTiers
import Testing

/// Failures that hosts suffer over the years. Too slow for `make test`.
@Suite("HostsLongTests", .tier(.long), .serialized, .harness("hosts-long"), .needsMachines)
struct HostsLongTests {
    /// There is no spare, so each machine's host is known.
    private static let workers: [HostsMock.Host] = [.w1, .w2]

    @Test("a cluster survives hosts that are disconnected, rebooted, rolled, killed and reinstalled, and the loss of its store")
    func clusterSurvivesHostFailures() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane + Self.workers) { mock in
                let cluster = HostsCluster(mock: mock)
                var found = try await HostsBaseline(mock)
                try cluster.writeSpec(workers: Self.workers)
                try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0)
                try await cluster.expectHealthy(workers: Self.workers)
                let traffic = HostsTraffic(cluster: cluster)
                try await traffic.deploy()

                try await mock.cause(.reboot, .w1)
                try await cluster.expectHealthy(workers: Self.workers)
                try await traffic.respread()
                try await traffic.expectPodsReachEachOther(on: .w1, .w2)

                try await expectRollWithoutFailure(traffic)
                try await traffic.remove()
                try await expectCutSurvived(cluster.withDeadHost)
                try await expectStopAndStart(cluster)
                try await expectDeadWorkerComesBackAsNew(cluster.withDeadHost)
                try await expectControlPlaneRunsOnTwoHosts(cluster.withDeadHost)

                let old = try await cluster.machine(on: .w1)
                try await mock.cause(.reinstall, .w1)
                try await found.retake(at: .w1)
                try await cluster.update().expect(77).expectErrors(contain: try mock.fingerprint(.w1))
                try await found.expectUnchanged([.w1])
                try await expectJoinsAsNew(cluster, after: old)

                try await expectRecovered(cluster)
                try await expectDeletedAroundADeadHost(cluster.withDeadHost)
                try await found.expectUnchanged(mock.hosts)
            }
        }
    }

    @Test("three servers lose one, are recovered, updated and patched on two, and get it back with its volume")
    func deadHostIsRemovedAndReturnsWithItsVolume() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsMock.Host.controlPlane) { mock in
                try await DeadHostStory(cluster: HostsCluster(mock: mock, name: "rack")).run()
            }
        }
    }

    /// Rolls one machine at a time instead of using `--all`, because the client needs a host that stays up.
    private func expectRollWithoutFailure(_ traffic: HostsTraffic) async throws {
        let cluster = traffic.cluster
        let rolls: [([HostsMock.Host], HostsMock.Host)] = [(Self.workers, .cp1), (HostsMock.Host.controlPlane, .w2)]
        for (hosts, gate) in rolls {
            try await traffic.expectNoFailure(through: gate) {
                for host in hosts {
                    let machine = try await cluster.machine(on: host)
                    try await cluster.slipway("rolling-update", "cluster", cluster.name, "--machine", machine, "--yes").expect(0)
                }
            }
        }
        try await cluster.expectHealthy(workers: Self.workers)
    }

    private func expectCutSurvived(_ cluster: HostsCluster) async throws {
        try await cluster.mock.cause(.cut, .cp1)
        // A worker that had also lost the API would become not ready at about the same time.
        var sightings = 0
        _ = try await until(every: .seconds(2), "the node of the host that is cut off stays not ready") { () async throws -> Bool? in
            guard let ready = try? await cluster.readyNodes(asking: .cp2) else { return nil }
            try check(ready.isSuperset(of: Self.workers.map(\.address)), "only the nodes on \(ready.sorted()) are ready")
            if !ready.contains(HostsMock.Host.cp1.address) { sightings += 1 }
            return sightings > 7 ? true : nil
        }
        let machines = try await cluster.machines()
        try check(machines.count == 5, "the machines are \(machines.map(\.name))")
        try await cluster.slipway("update", "cluster", cluster.name).expect(0)
        try await cluster.mock.cause(.mend, .cp1)
        try await cluster.expectHealthy(workers: Self.workers)
    }

    private func expectStopAndStart(_ cluster: HostsCluster) async throws {
        try await cluster.slipway("stop", "cluster", cluster.name, "--yes").expect(0)
        for host in cluster.mock.hosts {
            let running = try await cluster.mock.on(host, "ps -e -o comm= | awk '/^(kube|etcd)/'")
            try check(running.isEmpty, "\(host.rawValue) still runs:\n\(running)")
        }
        try await cluster.slipway("start", "cluster", cluster.name, "--yes").expect(0)
        try await cluster.expectHealthy(workers: Self.workers)
    }

    private func expectDeadWorkerComesBackAsNew(_ cluster: HostsCluster) async throws {
        let old = try await cluster.machine(on: .w1)
        try await cluster.mock.cause(.kill, .w1)
        let warned = try await cluster.update().expect(0)
        try check(
            warned.errors.contains(old) || warned.errors.contains(HostsMock.Host.w1.address),
            "the unreachable host is not mentioned:\(warned.outputTail)")

        try cluster.writeSpec(workers: [.w2], count: 1)
        try await cluster.update().expect(0)
        try await cluster.expectHealthy(workers: [.w2])

        try await cluster.mock.cause(.boot, .w1)
        try await expectJoinsAsNew(cluster, after: old)
    }

    /// Removes a dead control plane host, restarts one of the other two, and lists the host again once it is back.
    private func expectControlPlaneRunsOnTwoHosts(_ cluster: HostsCluster) async throws {
        let two: [HostsMock.Host] = [.cp1, .cp2]
        try await cluster.mock.cause(.kill, .cp3)
        let start = ContinuousClock.now
        try await cluster.update().expect(69).expectErrors(contain: "set controlPlane.count to 2")
        try check(ContinuousClock.now - start < .seconds(120), "the update waited for the dead host")

        try cluster.writeSpec(controlPlane: two, workers: Self.workers, controlPlaneCount: 2)
        try await cluster.update().expect(0)
        let machine = try await cluster.machine(on: .cp2)
        try await cluster.slipway("rolling-update", "cluster", cluster.name, "--machine", machine, "--yes").expect(0)
        try await cluster.expectHealthy(controlPlane: two, workers: Self.workers)

        try await cluster.mock.cause(.boot, .cp3)
        try cluster.writeSpec(workers: Self.workers)
        try await cluster.update().expect(0)
        try await cluster.expectHealthy(workers: Self.workers)
    }

    /// Adds the first worker back with its current host key, and checks that it joins as a new machine.
    private func expectJoinsAsNew(_ cluster: HostsCluster, after old: String) async throws {
        try cluster.writeSpec(workers: Self.workers)
        try await cluster.update().expect(0)
        try await cluster.expectHealthy(workers: Self.workers)
        let new = try await cluster.machine(on: .w1)
        try check(new != old, "the host is still \(old)")
    }

    private func expectDeletedAroundADeadHost(_ cluster: HostsCluster) async throws {
        try await cluster.mock.cause(.kill, .w2)
        try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(69).expectErrors(contain: "--forget-machines")
        let forgotten = try await cluster.slipway("delete", "cluster", cluster.name, "--forget-machines", "--yes").expect(0)
        let uid = try unwrap(
            forgotten.errors.firstMatch(of: /--uid\s+([0-9a-f]{8})/), "nothing says how to clean it:\(forgotten.outputTail)"
        ).1
        try await cluster.mock.cause(.boot, .w2)
        try await cluster.slipway("delete", "cluster", cluster.name, "-f", cluster.specFile, "--uid", String(uid), "--yes").expect(0)
    }

    private func expectRecovered(_ cluster: HostsCluster) async throws {
        let before = try await cluster.machines().map(\.name).sorted()
        try FileManager.default.moveItem(atPath: cluster.store, toPath: "\(cluster.store)-lost")
        try await cluster.slipway("update", "cluster", cluster.name, "--recover", "-f", cluster.specFile).expect(0)
        let after = try await cluster.machines().map(\.name).sorted()
        try check(after == before, "the machines were \(before) and are \(after)")
        try await cluster.expectNothingToDo()
    }
}
