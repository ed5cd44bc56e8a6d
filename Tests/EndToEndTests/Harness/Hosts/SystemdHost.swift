import Foundation
import Glibc

/// A typical host, with systemd as its init process. It boots this machine's root file system, or another one, in new namespaces on a
/// temporary overlay.
struct SystemdHost: Sendable {
    /// Boots the host. Shuts it down on SIGTERM, or kills it when the tests exit. Usage: `host DATA PID-OF-TESTS CACHE PROGRAMS ROOT
    /// MIRROR`.
    private static let script = """
        data=$1 tests=$2 name=slipway-test-host
        mkdir -p "$data"
        # These mounts are only visible in this namespace.
        mount -t tmpfs host /run
        mount -t tmpfs host /mnt
        mkdir /mnt/upper /mnt/work /mnt/root
        mount -t overlay -o lowerdir="$5",upperdir=/mnt/upper,workdir=/mnt/work host /mnt/root
        units=/mnt/root/etc/systemd/system
        rm -rf "$units"/*.wants
        ln -sf /lib/systemd/system/basic.target "$units/default.target"
        for unit in systemd-udevd.service systemd-udevd-kernel.socket systemd-udevd-control.socket systemd-udev-trigger.service \
            systemd-modules-load.service sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount; do
            ln -sf /dev/null "$units/$unit"
        done
        # The host gets a subtree of each cgroup hierarchy.
        hierarchies=$(awk '$3 == "cgroup" || $3 == "cgroup2" { print $2 }' /proc/mounts)
        leave() {
            for top in $hierarchies; do
                echo $$ >"$top/cgroup.procs"
                find "$top/$name" -depth -type d -exec rmdir {} +
            done 2>/dev/null || :
        }
        leave
        for top in $hierarchies; do
            mkdir "$top/$name"
            if [ -e "$top/$name/cpuset.cpus" ] && [ -e "$top/cpuset.cpus" ]; then
                cat "$top/cpuset.cpus" >"$top/$name/cpuset.cpus"
                cat "$top/cpuset.mems" >"$top/$name/cpuset.mems"
                echo 1 >"$top/$name/cgroup.clone_children"
            fi
            echo $$ >"$top/$name/cgroup.procs"
        done
        SYSTEMD_NSPAWN_API_VFS_WRITABLE=network setpriv --pdeathsig KILL systemd-nspawn --directory=/mnt/root --machine=$name --boot \
            --keep-unit --register=no --link-journal=no --resolv-conf=off --timezone=off --console=pipe --capability=all --private-network \
            --system-call-filter='@keyring bpf perf_event_open' --bind=/dev/kmsg --bind="$data" --bind="$3" \
            --bind="$4" --bind="$6" </dev/null &
        host=$!
        trap 'kill -TERM $host' TERM
        while kill -0 $host 2>/dev/null; do
            kill -0 "$tests" 2>/dev/null || kill -KILL $host
            sleep 0.2
        done
        leave
        """

    /// Remounts the cgroup v1 controllers, which start out read-only, so that the host can use them.
    private static let controllers = """
        grep ' cgroup ' /proc/mounts | while read -r _ folder _ options _; do
            case ,$options, in *,name=*) continue ;; esac
            umount "$folder"
            mount -t cgroup -o "nosuid,nodev,noexec,${folder##*/}" cgroup "$folder"
        done
        """

    let harness: Harness
    private let leader: String

    private static func data(_ harness: Harness) -> String { "\(harness.folder)/systemd-host" }

    /// Boots the host, and shuts it down when `body` returns.
    static func booted(_ harness: Harness, root: String = "/", _ body: (SystemdHost) async throws -> Void) async throws {
        let cache = Setup.environment["SLIPWAY_CACHE"] ?? "/var/cache/slipway"
        _ = try await harness.run(
            "unshare",
            [
                "--mount", "--propagation", "slave", "sh", "-uc", script, "host", data(harness), "\(getpid())", cache,
                (harness.binary as NSString).deletingLastPathComponent, root, harness.mirror,
            ],
            limit: .seconds(400)
        ) { program in
            do {
                let leader = try await until("the host boots:\(program.errors)") {
                    let found = try await harness.run("sh", ["-c", "pgrep -P \"$(pgrep -P \(program.pid) -x systemd-nspawn)\" -x systemd"])
                    return found.status == 0 ? found.output.trimmingCharacters(in: .whitespacesAndNewlines) : nil
                }
                let host = SystemdHost(harness: harness, leader: leader)
                _ = try await until("the host is up") {
                    try await host.run("systemctl", "is-system-running").output.hasPrefix("running") ? true : nil
                }
                try await host.run("sh", "-euc", controllers).expect(0)
                try await body(host)
            } catch {
                program.send(SIGTERM)
                while program.isRunning { try await Task.sleep(for: .milliseconds(50)) }
                throw error
            }
            program.send(SIGTERM)
        }
    }

    /// Runs a program on the host.
    @discardableResult
    func run(_ program: String, _ arguments: String...) async throws -> ProgramResult {
        let data = Self.data(harness)
        let own = [
            "SLIPWAY_STATE": "\(data)/state", "SLIPWAY_LOCAL_ROOT": "\(data)/local", "SLIPWAY_KEY_FILE": "\(data)/key",
            "KUBECONFIG": "\(data)/kubeconfig",
        ]
        return try await harness.run("nsenter", ["--target", leader, "--all", "--", program] + arguments, environment: own)
    }
}
