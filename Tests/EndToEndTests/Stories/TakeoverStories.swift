import Foundation

/// The ways in which this release first meets a cluster that an earlier one created.
struct TakeoverStories {
    private static let name = InheritedCluster.name

    let origin: InheritedCluster.Origin
    let provider: InheritedCluster.Provider

    func updateAndRestore() async throws {
        try await with("update") { cluster, harness in
            try await cluster.kubectl("create", "configmap", "before")
            try await cluster.slipway(.previous, "backup", "cluster", Self.name).expect(0)
            try await cluster.kubectl("create", "configmap", "after")
            let (containers, password) = (try await cluster.containers(), try await cluster.password())
            let starts = try await cluster.serviceStarts(.previous)
            let running = containers.ranges(of: "containerd://").count
            try check(running == (origin == .release02 ? 2 : 3) && starts.count == 10, "\(containers)\n\(starts)")

            let preview = try await cluster.slipway(.current, "update", "cluster", "-f", cluster.specFile).expect(0).output
            harness.say(preview)
            try await cluster.slipway(.current, "update", "cluster", "-f", cluster.specFile, "--yes").expect(0)
            try await cluster.expectSettled()
            let now = try await cluster.containers()
            try check(now == containers, "the pods were\n\(containers)\nand are\n\(now)")
            let restarted = try await cluster.serviceStarts(.current).filter { starts[$0.key] != $0.value }.keys
            harness.say("restarted: \(restarted.map { "\($0.name) on \($0.machine)" }.sorted())")
            for service in restarted {
                // Only the machine can tell which files differ, so the preview names no service.
                let isAnnounced = preview.split(separator: "\n").contains { $0.contains(service.machine) && $0.contains("restarting") }
                try check(isAnnounced, "the preview announces no restart on \(service.machine)")
                try check(service.name == "kubelet", "\(service.name) has restarted on \(service.machine), which the manual doesn't say")
            }

            try await cluster.slipway(.current, "restore", "cluster", Self.name, "--yes").expect(0)
            try await cluster.expectSettled()
            let names = try await cluster.kubectl("get", "configmaps", "-o", "name")
            try check(names.contains("configmap/before") && !names.contains("configmap/after"), "the restored cluster has \(names)")
            try check(try await cluster.password() == password, "the chart's password has changed")
            try await cluster.expectReleaseAndVolume(greeting: "first")
        }
    }

    func finishSavedPlan() async throws {
        try await with("plan") { cluster, _ in
            let (worker, password) = (try await cluster.machines(.previous).worker, try await cluster.password())
            try cluster.writeSpec(greeting: "second", movesWorker: true)
            try await cluster.slipway(.previous, "plan", "cluster", "-f", cluster.specFile, "--reconcile", "--out", cluster.planFile)
                .expect(0)
            try await cluster.killDuringRoll("apply", cluster.planFile)

            try await cluster.slipway(.current, "apply", cluster.planFile, "--yes").expect(0)
            try await expectChanged(cluster, formerWorker: worker.name, password: password)
        }
    }

    func finishApply() async throws {
        try await with("apply") { cluster, _ in
            let worker = try await cluster.machines(.previous).worker
            let password = try await cluster.password()
            try cluster.writeSpec(greeting: "second", movesWorker: true)
            try await cluster.killDuringRoll("apply", "-f", cluster.specFile)

            try await cluster.slipway(.current, "apply", "-f", cluster.specFile, "--yes").expect(0)
            try await expectChanged(cluster, formerWorker: worker.name, password: password)
        }
    }

    func finishRollingUpdate() async throws {
        try await with("roll") { cluster, _ in
            let (worker, starts) = (try await cluster.machines(.previous).worker, try await cluster.serviceStarts(.previous))
            try await cluster.killDuringRoll("rolling-update", "cluster", Self.name, "--pool", "nodes", "--force")
            // A local worker has a successor by now, and a host is changed in place.
            let successor = try await cluster.machines(.previous).first { $0.role == "worker" && $0.name != worker.name }
            try check((successor == nil) == (provider == .hosts), "the successor is \(successor?.name ?? "missing")")

            try await cluster.slipway(.current, "rolling-update", "cluster", Self.name, "--pool", "nodes", "--force", "--yes").expect(0)
            try await cluster.expectSettled()
            let workers = try await cluster.machines(.current).filter { $0.role == "worker" }.map(\.name)
            try check(workers == [(successor ?? worker).name], "the workers are \(workers)")
            let kubelet = InheritedCluster.Service(machine: worker.name, name: "kubelet")
            let now = try await cluster.serviceStarts(.current)
            try check(now[kubelet] != starts[kubelet], "the old kubelet still runs")
        }
    }

    /// Checks that the cluster has the second greeting and another worker, and has kept its data.
    private func expectChanged(_ cluster: InheritedCluster, formerWorker: String, password: String) async throws {
        let workers = try await cluster.machines(.current).filter { $0.role == "worker" }.map(\.name)
        try check(workers.count == 1 && workers != [formerWorker], "the workers are \(workers)")
        try await cluster.expectSettled()
        let values = try await cluster.kubectl("get", "serviceaccount/shop", "-o", "jsonpath={.metadata.annotations.values}")
        try check(values == "second file chart", "the chart's values are: \(values)")
        try check(try await cluster.password() == password, "the chart's password has changed")
        try await cluster.expectReleaseAndVolume(greeting: "second")
    }

    private func with(_ story: String, _ body: (InheritedCluster, Harness) async throws -> Void) async throws {
        try await withHarness("\(story)-\(provider)") { harness in
            try await InheritedCluster.with(provider, from: origin, harness) { try await body($0, harness) }
        }
    }
}
