import ClusterModel
import Foundation
import TestSupport

extension HACluster {
    /// Kills pods instead of letting the drain move them, to prove that the measurement detects failures.
    private static var breaksDrains: Bool { Setup.environment["SLIPWAY_TEST_BROKEN_DRAIN"] != nil }

    /// How long the route to a new machine's pods is missing, in seconds.
    private static let routeDelay = 20.0

    /// Rolls the workers under continuous load, with one route delayed and two drains at once. Long runs then resize the three control
    /// plane nodes. In regular runs, `UpgradeTests` replaces the holder of the API's address under load.
    func expectRollWithoutFailure() async throws {
        // An earlier test has usually added the last worker.
        let count = Self.workers.count
        if machines.count(where: { $0.name.contains("-nodes-") }) != count {
            try await store.slipway("update", "cluster", Self.name, "-f", try specFile(workers: count), "--yes").expect(0)
        }
        let traffic = Traffic(store, cluster: Self.name, clients: "heavy")
        try await traffic.deploy()
        try await expectTooLarge()
        let old = try await names(in: "nodes")
        let oldControlPlane = try await names(in: "control-plane")
        let larger = try specFile(workers: count, type: "local.medium", controlPlaneType: TestDepth.isLong ? "local.medium" : "local.small")
        try await store.slipway("replace", "-f", larger).expect(0)
        let updated = try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try check((updated.output + updated.errors).contains("slipway rolling-update cluster"), "update does not mention the roll")
        try check(try await names(in: "nodes") == old, "update replaced machines")

        var rolls: [ProgramResult] = []
        let (all, fewest) = try await traffic.during {
            // By now, these include the clients' own route.
            let known = try await routes()
            let pool = try await store.slipway(
                "rolling-update", "cluster", Self.name, "--pool", "nodes", "--yes", "-o", "json"
            ) { program in
                guard Self.breaksDrains else {
                    try await delayRoute(program, besides: known, by: Self.routeDelay) {
                        try await requireAvailable(Traffic.replicas)
                    }
                    return try await releaseDrains(of: old, in: program)
                }
                try await program.reach(Moment("a drain begins") { $0.kind == .stepStarted && $0.action == .drainNode })
                let kills = "for pid in $(pidof traffic); do kill -9 $pid; done"
                for machine in old { try await store.on(machine, of: Self.name, kills) }
            }.expect(0)
            rolls.append(pool)
            guard TestDepth.isLong else { return }
            let probe = try await APIProbe.during(Self.name, on: harness) {
                let rolled = try await store.slipway(
                    "rolling-update", "cluster", Self.name, "--pool", "control-plane", "--yes", "-o", "json"
                ).expect(0)
                rolls.append(rolled)
            }
            try check(probe.longestGap < HighAvailabilityTests.longestGap, "the API was unavailable for \(probe.longestGap) s")
        }
        let counted = try RollReport.expectNoFailure(all, in: try RollReport.window(of: rolls), harness)
        try check(fewest >= Traffic.replicas - 1, "only \(fewest) pods were available")
        harness.say("never fewer than \(fewest) of \(Traffic.replicas) pods were available")
        let new = try await names(in: "nodes")
        try check(new.count == count && Set(new).isDisjoint(with: old), "the pool is now \(new)")
        let controlPlane = try await names(in: "control-plane")
        let gone = oldControlPlane.filter { !controlPlane.contains($0) }
        let replaced: [String] = TestDepth.isLong ? oldControlPlane : []
        // Each replacement is in the same zone, so the names differ only in their last digit.
        let areInPlace = controlPlane.map { String($0.dropLast()) } == oldControlPlane.map { String($0.dropLast()) }
        try check(gone == replaced && areInPlace, "the control plane nodes are now \(controlPlane)")
        let places = try await store.kubectl(
            Self.name, "get", "pods", "-l", "app=web", "-o", "jsonpath={range .items[*]}{.metadata.name} {.spec.nodeName}{\"\\n\"}{end}"
        )
        let moved = Set(places.split(separator: "\n").compactMap { $0.split(separator: " ").first.map(String.init) })
        try check(counted.contains { moved.contains($0.pod) }, "no request was answered by a pod on a new machine")
        try await store.expectSettled(Self.name)
        try await expectLarger()
    }

    /// Changes the disruption budget of the traffic's server.
    private func requireAvailable(_ pods: Int) async throws {
        try await store.kubectl(
            Self.name, "patch", "poddisruptionbudget", "web", "--type=merge", "-p", #"{"spec":{"minAvailable":\#(pods)}}"#)
    }

    /// Waits until two nodes are being drained, and then lets them compete for a budget of one pod. Until then, the budget must allow no
    /// eviction, because the first drain would usually end before the second machine has joined.
    private func releaseDrains(of nodes: [String], in program: RunningProgram) async throws {
        var undrained = nodes
        for _ in 0..<2 {
            let drains = undrained.map { Moment("\($0) is drained", .stepStarted, "node/\($0)", "drain-node") }
            let reached = try await program.reach(drains)
            undrained.removeAll { reached.title == "\($0) is drained" }
        }
        let lines = try await store.kubectl(
            Self.name, "get", "nodes", "-l", "slipway.dev/pool=nodes", "-o",
            #"jsonpath={range .items[*]}{.metadata.name} {.spec.unschedulable}{"\n"}{end}"#
        ).split(separator: "\n")
        let cordoned: [String] = lines.filter { $0.hasSuffix(" true") }.map { String($0.dropLast(" true".count)) }
        try await requireAvailable(Traffic.replicas - 1)
        let drained: [String] = nodes.filter { !undrained.contains($0) }
        try check(cordoned == drained && lines.count == nodes.count + 2, "two workers are not replaced at once: \(lines)")
    }

    /// Checks that a pod stays pending if it requests more memory than any node has.
    private func expectTooLarge() async throws {
        try await store.expectAllocatable(Self.name)
        try await store.kubectl(
            Self.name, "apply", "-f", "-",
            input: """
                apiVersion: v1
                kind: Pod
                metadata: {name: large}
                spec:
                  terminationGracePeriodSeconds: 1
                  nodeSelector: {slipway.dev/pool: nodes}
                  containers:
                    - name: wait
                      image: slipway.invalid/pause:1
                      imagePullPolicy: Never
                      resources: {requests: {memory: 3Gi}}

                """)
        _ = try await until("the pod large waits for memory") { () -> Bool? in
            try await large().contains("Insufficient memory") ? true : nil
        }
    }

    /// Checks that the rolled nodes are larger, and that the pending pod now runs.
    private func expectLarger() async throws {
        let nodes = try await store.expectAllocatable(Self.name).filter { $0.name.contains("-nodes-") }
        try check(nodes.count == Self.workers.count && nodes.allSatisfy { $0.type == "local.medium" }, "the nodes are \(nodes)")
        _ = try await until("the pod large runs") { () -> Bool? in try await large().hasPrefix("Running") ? true : nil }
    }

    private func large() async throws -> String {
        try await store.kubectl(Self.name, "get", "pod", "large", "-o", "jsonpath={.status.phase} {.status.conditions[*].message}")
    }

    private func names(in pool: String) async throws -> [String] {
        try await store.machines(Self.name).map(\.name).filter { $0.hasPrefix("\(Self.name)-\(pool)-") }.sorted()
    }

    private func route(_ words: [String]) async throws -> String {
        let uid = try await host().uid
        return try await harness.run("ip", ["-n", "slw-\(uid)", "route"] + words).expect(0).output
    }

    /// Returns the routes of the cluster's router.
    private func routes() async throws -> Set<String> { Set(try await route(["show"]).split(separator: "\n").map(String.init)) }

    /// Simulates an eventually consistent cloud: removes the first route that the run sets, and restores it after a delay.
    /// - Parameters:
    ///   - known: The routes that existed before the run.
    ///   - meanwhile: Runs while the route is missing, when no drain can have started.
    private func delayRoute(
        _ program: RunningProgram, besides known: Set<String>, by seconds: Double, meanwhile: () async throws -> Void
    ) async throws {
        try await program.reach(Moment("a route is set") { $0.kind == .stepDone && $0.action == .setRoute })
        let late = try unwrap(try await routes().subtracting(known).first, "there is no new route")
        let words = late.split(separator: " ").map(String.init)
        _ = try await route(["del"] + words)
        harness.say("removed for \(text(seconds)): route \(late)")
        let end = ContinuousClock.now + .seconds(seconds)
        try await meanwhile()
        try await Task.sleep(until: end, clock: .continuous)
        _ = try await route(["add"] + words)
    }
}
