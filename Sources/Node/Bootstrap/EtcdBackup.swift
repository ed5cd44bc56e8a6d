public import ClusterModel
import Templates

/// Scripts that create, list and restore etcd backups on a control plane machine.
///
/// A backup is named after its time and revision, for example `20261218T184000Z-5231`. The highest revision identifies the newest backup,
/// because revisions only increase while machine clocks may be wrong.
public enum EtcdBackup {
    static let folder = "/var/lib/slipway/etcd-backups"
    private static let suffix = ".db.gz"

    public static func path(_ name: String) -> String { "\(folder)/\(name)\(suffix)" }

    /// Returns a script that creates a backup and prints its name. It works whichever Slipway release set up the machine.
    /// - Parameter atRest: Whether to copy the database file if the member doesn't respond, as when it started without a quorum.
    public static func snapshotScript(keep: Int, atRest: Bool = false) -> HostScript {
        HostScript(.createBackup(atRest: atRest), "set -- \(keep)\nAT_REST=\(atRest ? "yes" : "")\n\(script)")
    }

    static let scriptName = "slipway-etcd-backup"
    static let sendScriptName = "slipway-etcd-backup-send"
    /// The file with the access key for an S3-compatible server, as `ID:SECRET` in base64.
    static let loginPath = "\(NodePaths.kubernetes)/backup-login.key"
    static var script: String { Etcdctl.calling(NodeTemplates.etcdBackupScript) }

    // MARK: Reading

    /// A script that prints each backup's name and size.
    public static let listScript = HostScript(.listBackups, "find \(folder) -name '*\(suffix)' -printf '%f %s\\n' 2>/dev/null || true\n")

    /// Parses the output of `listScript`, sorted by name.
    public static func list(from output: String) -> [(name: String, size: Int)] {
        output.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ")
            guard words.count == 2, words[0].hasSuffix(suffix), let size = Int(words[1]) else { return nil }
            return (String(words[0].dropLast(suffix.count)), size)
        }.sorted { $0.name < $1.name }
    }

    public static func digestScript(_ name: String) -> HostScript {
        HostScript(.readBackupDigest(name), "sha256sum \(path(name).shellWord)\n")
    }

    /// Returns a script that prints one part of a backup. Parts are numbered from 0.
    public static func readScript(_ name: String, part: Int, size: Int) -> HostScript {
        HostScript(.readBackup(name), "dd if=\(path(name).shellWord) bs=\(size) skip=\(part) count=1 status=none\n")
    }

    // MARK: Restoring

    /// Returns the path of a restore's marker file, which is inside the restored data and moves into place with it.
    private static func mark(_ restore: String) -> String { "\(NodePaths.etcdData)/member/restored-\(restore.shellWord)" }

    /// Returns a script that exits with 0 if this restore's data is in place.
    public static func isInPlaceScript(_ restore: String) -> HostScript { HostScript(.checkRestore(restore), "test -e \(mark(restore))\n") }

    /// Returns a command that prints a database file's status, including its revision, as JSON.
    private static func status(of file: String, _ version: KubernetesVersion) -> String {
        "\(raisesRevisions(version) ? "etcdutl" : "ETCDCTL_API=3 etcdctl") --write-out=json snapshot status \(file)"
    }

    private static let revision = #"sed -n 's/.*"revision":\([0-9]*\).*/\1/p'"#

    /// Returns a script that prints the highest revision among the running member, the data that was last set aside and the backups.
    ///
    /// The script skips a file that etcd has locked, because reading its status would block.
    public static func highestRevisionScript(_ version: KubernetesVersion) -> HostScript {
        HostScript(
            .readHighestRevision,
            """
            cd \(NodePaths.etcdData) 2>/dev/null && {
                \(Etcdctl.observing) endpoint status | \(revision)
                for db in member/snap/db $(ls -dt before-*/member/snap/db before-*/snap/db | head -n 1); do
                    if [ -s "$db" ] && flock --nonblock --shared "$db" true; then \(status(of: "$db", version)) | \(revision); fi
                done
                ls \(folder) | sed -n 's/^[1-9].*-\\([0-9]*\\)\(suffix)$/\\1/p'
            } 2>/dev/null | sort -n | tail -n 1

            """)
    }

    /// The exit status of `unpackScript` when the disk has too little space.
    public static let noSpaceStatus: Int32 = 28

    /// Returns a script that unpacks a backup into the data of a single-member cluster on this machine. It changes nothing else, and fails
    /// if the backup is corrupt.
    ///
    /// Revisions continue above `floor`, because API watchers would ignore lower ones as stale. The distribution's etcd, which legacy
    /// releases use, can't raise revisions, so there only the backup names continue above it.
    /// - Parameters:
    ///   - restore: The ID of the restore.
    ///   - floor: A revision higher than any that a client can have seen.
    public static func unpackScript(
        _ name: String, for restore: String, member: EtcdFormation.Member, token: String, version: KubernetesVersion, above floor: Int
    ) -> HostScript {
        let url = EtcdFormation.peerURL("\(member.address)")
        let command =
            raisesRevisions(version)
            ? "etcdutl snapshot restore --bump-revision $raise --mark-compacted" : "ETCDCTL_API=3 etcdctl snapshot restore"
        return HostScript(
            .unpackBackup(name, floor: floor, raisesRevisions: raisesRevisions(version)),
            """
            set -eu
            umask 077
            cd \(NodePaths.etcdData)
            unpacked=
            trap 'rm -f restored.db; [ -n "$unpacked" ] || rm -rf restored' EXIT
            trap 'exit 1' HUP INT TERM
            rm -rf restored restored.db
            # The copy, the data that is made of it, and its log.
            needed=$(($(gzip -dcf \(path(name).shellWord) | wc -c) * 2 + 268435456))
            free=$(($(stat --file-system --format='%a * %S' .)))
            if [ "$free" -lt "$needed" ]; then
                echo "$free bytes are free in \(NodePaths.etcdData), and it takes $needed" >&2
                exit \(noSpaceStatus)
            fi
            gzip -dcf \(path(name).shellWord) >restored.db
            revision=$(\(status(of: "restored.db", version)) | \(revision))
            raise=$((\(floor) - revision))
            [ "$raise" -ge \(margin) ] || raise=\(margin)
            \(command) --data-dir restored --name \(member.name.shellWord) \\
                --initial-cluster \("\(member.name)=\(url)".shellWord) --initial-advertise-peer-urls \(url) \\
                --initial-cluster-token \(token.shellWord) restored.db >&2
            echo "$raise" >restored/member/restored-\(restore.shellWord)
            chown -R etcd:etcd restored
            unpacked=yes

            """)
    }

    /// A revision margin that exceeds the number of writes between the last check of a member and its shutdown.
    public static let margin = 1_000_000

    /// Returns whether API watches survive a restore. If not, the clients that hold them must be restarted.
    public static func raisesRevisions(_ version: KubernetesVersion) -> Bool { !version.usesSystemPackages }

    /// A script that kills a machine's control plane. A graceful stop would wait for a quorum, and the data is being replaced anyway.
    public static let stopScript: HostScript = {
        let services: [NodeService] = [.apiserver, .controllerManager, .scheduler, .etcd]
        let units = services.map(\.unit).joined(separator: " ")
        return HostScript(
            .stopServices(services),
            "systemctl stop --no-block \(units)\nsystemctl kill --signal=KILL \(units) 2>/dev/null\nsystemctl stop \(units)\n")
    }()

    /// Returns a script that moves a member's data into a folder named after this restore. The folder is never removed, because it may be
    /// the only copy of the latest writes.
    public static func setAsideScript(_ restore: String) -> HostScript {
        HostScript(.setEtcdDataAside(restore: restore), inData(restore, ""))
    }

    /// Returns a script that moves the unpacked data into place, at most once per restore.
    public static func activateRestoreScript(_ restore: String) -> HostScript {
        HostScript(.activateRestore(restore), inData(restore, "mv restored/member member\nsync .\n") + "rm -rf restored\n")
    }

    /// Returns a script that moves the data aside and then runs `next`, unless this restore's data is already in place.
    private static func inData(_ restore: String, _ next: String) -> String {
        """
        set -eu
        umask 077
        cd \(NodePaths.etcdData)
        if [ ! -e \(mark(restore)) ]; then
        rm -f \(EtcdFormation.path)
        aside=before-\(restore.shellWord)
        mkdir -p "$aside"
        if [ -d member ]; then
        [ ! -e "$aside/member" ] || aside=$(mktemp -d "$aside/again-XXXXXX")
        mv member "$aside/member"
        fi
        \(next)fi

        """
    }

    /// Returns a script to run once etcd serves the restored data. It deletes the API server leases, whose servers may no longer exist. If
    /// revisions can't be raised, it also stores the offset for backup names in etcd.
    public static func finishRestoreScript(_ restore: String, _ version: KubernetesVersion) -> HostScript {
        let forget = "\(Etcdctl.command) del --prefix /registry/masterleases/"
        return HostScript(
            .finishRestore,
            raisesRevisions(version) ? "\(forget)\n" : "\(forget) && \(Etcdctl.command) put slipway/raised \"$(cat \(mark(restore)))\"\n")
    }
}
