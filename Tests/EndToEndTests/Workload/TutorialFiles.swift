import ClusterModel
import Foundation

/// A copy of the tutorial's examples, and their images. There is no registry, so the images are built from the distribution's packages.
struct TutorialFiles: Sendable {
    static let page = "docs/start/tutorial.md"

    let harness: Harness

    var folder: String { "\(harness.folder)/tutorial" }

    func copyExamples() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try FileManager.default.copyItem(atPath: Manual.root.appendingPathComponent("examples").path, toPath: "\(folder)/examples")
        let web = URL(filePath: "\(folder)/examples/notes/deploy/3-web.yaml")
        var text = try String(contentsOf: web, encoding: .utf8).replacing("policy/v1\n", with: "\(Setup.budgetVersion)\n")
        if Setup.release?.isAtLeast(1, 27) != true { text.replace(#/ +matchLabelKeys:.*\n/#, with: "") }
        try Data(text.utf8).write(to: web)
    }

    /// Builds one image for both the application, with its Dockerfile's packages, and a database that starts like the official image.
    func packImages(into archive: String) async throws {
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
        var options = ["--prepare", Self.preparation]
        options += packages.flatMap { ["--package", $0] }
        options += unused.flatMap { ["--without", $0] }
        try await PodImage.pack(
            root, as: "example.com/notes:1", "docker.io/library/postgres:17", entry: #"["database"]"#,
            options: options, into: archive, harness)
    }

    /// Deletes thousands of files that nothing reads. It also compiles the Python modules, as installing the packages would, because
    /// otherwise every container spends seconds on that.
    private static let preparation = """
        rm -rf usr/lib/postgresql/*/lib/bitcode
        find usr/lib/python3/dist-packages/django -type d -path '*/locale/*' ! -name en -prune -exec rm -rf {} + -o -name en -prune
        env -i PATH=/usr/sbin:/usr/bin chroot . /usr/bin/python3 -c '
        import gunicorn.app.wsgiapp, gunicorn.glogging, gunicorn.workers.sync, kubernetes
        import django.core.management.commands.migrate, django.core.wsgi, django.db.backends.postgresql.base'
        """

    private static let database = """
        #!/bin/sh
        set -eu
        PATH=$PATH:/usr/lib/postgresql/15/bin
        as_postgres() { setpriv --reuid=999 --regid=999 --clear-groups "$@"; }
        mkdir -p "$PGDATA"
        chown 999:999 "$PGDATA"
        if [ ! -s "$PGDATA/PG_VERSION" ]; then
            as_postgres initdb --no-sync --username="$POSTGRES_USER" --pwfile="$POSTGRES_PASSWORD_FILE" --auth=scram-sha-256 \\
                ${POSTGRES_INITDB_WALDIR:+"--waldir=$POSTGRES_INITDB_WALDIR"}
            echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
            echo "CREATE DATABASE $POSTGRES_USER;" | as_postgres postgres --single -D "$PGDATA" postgres
        fi
        # On SIGINT, Postgres exits without waiting for its clients.
        trap 'kill -INT "$!"' TERM
        setpriv --reuid=999 --regid=999 --clear-groups postgres -D "$PGDATA" -c listen_addresses='*' -c unix_socket_directories=/tmp &
        wait "$!" || wait "$!"

        """
}
