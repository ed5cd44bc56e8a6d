import Foundation
import TestSupport
import TestTiers
import Testing

/// The rig's kubelet pulls no image, so this needs real machines and a real registry.
@Suite("SinglePodTests", .tier(.long), .serialized, .harness("single-pod"), .needsMachines)
struct SinglePodTests {
    private static let name = TwoZoneCluster.name

    @Test("a deleted tag, a wrong secret and a foreign architecture each stop a roll while the old pod runs")
    func badImagesStopTheRoll() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 1)
            let machine = try unwrap(try await cluster.store.machines(Self.name).first?.address, "the machine has no address")
            try await ImageRegistry.serving(ImageRegistry(host: try await harness.hostAddress(for: machine)), harness) { registry in
                try await set("registries=[{name: 'localhost:5000'}]", in: cluster)
                try await cluster.store.slipway("update", "cluster", Self.name, "--yes").expect(0)
                try await push("amd64", to: registry, harness)
                try await storeSecret(ImageRegistry.password, in: cluster)
                let database = try await deploy("db", kind: "StatefulSet", in: cluster)
                let blog = try await deploy("blog", kind: "Deployment", in: cluster)
                try await set("pools.nodes.instanceType=local.medium", in: cluster)
                try await set("pools.nodes.update.drainTimeout=10s", in: cluster)

                try FileManager.default.removeItem(atPath: "\(harness.folder)/registry/docker/registry/v2/repositories/idle/_manifests")
                for pods in [blog, database] {
                    try await pods.run("rolling-update", keeping: 1).expect(77).expectErrors(contain: "not found")
                }
                // This image would run, whatever it claims.
                try await cluster.kubectl("delete", "deployment", "blog", "--cascade=foreground")
                try await push("arm64", to: registry, harness)
                try await storeSecret("wrong", in: cluster)
                try await database.run("rolling-update", keeping: 1).expect(77).expectErrors(contain: "Unauthorized")
                try await storeSecret(ImageRegistry.password, in: cluster)
                try await database.run("rolling-update", keeping: 1).expect(77).expectErrors(contain: "is built for arm64")

                try await push("amd64", to: registry, harness)
                try await set("pools.nodes.update.drainTimeout=5m", in: cluster)
                try await database.run("rolling-update", keeping: 0).expect(0)
                let pods = try await cluster.kubectl("get", "pods", "-o", "name")
                try check(pods == "pod/db-0", "the roll has left these pods: \(pods)")
            }
        }
    }

    private func set(_ field: String, in cluster: TwoZoneCluster) async throws {
        try await cluster.store.slipway("set", "cluster", Self.name, field).expect(0)
    }

    private func push(_ architecture: String, to registry: ImageRegistry, _ harness: Harness) async throws {
        let (login, busybox) = ("\(ImageRegistry.user):\(ImageRegistry.password)", "\(Setup.mirror)/slipway/linux/amd64/busybox")
        try await harness.run("\(Manual.root.path)/Tests/Mocks/push-image", [registry.address, login, busybox, architecture]).expect(0)
    }

    private func storeSecret(_ password: String, in cluster: TwoZoneCluster) async throws {
        let logins = #"{"auths": {"localhost:5000": {"username": "\#(ImageRegistry.user)", "password": "\#(password)"}}}"#
        let manifest = """
            apiVersion: v1
            kind: Secret
            metadata: {name: pull}
            type: kubernetes.io/dockerconfigjson
            stringData: {.dockerconfigjson: '\(logins)'}

            """
        try await cluster.kubectl("apply", "-f", "-", input: manifest)
    }

    private func deploy(_ app: String, kind: String, in cluster: TwoZoneCluster) async throws -> ReadyPods {
        let manifest = """
            apiVersion: apps/v1
            kind: \(kind)
            metadata: {name: \(app)}
            spec:
              selector: {matchLabels: {app: \(app)}}
              template:
                metadata: {labels: {app: \(app)}}
                spec:
                  terminationGracePeriodSeconds: 1
                  imagePullSecrets: [{name: pull}]
                  containers: [{name: wait, image: "localhost:5000/idle:1"}]

            """
        try await cluster.kubectl("apply", "-f", "-", input: manifest)
        try await cluster.kubectl("rollout", "status", "\(kind)/\(app)", "--timeout=180s")
        return try await ReadyPods(of: app, in: cluster)
    }
}
