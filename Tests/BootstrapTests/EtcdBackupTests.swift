import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Runs the etcd backup and restore scripts with a real shell in a temporary folder. A stub etcdctl reads its responses from files.
@Suite struct EtcdBackupTests {
    let folder: TemporaryFolder
    private static let version = KubernetesVersion(major: 1, minor: 20, patch: 2)

    init() throws {
        folder = try TemporaryFolder()
        let tool = """
            #!/bin/sh
            for last; do :; done
            case "$*" in
            *"endpoint status"*) [ ! -e "\(folder.path)/silent" ] && cat "\(folder.path)/status" ;;
            *"snapshot save"*) echo snapshot >"$last" ;;
            *"snapshot status"*) cat "\(folder.path)/status" ;;
            *"snapshot restore"*) [ ! -e "\(folder.path)/damaged" ] && mkdir -p restored/member && cat "$last" >restored/member/db ;;
            esac

            """
        try folder.write(tool, to: "bin/etcdctl", mode: 0o755)
        try folder.write("#!/bin/sh\n", to: "bin/chown", mode: 0o755)
        try folder.write("#!/bin/sh\necho '12G /var/lib/containerd'\n", to: "bin/du", mode: 0o755)
        try folder.write("old data", to: "data/member/snap/db")
        try setRevision(7)
    }

    private func setRevision(_ revision: Int) throws {
        try folder.write(#"[{"Status":{"header":{"member_id":1,"revision":\#(revision)}}}]"# + "\n", to: "status")
    }

    private func run(_ script: HostScript) async throws -> ProgramResult {
        let own = script.text.replacing("/var/lib/etcd", with: "\(folder.path)/data").replacing(
            "/var/lib/slipway", with: "\(folder.path)/lib"
        )
        .replacing("/etc/slipway", with: "\(folder.path)/etc")
        return try await Shell.run("PATH=\(folder.path)/bin:$PATH\nexport PATH\n\(own)")
    }

    private func files(_ name: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/\(name)")) ?? []).sorted()
    }

    // MARK: Backups

    /// Some backups have future timestamps in their names, because a clock was once ahead.
    @Test func pruningKeepsHighestRevisionsAndNewBackup() async throws {
        defer { folder.remove() }
        let old = ["20991222T110000Z-5", "20991222T120000Z-6", "20991222T130000Z-4", "20200101T000000Z-9", "00000000T000000Z-999999999999"]
        for name in old { try folder.write("", to: "lib/etcd-backups/\(name).db.gz") }
        let made = try await run(EtcdBackup.snapshotScript(keep: 3))
        #expect(made.status == 0, "\(made.errors)")
        let name = made.output.trimmingCharacters(in: .newlines)
        #expect(name.hasSuffix("Z-7"))
        #expect(files("lib/etcd-backups") == ["20200101T000000Z-9", name, "20991222T120000Z-6"].map { "\($0).db.gz" })
        // The new backup is kept even if all others have higher revisions.
        try setRevision(1)
        let last = try await run(EtcdBackup.snapshotScript(keep: 1)).output.trimmingCharacters(in: .newlines)
        #expect(files("lib/etcd-backups") == ["\(last).db.gz"])
        #expect(files("lib") == ["etcd-backup.lock", "etcd-backups", "etcd-raised"])
    }

    /// Backups must not use up the space that etcd or the next backup needs.
    @Test func oldestBackupsAreDeletedToFreeSpace() async throws {
        defer { folder.remove() }
        try await makeCopies(5, size: 100_000_000)
        // Each backup takes 100 MB of a 700 MB disk.
        try folder.write(
            """
            #!/bin/sh
            case "$*" in
            *%b*) echo 700000000 ;;
            *file-system*) echo "$((7 - $(ls "\(folder.path)/lib/etcd-backups" | wc -l))) * 100000000" ;;
            *) echo 8 ;;
            esac

            """, to: "bin/stat", mode: 0o755)
        let made = try await run(EtcdBackup.snapshotScript(keep: 24))
        #expect(made.status == 0 && made.errors.contains("removing 20261222T110000Z-1.db.gz: only 200000000 bytes are free"))
        let kept = files("lib/etcd-backups")
        #expect(kept.count == 5 && kept.first == "20261222T110000Z-2.db.gz" && kept.last?.hasSuffix("Z-7.db.gz") == true)

        // The newest backup is kept even if space is still short. While etcd is down, all are kept, because any of them may be needed.
        try folder.write("#!/bin/sh\necho 1\n", to: "bin/stat", mode: 0o755)
        try folder.write("", to: "silent")
        #expect(try await run(EtcdBackup.snapshotScript(keep: 24, atRest: true)).status == 1)
        #expect(files("lib/etcd-backups") == kept)
        try FileManager.default.removeItem(atPath: "\(folder.path)/silent")
        let none = try await run(EtcdBackup.snapshotScript(keep: 24))
        #expect(none.status == 1 && none.errors.contains("no copy: 1 bytes are free"))
        #expect(files("lib/etcd-backups") == kept.suffix(1))
    }

    /// Whatever is filling the disk would take the freed space too.
    @Test func backupsAreKeptWhenOtherDataFillsDisk() async throws {
        defer { folder.remove() }
        try await makeCopies(5, size: 10_000_000)
        try folder.write("#!/bin/sh\ncase \"$*\" in *%b*) echo 700000000 ;; *) echo 8 ;; esac\n", to: "bin/stat", mode: 0o755)
        let made = try await run(EtcdBackup.snapshotScript(keep: 24))
        #expect(made.status == 1 && files("lib/etcd-backups").count == 5)
        #expect(made.errors.contains("12G /var/lib/containerd\nno copy: 8 bytes are free"), "\(made.errors)")
    }

    private func makeCopies(_ count: Int, size: Int) async throws {
        for revision in 1...count { try folder.write("", to: "lib/etcd-backups/20261222T110000Z-\(revision).db.gz") }
        _ = try await Shell.run("truncate -s \(size) \(folder.path)/lib/etcd-backups/*")
    }

    /// An earlier Slipway release let revisions go backwards in a restore.
    @Test func newBackupSortsAfterBackupsFromBeforeRestore() async throws {
        defer { folder.remove() }
        for name in ["20260101T000000Z-5000", "20260102T000000Z-6000"] { try folder.write("", to: "lib/etcd-backups/\(name).db.gz") }
        // Without a leader, the member may simply be lagging.
        #expect(try await run(EtcdBackup.snapshotScript(keep: 9)).output.hasSuffix("Z-7\n"))
        try folder.write(#"[{"Status":{"header":{"member_id":1,"revision":7},"leader":1}}]"# + "\n", to: "status")
        #expect(try await run(EtcdBackup.snapshotScript(keep: 9)).output.hasSuffix("Z-1000000007\n"))
    }

    @Test func unresponsiveMemberIsBackedUpFromDiskOnRequest() async throws {
        defer { folder.remove() }
        try folder.write("", to: "silent")
        #expect(try await run(EtcdBackup.snapshotScript(keep: 3)).status == 1)
        let made = try await run(EtcdBackup.snapshotScript(keep: 3, atRest: true))
        #expect(made.status == 0 && made.output.hasSuffix("Z-7\n"), "\(made.errors)")
        let copy = "\(folder.path)/lib/etcd-backups/\(made.output.trimmingCharacters(in: .newlines)).db.gz"
        // Etcd only accepts a snapshot that ends with its checksum.
        let check = try await Shell.run(
            "gzip -dc \(copy) >\(folder.path)/x; head -c 8 \(folder.path)/x; printf ' '; tail -c +9 \(folder.path)/x | od -An -v -tx1 | tr -d ' \\n'; "
                + "printf ' '; printf 'old data' | sha256sum")
        let words = check.output.split(separator: " ")
        #expect(words.count > 3 && words[0] == "old" && words[1] == "data" && words[2] == words[3], "\(check.output)")
    }

    // MARK: Restores

    private func unpack(_ restore: String, floor: Int = 5_000_000) async throws -> ProgramResult {
        let member = EtcdFormation.Member(name: "m", address: try #require(IPv4Address("192.0.2.1")))
        return try await run(EtcdBackup.unpackScript("A-7", for: restore, member: member, token: "t", version: Self.version, above: floor))
    }

    @Test func restoreIsIdempotentAndKeepsPreviousData() async throws {
        defer { folder.remove() }
        try folder.write("the copy", to: "lib/etcd-backups/A-7.db.gz")
        for turn in 1...2 {
            let unpacked = try await unpack("one")
            #expect(unpacked.status == 0, "\(unpacked.errors)")
            #expect(try await run(EtcdBackup.activateRestoreScript("one")).status == 0)
            #expect(folder.read("data/member/db") == (turn == 1 ? "the copy" : "written since"))
            #expect(try await run(EtcdBackup.isInPlaceScript("one")).status == 0)
            try folder.write("written since", to: "data/member/db")
        }
        #expect(try await run(EtcdBackup.isInPlaceScript("two")).status == 1)
        // A second restore deliberately uses the same backup.
        _ = try await unpack("two")
        #expect(try await run(EtcdBackup.activateRestoreScript("two")).status == 0)
        #expect(folder.read("data/member/db") == "the copy")
        #expect(folder.read("data/before-two/member/db") == "written since")
        #expect(folder.read("data/before-one/member/snap/db") == "old data")
        #expect(files("data") == ["before-one", "before-two", "member"])
    }

    @Test func otherMembersDataIsMovedAsideAndNeverOverwritten() async throws {
        defer { folder.remove() }
        for _ in 1...2 { #expect(try await run(EtcdBackup.setAsideScript("one")).status == 0) }
        #expect(files("data") == ["before-one"] && folder.read("data/before-one/member/snap/db") == "old data")
        // An operator moved the data back and kept using it.
        try folder.write("newer data", to: "data/member/snap/db")
        #expect(try await run(EtcdBackup.setAsideScript("one")).status == 0)
        #expect(folder.read("data/before-one/member/snap/db") == "old data")
        let again = try #require(files("data/before-one").first { $0.hasPrefix("again-") })
        #expect(folder.read("data/before-one/\(again)/member/snap/db") == "newer data")
    }

    @Test func restoredRevisionExceedsAllEarlierRevisions() async throws {
        defer { folder.remove() }
        try folder.write("the copy", to: "lib/etcd-backups/A-7.db.gz")
        try setRevision(1000)
        _ = try await unpack("one", floor: 5_000_000)
        #expect(folder.read("data/restored/member/restored-one") == "4999000\n")
        // The backup itself may date from a time when a clock was ahead.
        try setRevision(8_000_000)
        _ = try await unpack("one", floor: 5_000_000)
        #expect(folder.read("data/restored/member/restored-one") == "\(EtcdBackup.margin)\n")
        try folder.write("", to: "lib/etcd-backups/20261222T110000Z-9000000.db.gz")
        #expect(try await run(EtcdBackup.highestRevisionScript(Self.version)).output == "9000000\n")
    }

    @Test func failedUnpackLeavesNoFilesBehind() async throws {
        defer { folder.remove() }
        try folder.write("the copy", to: "lib/etcd-backups/A-7.db.gz")
        try folder.write("", to: "damaged")
        #expect(try await unpack("one").status != 0)
        #expect(files("data") == ["member"])
        try folder.write("#!/bin/sh\necho 1\n", to: "bin/stat", mode: 0o755)
        let full = try await unpack("one")
        #expect(full.status == EtcdBackup.noSpaceStatus && full.errors.contains("1 bytes are free"))
        #expect(files("data") == ["member"])
    }
}
