import ClusterModel
import Glibc
import HostFiles
import Subprocess
import SystemPackage
import Templates

/// The commands and arguments that start a machine on the host.
struct MachineLaunch: Sendable {
    var name: String
    var folder: String
    var imageRoot: String
    var namespace: String
    /// The host's folder of the cluster's volumes.
    var volumes: String
    /// The cgroup of the cluster's egress, which outlives the machine.
    var uplink: String
    /// The host's device files that the machine can also access.
    var devices: [String]
    var limits: MachineLimits
    /// The resources that the machine's kubelet must reserve for the host (`HostCapacity.beyond`).
    var systemReserved: String

    /// Arguments for systemd-nspawn. The launch script creates these paths in the machine's mount namespace.
    var arguments: [String] {
        [
            "--directory=/run/slipway/root", "--machine=\(name)", "--boot", "--keep-unit", "--register=no", "--link-journal=no",
            "--resolv-conf=off", "--timezone=off", "--console=read-only", "--capability=all",
            "--network-namespace-path=/run/slipway/netns", "--system-call-filter=@keyring bpf perf_event_open",
        ] + devices.map { "--bind=\($0)" }
            + MachineDisk.bound.map { "--bind=/run/slipway/bind/\($0):/var/lib/\($0)" }
            + ["--bind=/run/slipway/bind/volumes:\(LocalVolumes.onMachines)"]
            + ["--setenv=SYSTEMD_COLORS=0", "--setenv=SYSTEM_RESERVED=\(systemReserved)"]
    }

    /// The machine's entire environment on the host. Slipway's own isn't inherited, because it may contain passwords.
    static let environment: [Environment.Key: String] = [
        "PATH": Tool.folders.joined(separator: ":"), "LC_ALL": "C", "SYSTEMD_NSPAWN_API_VFS_WRITABLE": "network",
    ]

    var console: String { "\(folder)/console.log" }

    /// Starts the machine in the cgroup and returns once its first process is starting.
    func start(in cgroups: Cgroups, cgroup: String) async throws {
        let machine = [folder, imageRoot, "\(LocalNetwork.namespaces)/\(namespace)", volumes] + arguments
        let outcome: Tool.Outcome
        if Self.hostRunsSystemd {
            outcome = try await Tool.attempt("systemd-run", unitArguments(cgroup, joining: cgroups.ownFolders(cgroup)) + machine)
        } else {
            let script = ["-c", LocalTemplates.startScript, "start", console, LocalTemplates.launchScript]
            outcome = try await Tool.attempt(
                "sh", script + cgroups.procsFiles(cgroup) + ["--"] + machine, environment: .custom(Self.environment))
        }
        guard outcome.succeeded else {
            throw SlipwayError(.failed, doing: "launching the machine", cause: outcome.errorSummary)
        }
    }

    static var hostRunsSystemd: Bool { disk.exists("/run/systemd/system") }

    /// Returns the systemd-run arguments for a transient unit, which is required on hosts where systemd owns the cgroups. The launch script
    /// is the main process: systemd signals only it, and it shuts the machine down cleanly. The caller appends the script's arguments.
    /// - Parameter cgroups: The machine's cgroups for v1 hierarchies in which systemd gives the unit none.
    func unitArguments(_ unit: String, joining cgroups: [String] = []) -> [String] {
        let properties =
            [
                "Type=exec", "KillMode=mixed", "Delegate=yes", "StandardOutput=append:\(console)",
                // Same as systemd's own unit for containers. The default is a fraction of the host's limit, which fits few pods.
                "TasksMax=16384",
                // A machine's services get 15 seconds each to stop, and few depend on each other.
                "TimeoutStopSec=90s",
                // On host shutdown, these are stopped after the machine.
                "After=network.target \(uplink).service", "RequiresMountsFor=\(folder)",
            ] + limits.unitProperties
        return ["--unit=\(unit)", "--description=Slipway machine \(name)", "--collect", "--quiet"]
            + properties.map { "--property=\($0)" } + Self.environment.map { "--setenv=\($0.key.rawValue)=\($0.value)" }.sorted()
            + (cgroups.isEmpty ? [] : ["sh", "-c", LocalTemplates.joinScript, "join"] + cgroups + ["--"])
            + ["unshare", "--mount", "--propagation", "slave", "sh", "-c", LocalTemplates.launchScript, "launch"]
    }
}
