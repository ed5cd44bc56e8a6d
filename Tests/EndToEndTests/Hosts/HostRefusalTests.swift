import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Runs the built binary on hosts that can't run a cluster, each simulated with private namespaces. Checks the exit code, the message, and
/// that nothing is left behind.
@Suite(
    "HostRefusalTests", .serialized, .harness("refusals"),
    .needsMachines)
struct HostRefusalTests {
    /// Runs `create --yes` in a shell that first runs the script `host` to set up the scenario.
    private func create(
        _ harness: Harness, on host: String, unsharing: [String], _ added: [String] = [], environment: [String: String] = [:],
        state: String = "state-refused", assets: String? = nil
    ) async throws -> ProgramResult {
        let command = [harness.binary] + Store.createArguments("refused", mirror: assets ?? harness.mirror) + added
        return try await harness.run(
            "unshare", unsharing + ["--", "sh", "-euc", "\(host)\nexec \"$@\"", "sh"] + command,
            environment: ["SLIPWAY_STATE": "\(harness.folder)/\(state)"].merging(environment) { $1 })
    }

    /// Checks that no cluster, key or local cloud record was created.
    private func expectNothing(_ harness: Harness, state: String = "state-refused") throws {
        let stored = HostMachines.names(in: "\(harness.folder)/\(state)").filter { !$0.hasPrefix(".") }
        try check(stored.isEmpty, "the store has \(stored)")
        try check(!FileManager.default.fileExists(atPath: harness.keyFile), "a key was created")
        try check(HostMachines.names(in: harness.localRoot).isEmpty, "the local cloud has \(HostMachines.names(in: harness.localRoot))")
    }

    @Test("a user who is not root is refused with 77")
    func nonRootUserIsRefused() async throws {
        try await withHarness { harness in
            let state = "\(harness.folder)/state-refused"
            try FileManager.default.createDirectory(atPath: state, withIntermediateDirectories: true)
            chown(state, 65534, 65534)
            // Allow reading, because the binary and the mirror may be in folders that other users can't enter.
            let nobody = [
                "--reuid", "65534", "--regid", "65534", "--clear-groups", "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search",
            ]
            let result = try await harness.run(
                "setpriv", nobody + ["--", harness.binary] + Store.createArguments("refused", mirror: harness.mirror),
                environment: ["SLIPWAY_STATE": state])
            try result.expect(77).expectErrors(contain: "root privileges (this is user 65534)", "sudo")
            try expectNothing(harness)
            try FileManager.default.removeItem(atPath: state)
        }
    }

    @Test("missing programs are listed with their packages, and exit 77")
    func missingToolsAreListed() async throws {
        try await withHarness { harness in
            let layer = "\(harness.folder)/layer"
            for folder in ["upper", "work"] {
                try FileManager.default.createDirectory(atPath: "\(layer)/\(folder)", withIntermediateDirectories: true)
            }
            let host = """
                mount -t overlay -o lowerdir=/usr/bin,upperdir=\(layer)/upper,workdir=\(layer)/work overlay /usr/bin
                rm /usr/bin/systemd-nspawn /usr/bin/mmdebstrap
                """
            let result = try await create(harness, on: host, unsharing: ["--mount"])
            try result.expect(77).expectErrors(
                contain: "systemd-nspawn (package systemd-container)", "mmdebstrap (package mmdebstrap)",
                "apt-get install mmdebstrap systemd-container")
            try expectNothing(harness)
            try FileManager.default.removeItem(atPath: layer)
        }
    }

    @Test("a full disk for machines or caches exits 77 with the space needed", arguments: ["SLIPWAY_LOCAL_ROOT", "SLIPWAY_CACHE"])
    func fullDiskIsRefused(_ variable: String) async throws {
        try await withHarness { harness in
            let disk = "\(harness.folder)/disk"
            try FileManager.default.createDirectory(atPath: disk, withIntermediateDirectories: true)
            let result = try await create(
                harness, on: "mount -t tmpfs -o size=1m tmpfs \(disk)", unsharing: ["--mount"], environment: [variable: disk])
            try result.expect(77).expectErrors(
                contain: "\(variable == "SLIPWAY_CACHE" ? 1 : 3) GB of free space at \(disk) (there are 1 MB)")
            try expectNothing(harness)
        }
    }

    @Test("a full state disk exits 1 before anything is created, and the command resumes once there is space")
    func createFailsEarlyIfStateStoreDiskIsFull() async throws {
        try await withHarness { harness in
            let state = "\(harness.folder)/state-full"
            try FileManager.default.createDirectory(atPath: state, withIntermediateDirectories: true)
            // The tmpfs disappears with its namespace, so the next command must run in the same one.
            let host = """
                mount -t tmpfs -o size=16k tmpfs \(state)
                code=0
                "$@" || code=$?
                test $code = 1
                mount -o remount,size=64m \(state)
                "\(harness.binary)" update cluster refused --detailed-exit-code || code=$?
                test $code = 2
                echo went on
                set -- true
                """
            let result = try await create(harness, on: host, unsharing: ["--mount"], state: "state-full")
            try result.expect(0).expectErrors(contain: "No space left on device", "free up space on its disk")
            try check(result.output.contains("went on"), "with free space it does not resume:\(result.outputTail)")
            try check(HostMachines.names(in: harness.localRoot).isEmpty, "the local cloud has \(HostMachines.names(in: harness.localRoot))")
            try? FileManager.default.removeItem(atPath: harness.keyFile)
        }
    }

    @Test("a range that the host uses exits 77 and names the conflict")
    func rangeInUseIsRefused() async throws {
        try await withHarness { harness in
            let result = try await create(
                harness, on: "ip link set lo up\nip addr add 100.96.20.1/26 dev lo", unsharing: ["--net"],
                ["--local-cidr", "100.96.20.0/24"])
            try result.expect(77).expectErrors(contain: "in use: 100.96.20.0/26 by an address of lo", "choose another cidr, or none")
            try expectNothing(harness)
        }
    }

    @Test("missing assets exit 69, and corrupt ones exit 1")
    func missingOrCorruptAssetsFail() async throws {
        try await withHarness { harness in
            let missing = try await create(harness, on: "", unsharing: ["--mount"], assets: "\(harness.folder)/none")
            try missing.expect(69).expectErrors(contain: "\(harness.folder)/none/stable.txt: No such file", "slipway get assets")
            try expectNothing(harness)

            // The mirror's folders are links into the cache. Without -L, the test would damage the cache through them.
            let damaged = "\(harness.folder)/damaged"
            let host = """
                mkdir -p \(damaged)
                mount -t tmpfs tmpfs \(damaged)
                cp -rsL "\(harness.mirror)/." \(damaged)
                kubelet=$(echo \(damaged)/"$(cat \(damaged)/stable.txt)"/bin/linux/*/kubelet)
                rm "$kubelet"
                echo "something else" >"$kubelet"
                """
            let wrong = try await create(harness, on: host, unsharing: ["--mount"], assets: damaged)
            try wrong.expect(1).expectErrors(contain: "the SHA-256 of \(damaged)/v", "kubelet is ", "but its checksum file says")
            try check(HostMachines.names(in: harness.localRoot).isEmpty, "the local cloud has \(HostMachines.names(in: harness.localRoot))")
            try await harness.store("state-refused").slipway("delete", "cluster", "refused", "--yes").expect(0)
            try? FileManager.default.removeItem(atPath: harness.keyFile)
        }
    }

    @Test("the host is left unchanged")
    func hostIsLeftUnchanged() async throws {
        try await withHarness { harness in
            let differences = try await harness.hostDifferences()
            try check(differences.isEmpty, "the host has changed:\n\(differences.joined(separator: "\n"))")
        }
    }
}
