import Foundation

/// Pods that allocate a given amount of memory and hold it.
struct MemoryPods: Sendable {
    static let image = "slipway.example/memory:1"
    private static let source = """
        #include <stdio.h>
        #include <stdlib.h>
        #include <unistd.h>
        int main(int count, char **words) {
            /* Give containerd time to start watching for OOM kills. */
            sleep(1);
            size_t size = count > 1 ? strtoul(words[1], NULL, 10) << 20 : 0;
            /* Without volatile, the compiler would optimize the writes away. */
            volatile char *memory = malloc(size + 1);
            if (memory == NULL) return 1;
            for (size_t at = 0; at < size; at += 4096) memory[at] = 1;
            puts("holds it");
            fflush(stdout);
            for (;;) pause();
        }

        """

    let store: Store
    let cluster: String

    private var harness: Harness { store.harness }

    /// Builds the image and imports it on a machine, since there is no registry.
    func bring(to machine: String) async throws {
        let (source, program, archive) = ("\(harness.folder)/memory.c", "\(harness.folder)/memory", "\(harness.folder)/memory.tar")
        if !FileManager.default.fileExists(atPath: archive) {
            try Data(Self.source.utf8).write(to: URL(filePath: source))
            let compiler = try unwrap(Setup.find("gcc") ?? Setup.find("clang"), "there is no C compiler on PATH")
            try await harness.run(compiler, ["-O1", "-static", "-o", program, source]).expect(0)
            try await PodImage.make(Self.image, of: program, into: archive, harness)
        }
        try await store.on(
            machine, of: cluster, "ctr -n k8s.io images import - >/dev/null", input: Array(try Data(contentsOf: URL(filePath: archive))))
    }

    /// - Parameters:
    ///   - requests: Resources such as `cpu: 1, memory: 1Gi`. `limits` has the same format.
    ///   - holds: The memory to allocate, in MiB.
    func start(_ name: String, on machine: String, requests: String, limits: String, holds: Int) async throws {
        try await store.kubectl(
            cluster, "apply", "-f", "-",
            input: """
                apiVersion: v1
                kind: Pod
                metadata: {name: \(name)}
                spec:
                  restartPolicy: Never
                  terminationGracePeriodSeconds: 1
                  nodeSelector: {kubernetes.io/hostname: \(machine)}
                  containers:
                    - name: memory
                      image: \(Self.image)
                      imagePullPolicy: Never
                      command: [/bin/memory, "\(holds)"]
                      resources: {requests: {\(requests)}, limits: {\(limits)}}

                """)
    }

    /// Waits until the pod has allocated all of its memory.
    func expectHeld(_ name: String) async throws {
        _ = try await until("the pod \(name) holds its memory") { () -> Bool? in
            let log = try? await store.kubectl(cluster, "logs", name)
            return log?.contains("holds it") == true ? true : nil
        }
    }

    /// Returns the pod's phase, reason and container state, which looks like `{"running":{...}}`.
    func state(_ name: String) async throws -> String {
        try await store.kubectl(
            cluster, "get", "pod", name, "-o", "jsonpath={.status.phase} {.status.reason} {.status.containerStatuses[0].state}")
    }
}
