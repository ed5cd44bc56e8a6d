import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

/// Runs both scripts with the real rsync, between two folders of this machine.
@Suite(.enabled(if: geteuid() == 0, "owners and chroot need root")) struct VolumeCopyScriptsTests {
    private struct Machines {
        let top = FileManager.default.temporaryDirectory.appending(path: "slipway-\(UUID().uuidString)").path()
        let state = ClusterState(lineage: "lineage", uid: "uid", desired: Fixtures.cluster())

        /// Each test listens on a loopback address of its own.
        let address = IPv4Address(rawValue: 127 << 24 | UInt32.random(in: 0x10000...0xfffffe))
        var isReachable = true

        var lists: String { "\(top)/run/\(URL(filePath: top).lastPathComponent)" }
        var old: String { "\(top)/it's %old% $(here)" }
        var new: String { "\(top)/it's %new% $(here)" }
        var source: VolumeCopyScripts { VolumeCopyScripts(volume: URL(filePath: top).lastPathComponent, path: old, in: state) }
        var destination: VolumeCopyScripts { VolumeCopyScripts(volume: "data", path: new, in: state) }

        func sender(_ pass: VolumeCopyScripts.Pass) -> String {
            guard isReachable else { return isolated(source.send(pass, to: IPv4Address(rawValue: address.rawValue + 1))) }
            // A busy computer may need longer than the probe waits.
            return isolated(source.send(pass, to: address)).replacing("--signal=KILL 5 ", with: "--signal=KILL 60 ")
        }

        var receiver: String { isolated(destination.receive(from: "old", at: address)) }

        /// Other tests check that nothing in this computer's /run changes.
        private func isolated(_ script: HostScript) -> String { script.text.replacing("/run/slipway-volumes", with: "\(top)/run") }

        @discardableResult
        func run(_ script: String, in folder: String) async throws -> String {
            let result = try await Shell.run(#"set -e; mkdir -p "$1"; cd "$1"; "# + script, arguments: [folder])
            try #require(result.status == 0, "\(script): \(result.errors)")
            return result.output
        }

        func connect(_ sender: String, to receiver: String? = nil) async throws -> ProgramResult {
            let script =
                #"cd "$1"; rm -f pipe; mkfifo pipe; { sh -c "$2" <pipe; echo $? >status; } | sh -c "$3" >pipe && exit "$(cat status)""#
            return try await Shell.run(script, arguments: [top, sender, receiver ?? self.receiver])
        }

        func copy(_ passes: VolumeCopyScripts.Pass...) async throws {
            for pass in passes {
                if pass == .whole { try await run(destination.prepareDestination.text, in: top) }
                let result = try await connect(sender(pass))
                #expect(result.errors.contains("@relayed") == (pass == .whole && !isReachable))
                try #require(result.status == 0, "\(pass): \(result.errors)")
            }
        }

        /// Compares the folders without rsync.
        func expectEqual() async throws {
            let describe = """
                find . ! -name .slipway-outdated -printf '%p %y %m %U:%G %n %l %T@\\n' | sort; find . -type f -exec sha256sum {} + | sort
                python3 -c 'import glob, os
                for name in sorted(glob.glob("*")):
                    print([(key, os.getxattr(name, key, follow_symlinks=False)) for key in os.listxattr(name, follow_symlinks=False)])'
                """
            #expect(try await run(describe, in: old) == run(describe, in: new))
        }

        static func with(isReachable: Bool = true, _ body: (Machines) async throws -> Void) async throws {
            let machines = Machines(isReachable: isReachable)
            defer { try? FileManager.default.removeItem(atPath: machines.top) }
            try await body(machines)
        }
    }

    @Test(arguments: [true, false]) func everyKindOfFileAndAttributeSurvives(isReachable: Bool) async throws {
        try await Machines.with(isReachable: isReachable) { machines in
            let setup = """
                echo a >a; ln a b; ln -s /etc/passwd link; truncate -s 100M sparse; mkfifo fifo; mknod device c 1 3; mkdir -m 1770 folder
                mkdir lost+found; echo b >lost+found/12
                echo c >"$(printf 'new\\nline')"; chown 999:998 a .; chmod 4750 a
                python3 -c 'import os; os.setxattr("a", "user.key", b"value")'
                """
            try await machines.run(setup, in: machines.old)
            try await machines.copy(.whole, .contents, .tree, .verify)
            try await machines.run(machines.destination.mark(isOutdated: false).text, in: machines.top)
            try await machines.expectEqual()
            #expect(try await machines.run("stat -c %b sparse", in: machines.new) == "0\n")
        }
    }

    /// The first four leave sizes and modification times as they were, which is all that rsync compares by default.
    @Test(arguments: [
        "echo X >x/data; touch -d @1 x/data", "mv x z; mv y x; mv z y", "echo X >a; touch -d @1 a",
        "ln a b; : PASS; rm b; echo X >b; touch -d @1 b", "rm -r x a; echo file >x; mkdir a", "chown 5 a; ln a y/a",
    ]) func lastPassCopiesEveryChange(_ change: String) async throws {
        try await Machines.with { machines in
            try await machines.run("mkdir x y; echo a >a; echo x >x/data; echo y >y/data; touch -d @1 a x/data y/data", in: machines.old)
            try await machines.copy(.whole)
            for part in change.components(separatedBy: "; : PASS; ") {
                try await machines.run(part, in: machines.old)
                try await machines.copy(.contents)
            }
            try await machines.copy(.tree, .verify)
            try await machines.expectEqual()
        }
    }

    @Test func lostAndFoundOfTheDestinationStays() async throws {
        try await Machines.with { machines in
            try await machines.run("echo a >a", in: machines.old)
            try await machines.run("mkdir lost+found; echo b >lost+found/12", in: machines.new)
            try await machines.copy(.whole, .contents, .tree, .verify)
            #expect(try await machines.run("cat a lost+found/12", in: machines.new) == "a\nb\n")
        }
    }

    /// Their input stays open and silent, as it does when a cable is cut. They end with the shell that started them, at the latest.
    @Test func scriptsOfALostConnectionAreReplaced() async throws {
        try await Machines.with { machines in
            try await machines.run("echo a >a", in: machines.old)
            try await machines.run(machines.destination.prepareDestination.text, in: machines.top)
            let script = """
                cd "$1"; mkfifo silent started pipe
                sh -c "$2" <silent >/dev/null 2>&1 &
                sh -c "$3" <silent >started 2>/dev/null &
                exec 6>silent 7<started
                read -r identity <&7
                while [ ! -d "$4" ] || flock --nonblock "$4" true; do sleep 0.01; done
                sh -c "$2" <pipe | sh -c "$3" >pipe
                """
            let result = try await Shell.run(script, arguments: [machines.top, machines.sender(.whole), machines.receiver, machines.lists])
            #expect(result.status == 0 && !result.errors.contains("@relayed"), "\(result.errors)")
            try await machines.expectEqual()
        }
    }

    @Test func outdatedCopyIsOverwrittenAndOtherDataIsNot() async throws {
        try await Machines.with { machines in
            func report() async throws -> VolumeCopyScripts.Report {
                VolumeCopyScripts.Report(try await machines.run(machines.destination.inspectDestination.text, in: machines.top))
            }
            try await machines.run("echo 1 >a; echo 2 >b; touch -d @1 a b", in: machines.old)
            #expect(try await !report().isTaken)
            try await machines.run("echo 0 >a; ln a b; touch -d @1 a gone", in: machines.new)
            #expect(try await report().isTaken)
            #expect(try await Shell.run(machines.destination.prepareDestination.text).status != 0)
            let other = VolumeCopyScripts(volume: "other", path: machines.new, in: machines.state)
            try await machines.run(other.mark(isOutdated: true).text, in: machines.top)
            #expect(try await report().isTaken)

            try await machines.run(machines.destination.mark(isOutdated: true).text, in: machines.top)
            #expect(try await report().reusable > 0)
            try await machines.copy(.whole, .contents, .tree, .verify)
            try await machines.expectEqual()
        }
    }

    @Test(arguments: [(true, "still writing"), (false, "the copy differs")])
    func verificationFindsALateWrite(isOnSource: Bool, message: String) async throws {
        try await Machines.with { machines in
            try await machines.run("echo a >a", in: machines.old)
            try await machines.copy(.whole, .contents, .tree)
            try await machines.run("echo b >a", in: isOnSource ? machines.old : machines.new)
            let result = try await machines.connect(machines.sender(.verify))
            #expect(result.status != 0 && result.errors.contains(message), "\(result.errors)")
        }
    }

    @Test(arguments: ["../outside/", "link/", "TOP/outside/"]) func senderWritesOnlyIntoItsFolder(target: String) async throws {
        try await Machines.with { machines in
            try await machines.run("mkdir outside", in: machines.top)
            try await machines.run("echo a >a; ln -s \(machines.top.shellQuoted)/outside link", in: machines.old)
            try await machines.copy(.whole)
            let target = "peer::volume/" + target.replacing("TOP", with: machines.top)
            let sender = machines.sender(.tree).replacing("./ peer::volume/", with: "--keep-dirlinks a \(target.shellQuoted)")
            try #require(sender.contains("--keep-dirlinks"))
            _ = try await machines.connect(sender.replacing("copy --sparse --delete >&2", with: "copy >&2"))
            #expect(try await machines.run("ls outside", in: machines.top).isEmpty)
        }
    }

    @Test func slowReceiverIsStillReachedDirectly() async throws {
        try await Machines.with { machines in
            try await machines.run("echo a >a", in: machines.old)
            try await machines.run(machines.destination.prepareDestination.text, in: machines.top)
            let slow = machines.receiver.replacing("exec flock", with: "sleep 1; exec flock")
            try #require(slow != machines.receiver)
            let result = try await machines.connect(machines.sender(.whole), to: slow)
            #expect(result.status == 0 && !result.errors.contains("@relayed"), "\(result.errors)")
        }
    }

    @Test func portTakesNothingWithoutThePassKey() async throws {
        try await Machines.with { machines in
            try await machines.run(machines.destination.prepareDestination.text, in: machines.top)
            let sender = """
                read -r identity; echo "$identity" | base64 -d >own
                openssl req -x509 -newkey ed25519 -nodes -subj /CN=volume -keyout - >other 2>/dev/null
                for key in ,cert=own ,cert=other ''; do
                    socat -u "OPENSSL:\(machines.address):\(VolumeCopyScripts.port),verify=0,retry=600,interval=0.1,readbytes=8$key" - 2>/dev/null | grep -c RSYNCD >&2
                done
                echo direct
                """
            #expect(try await machines.connect(sender).errors == "1\n0\n0\n")
        }
    }

    /// A stopped process stands in for one that hangs in its handler of SIGTERM.
    @Test func hungConnectionEndsWithThePass() async throws {
        try await Machines.with { machines in
            try await machines.run(machines.destination.prepareDestination.text, in: machines.top)
            let listeners = "'^socat .*bind=\(machines.address),'"
            let sender = """
                read -r identity; echo "$identity" | base64 -d >own
                peer=OPENSSL:\(machines.address):\(VolumeCopyScripts.port),verify=0,retry=600,interval=0.1,cert=own
                socat -u "$peer" CREATE:greeting </dev/null >/dev/null 2>&1 &
                while [ ! -s greeting ] && kill -0 $!; do sleep 0.01; done
                pkill -STOP --count -f \(listeners) >&2
                echo direct
                """
            let result = try await machines.connect(sender)
            let left = try await machines.run("pkill -KILL --count -f \(listeners) || :", in: machines.top)
            #expect(result.status == 0 && result.errors == "2\n", "\(result.errors)")
            #expect(left == "0\n")
        }
    }

    @Test func reportOfAHostileWorkerCannotOverflow() {
        let report = VolumeCopyScripts.Report("room 9223372036854775807\nreusable 9223372036854775807\nbytes -5\nrsync\n")
        #expect(report.room + report.reusable > 0 && report.bytes == 0 && !report.hasRsync)
    }
}
