import Foundation
import TestTiers
import Testing

/// Kubernetes 1.20 is still supported. It takes etcd and containerd from the machine's own packages.
@Suite("LegacyKubernetesTests", .tier(.long), .serialized, .harness("legacy"), .needsMachines)
struct LegacyKubernetesTests {
    private static let name = "legacy"

    /// Kubelet 1.20 never releases a terminating pod if it restarts after a Secret that the pod mounts was deleted. It can't mount
    /// the volume again, so it forgets to unmount it, and then waits for that unmount.
    private static let workload = """
        apiVersion: v1
        kind: Secret
        metadata: {name: settings}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: stuck}
        spec:
          terminationGracePeriodSeconds: 10
          containers:
            - name: sleep
              image: sleep:1
              imagePullPolicy: Never
              command: [/bin/busybox, sleep, "100000"]
              volumeMounts: [{name: settings, mountPath: /settings}]
          volumes: [{name: settings, secret: {secretName: settings}}]

        """

    @Test("a cluster of 1.20 is created, rolled past a pod that its kubelet never releases, and deleted")
    func legacyClusterRollsPastStuckPod() async throws {
        try await withHarness { harness in
            let (store, name) = (harness.store("state"), Self.name)
            try await store.run(harness.binary, Store.createArguments(name, mirror: Setup.legacyMirror)).expect(0)
            let kubelets = try await store.kubectl(name, "get", "nodes", "-o", "jsonpath={.items[*].status.nodeInfo.kubeletVersion}")
            try check(kubelets == "v1.20.2 v1.20.2", "the kubelets are \(kubelets); is SLIPWAY_TEST_LEGACY_MIRROR set?")

            let archive = "\(harness.folder)/sleep.tar"
            try await PodImage.make("sleep:1", of: harness.busybox, into: archive, harness)
            try await store.slipway("load", "image", name, archive, "--yes").expect(0)
            try await store.kubectl(name, "apply", "-f", "-", input: Self.workload)
            try await store.kubectl(name, "wait", "--for=condition=Ready", "pod/stuck", "--timeout=300s")
            try await store.kubectl(name, "delete", "secret/settings", "pod/stuck", "--wait=false")
            try await store.on(try await store.machines(name).worker.name, of: name, "systemctl restart kubelet")

            try await store.slipway("set", "cluster", name, "spec.pools[0].instanceType=local.medium").expect(0)
            try await store.slipway("rolling-update", "cluster", name, "--yes").expect(0)
                .expectErrors(contain: "default/stuck is still terminating long after its grace period")
            try await store.expectSettled(name)
            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
        }
    }
}
