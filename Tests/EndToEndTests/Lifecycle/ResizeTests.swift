import Foundation
import Glibc
import TestTiers
import Testing

/// Resizes that the rig also tests, on real machines with real kubelets.
@Suite("ResizeTests", .tier(.long), .serialized, .harness("resize"), .needsMachines)
struct ResizeTests {
    private static let name = TwoZoneCluster.name

    @Test("a resize of two pools keeps a quorum, refuses a size that is too small, and holds a rerun to the first run")
    func resizesKeepApplications() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 2)
            try await cluster.store.slipway("create", "pool", Self.name, "other", "--count", "1", "--yes").expect(0)
            try await growWithQuorumAndStrictSpread(cluster)
            try await shrinkBelowRequests(cluster)
            try await rerunAfterKill(cluster)
        }
    }

    private func growWithQuorumAndStrictSpread(_ cluster: TwoZoneCluster) async throws {
        let apart = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{\(Self.term("db"))}]}}"
        let members = try await deploy("db", kind: "StatefulSet", replicas: 3, pod: [apart], in: cluster)
        let spread = "topologySpreadConstraints: [{\(Self.term("web")), maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]"
        let web = try await deploy("web", replicas: 4, pod: [spread, "nodeSelector: {slipway.dev/pool: nodes}"], in: cluster)
        try await set(["nodes.instanceType=local.medium", "other.instanceType=local.medium"], in: cluster)

        try await members.run("rolling-update", keeping: 2, within: .seconds(600)).expect(0)
        let counts = [try await members.count(), try await web.count()]
        try check(counts == [3, 4], "the roll ended with \(counts) ready pods")
        try await cluster.kubectl("delete", "statefulsets,deployments", "--all", "--cascade=foreground")
    }

    private func shrinkBelowRequests(_ cluster: TwoZoneCluster) async throws {
        let workers = try await cluster.workers()
        try await cluster.kubectl("create", "priorityclass", "high", "--value=1000")
        let pool = "nodeSelector: {slipway.dev/pool: nodes}"
        let pay = try await deploy("pay", replicas: 1, memory: "3Gi", pod: [pool, "priorityClassName: high"], in: cluster)
        let blog = try await deploy("blog", replicas: 3, memory: "1Gi", pod: [pool], in: cluster)

        try await set(["nodes.instanceType=local.small"], in: cluster)
        try await pay.run("rolling-update", keeping: 1).expect(77).expectErrors(contain: "default/pay")
        try await set(["nodes.instanceType=local.medium", "nodes.count=1"], in: cluster)
        try await blog.run("update", keeping: 3).expect(77).expectErrors(contain: "default/blog")
        try check(try await cluster.workers() == workers, "a refused command changed the workers")
        try await set(["nodes.count=2"], in: cluster)
        try await cluster.kubectl("delete", "deployments", "--all", "--cascade=foreground")
    }

    private func rerunAfterKill(_ cluster: TwoZoneCluster) async throws {
        try await cluster.kubectl("create", "configmap", "solo")
        let solo = try await deploy(
            "solo", kind: "StatefulSet", replicas: 1, pod: ["nodeSelector: {slipway.dev/pool: other}"],
            container: "envFrom: [{configMapRef: {name: solo}}]",
            in: cluster)
        let machine = try unwrap(try await cluster.workers().first { $0.contains("-other-") }, "the pool has no machine")
        try await cluster.kubectl("delete", "configmap", "solo")
        try await set(["other.instanceType=local.small"], in: cluster)
        _ = try await solo.run("rolling-update", keeping: 0) { program, pods in
            if program.isRunning, !pods.contains(where: \.isReady) { program.send(SIGKILL) }
        }

        // Left alone, the rerun would wait five minutes. A second signal would end it without saving.
        var isInterrupted = false
        try await solo.run("rolling-update", keeping: 0) { program, _ in
            guard !isInterrupted, program.errors.contains("waits another") else { return }
            isInterrupted = true
            program.send(SIGINT)
        }.expect(75).expectErrors(contain: "default/solo")
        try check(try await cluster.workers().contains(machine), "the rerun deleted \(machine) while its application was down")
        let report = try await cluster.store.slipway("validate", "cluster", Self.name, "-o", "json").expect(2).output
        try check(report.contains("0 of 1 pods of StatefulSet default/solo"), "validate doesn't name the application:\n\(report)")

        try await cluster.kubectl("create", "configmap", "solo")
        try await solo.run("rolling-update", keeping: 0).expect(0)
        try check(try await solo.count() == 1, "the roll ended before the pod was ready")
        try await cluster.expectSettled()
    }

    private func set(_ fields: [String], in cluster: TwoZoneCluster) async throws {
        for field in fields { try await cluster.store.slipway("set", "cluster", Self.name, "pools.\(field)").expect(0) }
    }

    private static func term(_ app: String) -> String { "topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: \(app)}}" }

    /// Creates an application of idle pods, and waits until they are ready.
    private func deploy(
        _ app: String, kind: String = "Deployment", replicas: Int, memory: String = "16Mi", pod: [String], container: String = "args: []",
        in cluster: TwoZoneCluster
    ) async throws -> ReadyPods {
        let idle = #"name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never, resources: {requests: {memory: \#(memory)}}"#
        let spec = (pod + ["terminationGracePeriodSeconds: 1", "containers: [{\(idle), \(container)}]"]).joined(separator: ", ")
        let manifest = """
            apiVersion: apps/v1
            kind: \(kind)
            metadata: {name: \(app)}
            spec:
              replicas: \(replicas)
              selector: {matchLabels: {app: \(app)}}
              template: {metadata: {labels: {app: \(app)}}, spec: {\(spec)}}

            """
        try await cluster.kubectl("apply", "-f", "-", input: manifest)
        let pods = try await ReadyPods(of: app, in: cluster)
        _ = try await until("the pods of \(app) are ready") { try await pods.count() == replicas ? true : nil }
        return pods
    }
}
