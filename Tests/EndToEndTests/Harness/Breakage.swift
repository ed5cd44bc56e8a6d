import Bootstrap
import ClusterModel
import Foundation

/// One installed item, and a script that breaks it.
struct Breakage: Sendable {
    var item: DamagedItem
    var script: String
}

extension Store.Report.Problem {
    /// The arguments of the Slipway command that the remedy says to run.
    var command: [String]? { remedy.firstMatch(of: /run: slipway ([^;]+)/).map { $0.1.split(separator: " ").map(String.init) } }
}

extension Store {
    /// Returns a breakage for each installed item of this kind. The items are read from the machine, so a new one needs no new test.
    /// Workers lose their files. On the only control plane node they are changed instead, so that the API stays up.
    func breakages(_ kind: DamagedItem.Kind, on machine: Machine, of cluster: String) async throws -> [Breakage] {
        let isWorker = machine.role == "worker"
        let files = "cut -c 67- \(ContentManifest.checksumsPath)"
        let units = "\(files) | sed -n 's|^\(NodePaths.units)/\\([^/]*\\)$|\\1|p'"
        func each(_ listing: String, _ script: (String) -> String) async throws -> [Breakage] {
            try await on(machine.name, of: cluster, "\(listing); true").split(separator: "\n").map { name in
                Breakage(item: DamagedItem(kind, String(name)), script: script(String(name)))
            }
        }
        switch kind {
        case .file:
            // Edit authorized_keys instead of deleting it, because the repair needs to log in over SSH.
            return try await each(files) { isWorker && $0 != NodePaths.authorizedKeys ? "rm \($0)" : "echo >>\($0)" }
        case .binary:
            return try await each("find /opt/slipway -type f -perm -100 ! -path '\(NodePaths.scripts)/*'") {
                isWorker ? "rm \($0)" : "cp \($0) \($0).new; echo >>\($0).new; touch -r \($0) \($0).new; mv \($0).new \($0)"
            }
        case .image:
            return try await each("echo \(NodeImages.pause)") { "ctr --namespace k8s.io images rm \($0)" }
        case .addonImage:
            return try await each("cat \(NodePaths.imageRecords)/* 2>/dev/null") { "ctr --namespace k8s.io images rm \($0)" }
        case .module:
            // Local machines share the host's kernel.
            return []
        case .sysctl:
            // The minimums belong to the host's kernel. A local machine has its own copy of the others.
            let names = KernelSetting.all.filter { !$0.isMinimum }.map(\.name).joined(separator: " ")
            return try await each("sysctl -e -N \(names)") { "sysctl -qw \($0)=$(($(sysctl -n \($0)) ^ 1))" }
        case .certificate:
            return try await each("ls \(NodePaths.kubeletPKI)/*-current.pem") { ": >\($0); systemctl restart kubelet" }
        case .strayNetwork:
            let network = #"{"cniVersion": "0.4.0", "name": "cilium", "plugins": [{"type": "cilium-cni"}]}"#
            return try await each("echo /etc/cni/net.d/05-cilium.conflist") { "echo '\(network)' >\($0)" }
        case .disabledUnit:
            return try await each("for u in $(\(units)); do [ $(systemctl is-enabled $u) != enabled ] || echo $u; done") {
                "systemctl disable --quiet --no-reload \($0)"
            }
        case .stoppedUnit:
            // The plan starts the units that are enabled, and `validate` reports them as services.
            let isWanted = "[ $(systemctl is-enabled $u) = static ] && grep -q ^Restart=always \(NodePaths.units)/$u"
            return try await each("for u in $(\(units)); do \(isWanted) && echo $u; done") { "systemctl stop \($0)" }
        case .bridge:
            // Deleting it comes last, because a machine may get all of these at once.
            let scripts = [
                "sysctl -qw net.ipv4.conf.cni0.forwarding=0", "ip -4 address flush dev cni0", "ip link set cni0 down", "ip link del cni0",
            ]
            return scripts.map { Breakage(item: DamagedItem(kind, "cni0"), script: $0) }
        case .generatedFile:
            return try await each("sed -n 's/^Environment=POD_RESOLV_CONF=//p' \(NodePaths.units)/kubelet.service") { "rm \($0)" }
        case .outdated: return []
        case .egressRule:
            return try await each("grep -o MASQUERADE /run/slipway/egress") { _ in "iptables -w -t nat -D $(cat /run/slipway/egress)" }
        }
    }

    /// Tries a few items in one round. None of their repairs restarts a service. `RepairTests` tries all items.
    func expectRepairOfSample(on worker: Machine, of cluster: String) async throws {
        var sample = try await breakages(.binary, on: worker, of: cluster).filter { $0.item.name.hasSuffix("/bridge") }
        sample += try await breakages(.sysctl, on: worker, of: cluster).filter { $0.item.name.hasPrefix("net.bridge.") }
        sample += try await breakages(.image, on: worker, of: cluster)
        sample += try await breakages(.strayNetwork, on: worker, of: cluster)
        try await expectRepair(of: [worker.name: sample], in: cluster)
    }

    /// Breaks the items, expects `validate` to name each of them, runs the commands that it prints, and expects a healthy cluster.
    func expectRepair(of breakages: [String: [Breakage]], in cluster: String) async throws {
        for (machine, list) in breakages where !list.isEmpty {
            try await on(machine, of: cluster, "set -e\n" + list.map(\.script).joined(separator: "\n"))
        }
        let report = try await validate(cluster)
        var commands: Set<[String]> = []
        var missed: [String] = []
        for (machine, list) in breakages {
            for item in list.map(\.item) {
                let problem = report.problems.first { $0.address.hasSuffix("/\(machine)") && $0.cause.contains(item.name) }
                if let command = problem?.command {
                    commands.insert(command)
                } else {
                    missed.append("\(item) on \(machine)")
                }
            }
        }
        try check(missed.isEmpty, "validate has no command for \(missed.joined(separator: ", ")):\(report.text)")
        for command in commands.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            try await run(harness.binary, command).expect(0)
        }
        try await expectHealthy(cluster, wait: "3m")
        harness.say("repaired \(breakages.values.joined().count) items")
    }
}
