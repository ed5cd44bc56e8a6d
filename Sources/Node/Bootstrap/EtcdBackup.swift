public import ClusterModel
import Templates

/// Copies of etcd's data on a control plane machine: how they are made, listed and put in the place of the data.
///
/// A copy is called after its time and the revision that it has, for example `20261218T184000Z-5231`. Revisions only rise, and the
/// machines' clocks may be wrong: the highest revision is the newest copy.
public enum EtcdBackup {
    static let folder = "/var/lib/slipway/etcd-backups"
    private static let suffix = ".db.gz"

    public static func path(_ name: String) -> String { "\(folder)/\(name)\(suffix)" }

    /// Makes one now and prints its name, whichever release has prepared the machine.
    /// - Parameter atRest: whether to copy also the file of a member that answers nobody, as one without a quorum after its start.
    public static func snapshotScript(keep: Int, atRest: Bool = false) -> String {
        "set -- \(keep)\nAT_REST=\(atRest ? "yes" : "")\n\(script)"
    }

    static let scriptName = "slipway-etcd-backup"
    static let sendScriptName = "slipway-etcd-backup-send"
    static var script: String { Etcdctl.calling(NodeTemplates.etcdBackupScript) }

    // MARK: Reading

    /// Prints name and size of each.
    public static let listScript = "find \(folder) -name '*\(suffix)' -printf '%f %s\\n' 2>/dev/null || true\n"

    /// What `listScript` printed, sorted by name.
    public static func list(from output: String) -> [(name: String, size: Int)] {
        output.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ")
            guard words.count == 2, words[0].hasSuffix(suffix), let size = Int(words[1]) else { return nil }
            return (String(words[0].dropLast(suffix.count)), size)
        }.sorted { $0.name < $1.name }
    }

    public static func digestScript(_ name: String) -> String { "sha256sum \(path(name).shellWord)\n" }

    /// Prints a part, numbered from 0.
    public static func readScript(_ name: String, part: Int, size: Int) -> String {
        "dd if=\(path(name).shellWord) bs=\(size) skip=\(part) count=1 status=none\n"
    }

    // MARK: Restoring

    /// Lies within the data that a restore has put in place, and came there with it.
    private static func mark(_ restore: String) -> String { "\(NodePaths.etcdData)/member/restored-\(restore.shellWord)" }

    /// Exits with 0 where that restore has put its data in place.
    public static func isInPlaceScript(_ restore: String) -> String { "test -e \(mark(restore))\n" }

    /// The member's revision in a file, as JSON.
    private static func status(of file: String, _ version: KubernetesVersion) -> String {
        "\(raisesRevisions(version) ? "etcdutl" : "ETCDCTL_API=3 etcdctl") --write-out=json snapshot status \(file)"
    }

    private static let revision = #"sed -n 's/.*"revision":\([0-9]*\).*/\1/p'"#

    /// Prints the highest revision that the machine knows of: its member's, that of the data put aside last, and those of copies.
    ///
    /// Etcd locks the file that it uses, and whoever asks for its status would wait.
    public static func highestRevisionScript(_ version: KubernetesVersion) -> String {
        """
        cd \(NodePaths.etcdData) 2>/dev/null && {
            \(Etcdctl.observing) endpoint status | \(revision)
            for db in member/snap/db $(ls -dt before-*/member/snap/db before-*/snap/db | head -n 1); do
                if [ -s "$db" ] && flock --nonblock --shared "$db" true; then \(status(of: "$db", version)) | \(revision); fi
            done
            ls \(folder) | sed -n 's/^[1-9].*-\\([0-9]*\\)\(suffix)$/\\1/p'
        } 2>/dev/null | sort -n | tail -n 1

        """
    }

    /// How an unpacking ends that has not enough room.
    public static let hasNoRoom: Int32 = 28

    /// Unpacks a copy into the data of a cluster whose only member is on this machine. Touches nothing else. Fails when the copy is not
    /// as etcd wrote it.
    ///
    /// Revisions go on above `floor`: whoever watches the API would take a lower one for old news. Etcd of the releases before companions
    /// cannot do that; there the names of copies alone go on above it.
    /// - Parameters:
    ///   - restore: which one it is.
    ///   - floor: higher than any revision that a client can have seen.
    public static func unpackScript(
        _ name: String, for restore: String, member: EtcdFormation.Member, token: String, version: KubernetesVersion, above floor: Int
    ) -> String {
        let url = EtcdFormation.peerURL("\(member.address)")
        let command =
            raisesRevisions(version)
            ? "etcdutl snapshot restore --bump-revision $raise --mark-compacted" : "ETCDCTL_API=3 etcdctl snapshot restore"
        return """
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
                exit \(hasNoRoom)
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

            """
    }

    /// More than anybody writes between the last look at a member and its end.
    public static let margin = 1_000_000

    /// Whether watches of the API go on after a restore. Else those who hold one are to be started again.
    public static func raisesRevisions(_ version: KubernetesVersion) -> Bool { !version.usesSystemPackages }

    /// Ends the control plane of a machine at once: without a quorum it would wait for one, and what it holds is replaced.
    public static let stopScript = {
        let units = [NodeService.apiserver, .controllerManager, .scheduler, .etcd].map(\.unit).joined(separator: " ")
        return "systemctl stop --no-block \(units)\nsystemctl kill --signal=KILL \(units) 2>/dev/null\nsystemctl stop \(units)\n"
    }()

    /// Puts the data that a member has aside, into a folder of this restore's own. Nothing ever removes it: it may be the only copy of what
    /// was written last.
    public static func setAsideScript(_ restore: String) -> String { inData(restore, "") }

    /// Puts what was unpacked in the place of the data, once for each restore.
    public static func takeScript(_ restore: String) -> String {
        inData(restore, "mv restored/member member\nsync .\n") + "rm -rf restored\n"
    }

    /// Moves the data aside and goes on, unless this restore has put its own there.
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

    /// Once etcd serves the data: forgets which API servers there were, as those of the copy's time may be gone. Where revisions start
    /// again, etcd keeps by how much names of copies are raised.
    public static func settleScript(_ restore: String, _ version: KubernetesVersion) -> String {
        let forget = "\(Etcdctl.command) del --prefix /registry/masterleases/"
        return raisesRevisions(version) ? "\(forget)\n" : "\(forget) && \(Etcdctl.command) put slipway/raised \"$(cat \(mark(restore)))\"\n"
    }
}
