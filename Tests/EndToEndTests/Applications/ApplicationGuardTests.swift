import Foundation
import Glibc
import TestTiers
import Testing

/// Changes that would take an application down, on one cluster with two workers. Part of `make test-long`.
@Suite(
    "ApplicationGuardTests", .tier(.long), .serialized, .harness("application-guard"),
    .needsMachines)
struct ApplicationGuardTests {
    private static let name = TwoZoneCluster.name

    @Test("a resize in place waits for each worker's DaemonSet pod before it stops the next worker")
    func resizeInPlaceWaitsForDaemonSet() async throws {
        try await withCluster(restoring: "pools.nodes.update.strategy=replace") { cluster in
            let workers = try await cluster.workers()
            let archive = "\(cluster.harness.folder)/daemon.tar"
            try await PodImage.make(Self.daemonImage, of: cluster.harness.busybox, into: archive, cluster.harness)
            let image = Array(try Data(contentsOf: URL(filePath: archive)))
            for worker in workers {
                try await cluster.store.on(worker, of: Self.name, "ctr -n k8s.io images import - >/dev/null", input: image)
            }
            try await cluster.kubectl("apply", "-f", "-", input: Self.slowDaemon)
            let pods = try await ReadyPods(of: "daemon", in: cluster)
            try await set("pools.nodes.update.strategy=inPlace", in: cluster)
            let type = try await changeInstanceType(in: cluster)
            _ = try await until("both pods are ready") { try await pods.count() == 2 ? true : nil }

            try await pods.run("rolling-update", keeping: 1).expect(0)
            try check(try await pods.count() == 2, "the roll ended before the last pod was ready")
            try check(try await cluster.workers() == workers, "the workers were replaced")
            try check(try await instanceTypes(in: cluster) == [type, type], "not both workers are a \(type)")
        }
    }

    @Test("a NoExecute taint that would empty the only pool is previewed and refused")
    func taintThatEvictsPodsIsRefused() async throws {
        try await withCluster(restoring: "pools.nodes.taints=[]") { cluster in
            let preview = try await expectRefused(
                "pools.nodes.taints=[{key: dedicated, value: x, effect: NoExecute}]", cause: "taint", in: cluster)
            try check(preview.contains("dedicated"), "the preview doesn't name the taint:\n\(preview)")
        }
    }

    @Test("a pod limit below the number of running pods is previewed and refused")
    func limitThatEndsPodsIsRefused() async throws {
        try await withCluster(restoring: "pools.nodes.kubelet=") { cluster in
            try await expectRefused("pools.nodes.kubelet.maxPods=1", cause: "limit", in: cluster)
        }
    }

    @Test("a stopped roll that runs again keeps the application's last pod, and finishes once new pods can start")
    func repeatedRollKeepsLastPod() async throws {
        try await withCluster { cluster in
            try await cluster.kubectl("create", "configmap", "shop")
            try await cluster.kubectl("apply", "-f", "-", input: Self.shop)
            let pods = try await ReadyPods(of: "shop", in: cluster)
            _ = try await until("both pods are ready") { try await pods.count() == 2 ? true : nil }
            let original = try await pods.list().map(\.name)
            try await cluster.kubectl("delete", "configmap", "shop")
            let type = try await changeInstanceType(in: cluster)

            // Left alone, the roll would wait five minutes for the new pod. A second signal would end it without saving.
            var isInterrupted = false
            try await pods.run("rolling-update", keeping: 1) { program, current in
                guard !isInterrupted, current.contains(where: { !original.contains($0.name) }) else { return }
                isInterrupted = true
                program.send(SIGINT)
            }.expect(75)

            try await pods.run("rolling-update", keeping: 1, within: .seconds(420)).expect(77)
                .expectErrors(contain: "Deployment default/shop")

            try await cluster.kubectl("create", "configmap", "shop")
            _ = try await until("the new pod starts") { try await pods.count() == 2 ? true : nil }
            let finished = try await pods.run("rolling-update", keeping: 1).expect(0)
            try check((finished.output + finished.errors).contains("running before"), "there is no result:\(finished.outputTail)")
            try check(try await pods.count() == 2, "the roll ended before the last pod was ready")
            try check(try await instanceTypes(in: cluster) == [type, type], "the pool isn't two workers of type \(type)")
            try await cluster.expectSettled()
        }
    }

    @Test("validate names a node whose kubelet is stopped, and its drain doesn't wait for pods that can't terminate")
    func nodeWithoutKubeletIsDrained() async throws {
        try await withCluster { cluster in
            try await cluster.kubectl("apply", "-f", "-", input: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shop}\n")
            try await cluster.kubectl("apply", "-f", "-", input: Self.shop)
            let pods = try await ReadyPods(of: "shop", in: cluster)
            _ = try await until("both pods are ready") { try await pods.count() == 2 ? true : nil }
            let worker = try unwrap(try await cluster.workers().last, "the cluster has no worker")
            try await cluster.store.on(worker, of: Self.name, "systemctl stop kubelet")

            let report = try await cluster.store.slipway("validate", "cluster", Self.name, "-o", "json").expect(2).output
            try check(report.contains("2 of 3 nodes reachable; not checked: \(worker)"), "traffic doesn't name the node:\n\(report)")

            let type = try await changeInstanceType(in: cluster)
            try await pods.run("rolling-update", keeping: 1).expect(0).expectErrors(contain: "kubelet can't stop pods: not waiting for")
            try check(try await pods.count() == 2, "the roll ended before the last pod was ready")
            try check(try await instanceTypes(in: cluster) == [type, type], "the pool isn't two workers of type \(type)")
            try await cluster.expectSettled()
        }
    }

    // MARK: Steps

    /// Runs a test on the suite's cluster. Then deletes its workloads and restores the spec with `assignment`, even if the test failed.
    private func withCluster(
        restoring assignment: String? = nil, _ test: String = #function, _ body: (TwoZoneCluster) async throws -> Void
    ) async throws {
        let cluster = TwoZoneCluster(store: try unwrap(HarnessTrait.harness, "the suite has no harness").store("state"))
        func restore() async throws {
            try await cluster.kubectl("delete", "deployments,daemonsets", "--all", "--cascade=foreground")
            if let assignment { try await set(assignment, in: cluster) }
        }
        do {
            try await withHarness(test) { _ in
                try await cluster.create(workers: 2)
                try await body(cluster)
            }
        } catch {
            try? await restore()
            throw error
        }
        try await restore()
    }

    /// Checks that the preview names the application that `assignment` takes down, and that `update` refuses before it changes a node.
    /// - Returns: The preview's text.
    @discardableResult
    private func expectRefused(_ assignment: String, cause: String, in cluster: TwoZoneCluster) async throws -> String {
        struct Preview: Decodable {
            struct Outage: Decodable {
                struct Application: Decodable { var name: String }
                var application: Application
                var cause: String
                var needsConsent: Bool
            }
            var outages: [Outage]
        }
        // However these are spread, one worker has at least two.
        try await cluster.deploySteady(replicas: 4)
        let pods = try await ReadyPods(of: "steady", in: cluster)
        let before = try await describeWorkers(of: cluster)
        try await set(assignment, in: cluster)

        let preview = try await cluster.store.slipway("update", "cluster", Self.name).expect(0).output
        try check(preview.contains("default/steady"), "the preview doesn't name the application:\n\(preview)")
        let outages = try await cluster.store.slipway("update", "cluster", Self.name, "-o", "json").expect(0).json(Preview.self).outages
        try check(
            outages.contains { $0.application.name == "steady" && $0.cause == cause && $0.needsConsent }, "the outages are \(outages)")

        try await pods.run("update", keeping: 4).expect(77)
        let after = try await describeWorkers(of: cluster)
        try check(after == before, "the workers have changed from:\n\(before)\nto:\n\(after)")
        return preview
    }

    /// Returns the workers' taints, cordons and pod limits, and their kubelets' process IDs.
    private func describeWorkers(of cluster: TwoZoneCluster) async throws -> String {
        var text = try await cluster.kubectl(
            "get", "nodes", "-l", "slipway.dev/pool=nodes", "-o",
            #"jsonpath={range .items[*]}{.metadata.name} {.spec.taints} {.spec.unschedulable} {.status.capacity.pods}{"\n"}{end}"#)
        for worker in try await cluster.workers() {
            text += "\n" + (try await cluster.store.on(worker, of: Self.name, "systemctl show --property=MainPID kubelet"))
        }
        return text
    }

    private func set(_ assignment: String, in cluster: TwoZoneCluster) async throws {
        try await cluster.store.slipway("set", "cluster", Self.name, assignment).expect(0)
    }

    private func instanceTypes(in cluster: TwoZoneCluster) async throws -> [String] {
        try await cluster.store.nodes(Self.name).filter { $0.name.contains("-nodes-") }.map(\.type)
    }

    /// Sets an instance type that the workers don't have, and returns it.
    private func changeInstanceType(in cluster: TwoZoneCluster) async throws -> String {
        let type = try await instanceTypes(in: cluster).contains("local.small") ? "local.medium" : "local.small"
        try await set("pools.nodes.instanceType=\(type)", in: cluster)
        return type
    }

    // MARK: Workloads

    private static let daemonImage = "slipway.example/daemon:1"

    /// A DaemonSet whose pods need 25 seconds to become ready, also after a reboot.
    private static let slowDaemon = """
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: daemon}
        spec:
          selector: {matchLabels: {app: daemon}}
          template:
            metadata: {labels: {app: daemon}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: daemon
                  image: \(daemonImage)
                  imagePullPolicy: Never
                  command: [/bin/busybox, sh, -c, "/bin/busybox sleep 25; exec /bin/busybox httpd -f -p 8080"]
                  readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 10}

        """

    /// One pod on each worker. Without the ConfigMap `shop`, running pods continue and new ones can't start.
    private static let shop = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: shop}
        spec:
          replicas: 2
          selector: {matchLabels: {app: shop}}
          template:
            metadata: {labels: {app: shop}}
            spec:
              terminationGracePeriodSeconds: 1
              affinity:
                podAntiAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                    - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: shop}}}
              containers:
                - {name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never, envFrom: [{configMapRef: {name: shop}}]}

        """
}
