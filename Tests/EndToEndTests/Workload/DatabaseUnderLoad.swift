import Foundation

/// PostgreSQL with two volumes in the pool `nodes`, and a writer in the pool `clients` that prints each acknowledged row.
struct DatabaseUnderLoad: Sendable {
    private static let psql = "/usr/lib/postgresql/15/bin/psql -U notes -qAt"
    private static let writer = """
        n=0; while :; do n=$((n + 1)); \(psql) -h $DB_SERVICE_HOST -c "CREATE TABLE IF NOT EXISTS rows (n int); \
        INSERT INTO rows VALUES ($n)" 2>/dev/null && echo $n; sleep 0.1; done
        """

    /// Runs kubectl with these arguments and this input.
    let kubectl: @Sendable ([String], String) async throws -> String

    /// Returns the archive with the database's image.
    static func packImage(_ harness: Harness) async throws -> String {
        let archive = "\(harness.folder)/database.tar"
        guard !FileManager.default.fileExists(atPath: archive) else { return archive }
        let files = TutorialFiles(harness: harness)
        try files.copyExamples()
        try await files.packImages(into: archive)
        return archive
    }

    /// Creates the volumes by hand. The default storage of a local cluster is on no machine's own disk.
    func createVolumes(on node: String) async throws {
        for name in ["first", "second"] {
            let volume = """
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: \(name)}
                spec:
                  accessModes: [ReadWriteOnce]
                  capacity: {storage: 1Gi}
                  hostPath: {path: /srv/\(name), type: DirectoryOrCreate}
                  nodeAffinity:
                    required:
                      nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [\(node)]}]}]
                """
            _ = try await kubectl(["apply", "-f", "-"], volume)
        }
    }

    func deploy() async throws {
        _ = try await kubectl(["apply", "-f", "-"], Self.manifest)
        try await expectWriting()
    }

    func node() async throws -> String { try await kubectl(["get", "pod", "db-0", "-o", "jsonpath={.spec.nodeName}"], "") }

    /// Returns the identity and the status of each claim.
    func claims() async throws -> String {
        try await kubectl(["get", "pvc", "-o", "jsonpath={.items[*].metadata.uid} {.items[*].status}"], "")
    }

    /// Waits until the database acknowledges another row.
    func expectWriting() async throws {
        _ = try await kubectl(["wait", "--for=condition=Ready", "pod/writer", "--timeout=300s"], "")
        let before = try await acknowledged().count
        _ = try await until("the database takes a row") { try await acknowledged().count > before ? true : nil }
    }

    /// Checks that the database has every acknowledged row, and returns their number.
    @discardableResult
    func expectAllRows() async throws -> Int {
        try await expectWriting()
        let written = try await acknowledged()
        let query = "PGPASSWORD=$(cat /secret/password) \(Self.psql) -h 127.0.0.1 -c 'SELECT n FROM rows'"
        let missing = written.subtracting(Self.numbers(try await kubectl(["exec", "db-0", "--", "sh", "-c", query], "")))
        try check(missing.isEmpty, "\(missing.count) of \(written.count) rows are missing: \(missing.sorted().prefix(10))")
        return written.count
    }

    private func acknowledged() async throws -> Set<Int> { Self.numbers(try await kubectl(["logs", "writer"], "")) }

    private static func numbers(_ text: String) -> Set<Int> { Set(text.split(separator: "\n").compactMap { Int($0) }) }

    private static let manifest = """
        apiVersion: v1
        kind: Secret
        metadata: {name: db}
        stringData: {password: only-for-this-test}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: db}
        spec: {selector: {app: db}, ports: [{port: 5432}]}
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          selector: {matchLabels: {app: db}}
          volumeClaimTemplates:
            - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
            - {metadata: {name: wal}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
          template:
            metadata: {labels: {app: db}}
            spec:
              nodeSelector: {slipway.dev/pool: nodes}
              volumes: [{name: secret, secret: {secretName: db}}]
              containers:
                - name: postgres
                  image: postgres:17
                  imagePullPolicy: Never
                  env:
                    - {name: POSTGRES_USER, value: notes}
                    - {name: POSTGRES_PASSWORD_FILE, value: /secret/password}
                    - {name: PGDATA, value: /data/17}
                    # The log is on a volume of its own, so the database breaks unless both have the same age.
                    - {name: POSTGRES_INITDB_WALDIR, value: /wal/17}
                  command: [sh, -c, "chown 999:999 /wal && exec database"]
                  readinessProbe: {exec: {command: [pg_isready, --host=127.0.0.1, --username=notes]}, periodSeconds: 1}
                  volumeMounts: [{name: data, mountPath: /data}, {name: wal, mountPath: /wal}, {name: secret, mountPath: /secret}]
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: writer}
        spec:
          nodeSelector: {slipway.dev/pool: clients}
          terminationGracePeriodSeconds: 1
          containers:
            - name: writer
              image: postgres:17
              imagePullPolicy: Never
              env:
                - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
                - {name: PGCONNECT_TIMEOUT, value: "2"}
              command: [sh, -c]
              args:
                - |
                  \(writer)

        """
}
