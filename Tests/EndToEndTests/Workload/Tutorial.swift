import Foundation

/// The tutorial's application, deployed as documented, with DNS, volumes and an ingress. There is no registry, so its images are built from
/// the distribution's packages.
struct Tutorial: Sendable {
    private static let page = "docs/start/tutorial.md"
    private static let host = "notes.example.com"

    let sharedCluster: SharedCluster

    private var folder: String { "\(sharedCluster.harness.folder)/tutorial" }

    func deploy() async throws {
        let harness = sharedCluster.harness
        let files = FileManager.default
        try files.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try files.copyItem(atPath: Manual.root.appendingPathComponent("examples").path, toPath: "\(folder)/examples")
        // Write directly to the worker's disk, because SSH would be slow for these 230 MB.
        let worker = try sharedCluster.worker
        let host = try await HostMachines(SharedCluster.name, of: sharedCluster.store)
        let archive = "\(host.folder(in: harness))/machines/\(worker.name)/containerd/images.tar"
        try await packImages(into: archive)
        try await sharedCluster.on(worker, "ctr -n k8s.io images import /var/lib/containerd/images.tar >/dev/null")
        try files.removeItem(atPath: archive)

        let controller = try await PodImage.ingressController(harness)
        try await sharedCluster.store.slipway("load", "image", SharedCluster.name, controller.archive, "--yes").expect(0)
        let spec = try await sharedCluster.store.slipway("get", "spec", SharedCluster.name).expect(0).output
        try await sharedCluster.update(
            spec.replacing(harness.mirror, with: try await PodImage.mirrorWithAddons(harness)).replacing("  addons: []\n", with: "")
                + "  addons: [{name: dns}, {name: storage}]\n  manifests: [{name: ingress, files: [\(controller.manifest)]}]\n")

        let web = URL(filePath: "\(folder)/examples/notes/deploy/3-web.yaml")
        let text = try String(contentsOf: web, encoding: .utf8)
        try Data(text.replacing("policy/v1\n", with: "\(Setup.budgetVersion)\n").utf8).write(to: web)
        let access = try await sharedCluster.kubectl("config", "view", "--minify", "--flatten")
        try Data(access.utf8).write(to: URL(filePath: "\(folder)/kubeconfig"))
        for commands in try Manual.examples("sh", in: Self.page, under: "Deploy it") { try await run(commands) }
    }

    private func run(_ commands: String) async throws {
        try await sharedCluster.harness.run(
            "bash", ["-ec", "cd \"$0\"\n" + commands, folder], environment: ["KUBECONFIG": "\(folder)/kubeconfig"]
        ).expect(0)
    }

    // MARK: Requests

    /// Sends a request to the application, and returns the response.
    func request(_ options: String = "") async throws -> String {
        let address = try await kubectl("get", "service/web", "-o", "jsonpath={.spec.clusterIP}")
        return try await answer("\(options) http://\(address)/")
    }

    /// Sends a request through the ingress, as an outside user who trusts the certificate would.
    func requestThroughIngress() async throws -> String {
        try await run(
            """
            openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=\(Self.host) -addext subjectAltName=DNS:\(Self.host) \
                -keyout notes.key -out notes.pem 2>&1
            """)
        // Only create the Secret. The rest of that example gets the address of a different controller.
        let commands = try Manual.examples("sh", in: Self.page, under: "Use it").joined().split(separator: "\n")
        try await run(
            try unwrap(commands.first { $0.contains("create secret tls") }.map(String.init), "no command installs the certificate"))
        let address = try await sharedCluster.kubectl(
            "get", "--namespace", "ingress", "service/ingress", "-o", "jsonpath={.spec.clusterIP}")
        let certificate = Array(try Data(contentsOf: URL(filePath: "\(folder)/notes.pem")))
        try await sharedCluster.on(sharedCluster.worker, "cat >/tmp/notes.pem", input: certificate)
        return try await answer("--cacert /tmp/notes.pem --connect-to \(Self.host)::\(address) https://\(Self.host)/")
    }

    private func answer(_ arguments: String) async throws -> String {
        try await until("the application answers") {
            let answer = try? await sharedCluster.on(sharedCluster.worker, "curl -fsS --max-time 60 \(arguments)")
            return answer.flatMap { $0.isEmpty ? nil : $0 }
        }
    }

    /// Waits until the watcher's log satisfies `isWanted`.
    func expectWatched(_ isWanted: (String) -> Bool) async throws {
        var seen = ""
        let found: Bool? = try? await until("the watcher reports the change") { () async throws -> Bool? in
            // There is no log until its container runs.
            seen = (try? await kubectl("logs", "deployment/watch")) ?? ""
            return isWanted(seen) ? true : nil
        }
        try check(found == true, "the watcher has seen:\n\(seen)")
    }

    func kubectl(_ arguments: String...) async throws -> String {
        let all = ["--context", SharedCluster.name, "--namespace", "notes"] + arguments
        return try await sharedCluster.harness.run("kubectl", all, environment: sharedCluster.store.environment).expect(0).output
    }

    // MARK: Images

    /// Builds one image for both the application, with its Dockerfile's packages, and a database that starts like the official image.
    private func packImages(into archive: String) async throws {
        let (files, root, example) = (FileManager.default, "\(folder)/root", "\(folder)/examples/notes")
        for path in ["etc", "srv", "usr/bin"] { try files.createDirectory(atPath: "\(root)/\(path)", withIntermediateDirectories: true) }
        try files.copyItem(atPath: "\(example)/notes", toPath: "\(root)/srv/notes")
        try Data("root:x:0:0::/:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n".utf8).write(
            to: URL(filePath: "\(root)/etc/passwd"))
        try files.createSymbolicLink(atPath: "\(root)/usr/bin/pg_isready", withDestinationPath: "/usr/lib/postgresql/15/bin/pg_isready")
        try Data(Self.database.utf8).write(to: URL(filePath: "\(root)/usr/bin/database"))
        try files.setAttributes([.posixPermissions: 0o755], ofItemAtPath: "\(root)/usr/bin/database")

        let recipe = try String(contentsOfFile: "\(example)/Dockerfile", encoding: .utf8)
        let install = try unwrap(recipe.firstMatch(of: /--no-install-recommends (.+)/), "the Dockerfile installs nothing")
        let packages = install.output.1.split(separator: " ").map(String.init) + ["postgresql-15", "coreutils", "dash", "util-linux"]
        // The database doesn't need its JIT compiler, and nothing here uses Perl.
        let unused = ["*llvm*", "libz3*", "*perl*", "locales*", "libc-l10n*"]
        try await PodImage.pack(
            root, as: "example.com/notes:1", "docker.io/library/postgres:17", entry: #"["database"]"#,
            options: packages.flatMap { ["--package", $0] } + unused.flatMap { ["--without", $0] }, into: archive, sharedCluster.harness)
    }

    private static let database = """
        #!/bin/sh
        set -eu
        PATH=$PATH:/usr/lib/postgresql/15/bin
        as_postgres() { setpriv --reuid=999 --regid=999 --clear-groups "$@"; }
        mkdir -p "$PGDATA"
        chown 999:999 "$PGDATA"
        if [ ! -s "$PGDATA/PG_VERSION" ]; then
            as_postgres initdb --no-sync --username="$POSTGRES_USER" --pwfile="$POSTGRES_PASSWORD_FILE" --auth=scram-sha-256
            echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
            echo "CREATE DATABASE $POSTGRES_USER;" | as_postgres postgres --single -D "$PGDATA" postgres
        fi
        # On SIGINT, Postgres exits without waiting for its clients.
        trap 'kill -INT "$!"' TERM
        setpriv --reuid=999 --regid=999 --clear-groups postgres -D "$PGDATA" -c listen_addresses='*' -c unix_socket_directories=/tmp &
        wait "$!" || wait "$!"

        """
}
