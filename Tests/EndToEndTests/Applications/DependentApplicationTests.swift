import Foundation
import TestSupport
import TestTiers
import Testing

/// Real probes and kubelets decide here what the rig's stand-in only imitates.
@Suite("DependentApplicationTests", .tier(.long), .serialized, .harness("dependent"), .needsMachines)
struct DependentApplicationTests {
    private static let name = TwoZoneCluster.name
    private static let image = "slipway.invalid/busybox:1"
    private static let startSeconds = 15

    @Test("a roll keeps an API up while its database moves, and waits for deploys before the plan and during the soak")
    func rollsKeepTheirPromise() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 1)
            let archive = "\(harness.folder)/busybox.tar"
            try await PodImage.make(Self.image, of: harness.busybox, into: archive, harness)
            try await cluster.store.slipway("load", "image", Self.name, archive, "--yes").expect(0)
            try await expectAPIOutlivesItsDatabase(in: cluster)
            try await cluster.kubectl("delete", "statefulset/db", "deployment/api", "--cascade=foreground")
            try await expectDeployBeforeThePlanCostsNothing(in: cluster)
            try await cluster.kubectl("delete", "deployment/blog", "--cascade=foreground")
            try await expectDeployDuringTheSoakIsAwaited(in: cluster)
        }
    }

    private func expectAPIOutlivesItsDatabase(in cluster: TwoZoneCluster) async throws {
        try await cluster.kubectl("create", "service", "clusterip", "db", "--tcp=8080")
        _ = try await deploy("db", kind: "StatefulSet", delay: 0, in: cluster)
        let api = try await deploy(
            "api", probe: "/bin/busybox timeout 1 /bin/busybox wget -qO- http://$DB_SERVICE_HOST:8080/hostname", in: cluster)
        let old = try unwrap(try await api.list().first?.name, "the API has no pod")
        try await set("instanceType=local.medium", in: cluster)
        var wasReplacedFirst = false
        try await api.run("rolling-update", keeping: 0) { _, pods in
            if pods.contains(where: { $0.name == old }), pods.contains(where: { $0.name != old && $0.isReady }) { wasReplacedFirst = true }
        }.expect(0)
        try check(wasReplacedFirst, "the API's old pod was gone before its new one was ready")
        let history = try await cluster.kubectl("rollout", "history", "deployment/api")
        try check(history.contains("Slipway moved the pod off"), "the history doesn't explain the move: \(history)")
        let head = try await creation(of: "db", in: cluster).timeIntervalSince(creation(of: "api", in: cluster))
        try check(head >= Double(Self.startSeconds), "the database was evicted \(head) seconds after the API's new pod was created")
    }

    private func expectDeployBeforeThePlanCostsNothing(in cluster: TwoZoneCluster) async throws {
        let blog = try await deploy("blog", in: cluster)
        try await set("instanceType=local.small", in: cluster)
        try await cluster.kubectl("set", "env", "deployment/blog", "RELEASE=2")
        try await blog.run("rolling-update", keeping: 1).expect(0)
    }

    private func expectDeployDuringTheSoakIsAwaited(in cluster: TwoZoneCluster) async throws {
        let web = try await deploy("web", replicas: 4, in: cluster)
        try await set("instanceType=local.medium", in: cluster)
        try await set("update.soak=20s", in: cluster)
        try await cluster.store.slipway("rolling-update", "cluster", Self.name, "--yes") { program in
            _ = try await until(within: .seconds(300), "the soak begins") { program.errors.contains("soaking for") ? true : nil }
            try await cluster.kubectl("set", "env", "deployment/web", "RELEASE=2")
            _ = try await until(within: .seconds(300), "the roll ends") { program.isRunning ? nil : true }
        }.expect(0).expectErrors(contain: "the soak starts again")
        try check(try await web.count() == 4, "the roll ended before the deploy")
    }

    private func set(_ field: String, in cluster: TwoZoneCluster) async throws {
        try await cluster.store.slipway("set", "cluster", Self.name, "pools.nodes.\(field)").expect(0)
    }

    private func creation(of app: String, in cluster: TwoZoneCluster) async throws -> Date {
        let text = try await cluster.kubectl("get", "pods", "-l", "app=\(app)", "-o", "jsonpath={.items[0].metadata.creationTimestamp}")
        return try Date(text, strategy: .iso8601)
    }

    private func deploy(
        _ app: String, kind: String = "Deployment", replicas: Int = 1, delay: Int = startSeconds, probe: String = "exit 0",
        in cluster: TwoZoneCluster
    ) async throws -> ReadyPods {
        let manifest = """
            apiVersion: apps/v1
            kind: \(kind)
            metadata: {name: \(app)}
            spec:
              replicas: \(replicas)
              selector: {matchLabels: {app: \(app)}}
              template:
                metadata: {labels: {app: \(app)}}
                spec:
                  terminationGracePeriodSeconds: 3
                  containers:
                    - name: main
                      image: "\(Self.image)"
                      imagePullPolicy: Never
                      command: [/bin/busybox, httpd, -f, -p, "8080", -h, /etc]
                      readinessProbe:
                        exec: {command: [/bin/busybox, sh, -c, "\(probe)"]}
                        initialDelaySeconds: \(delay)
                        periodSeconds: 1
                        timeoutSeconds: 5
                        failureThreshold: 1

            """
        try await cluster.kubectl("apply", "-f", "-", input: manifest)
        try await cluster.kubectl("rollout", "status", "\(kind)/\(app)", "--timeout=180s")
        return try await ReadyPods(of: app, in: cluster)
    }
}
