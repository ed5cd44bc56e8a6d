import ClusterModel
import Templates

/// The release of one machine's host. Slipway runs it over SSH, and also leaves it on the host as a script for the owner.
struct HostRelease {
    let cluster: ClusterIdentity
    let machine: String
    let role: MachineRole
    let podRange: String
    let network: NetworkSpec

    var token: String { cluster.token(of: machine) }

    /// The variables of `templates/host/release.sh`.
    var environment: [(String, String)] {
        NodeFootprint(role).environment + [("POD_RANGE", podRange), ("OTHER_NETWORK", network.connectsPods ? "" : "yes")]
    }

    /// The text of `slipway-clean-host`, without the final newline.
    var script: String {
        let values = [("TOKEN", token), ("OWNER", "\(machine) of the cluster \(cluster.name) (\(cluster.uid))")] + environment
        return "#!/bin/sh\n# Installed by Slipway. Run it without arguments to see what it does.\n"
            + values.map { "\($0)=\($1.shellQuoted)\n" }.joined() + HostTemplates.common + HostTemplates.cleanScript
            + HostTemplates.releaseScript + "echo 'The host is clean.'"
    }

    /// Describes how a host differs from its state before the claim.
    static func comparison(_ lines: HostLines, of host: HostSpec) -> String {
        let kinds = [("changed ", lines.all("changed")), ("new ", lines.all("new")), ("missing ", lines.all("gone"))]
        var parts = kinds.filter { !$1.isEmpty }.map { title, things in
            title + things.prefix(20).joined(separator: ", ") + (things.count > 20 ? ", and \(things.count - 20) more" : "")
        }
        let packages = lines.all("package")
        if !packages.isEmpty { parts.append("packages stay: apt-get purge --autoremove \(packages.joined(separator: " "))") }
        guard lines.first("unknown") == nil else {
            return "\(host.address) is given back, but its originals in /var/lib/slipway-host were gone, so none were restored"
                + parts.map { "; \($0)" }.joined()
        }
        if parts.isEmpty { return "\(host.address) is given back as it was" }
        return "\(host.address) is given back, but differs from before Slipway used it: " + parts.joined(separator: "; ")
    }
}

extension HostRelease {
    init(_ definition: DesiredMachine, of cluster: ClusterIdentity, network: NetworkSpec) {
        self.init(cluster: cluster, machine: definition.name, role: definition.role, podRange: "\(definition.podCIDR)", network: network)
    }

    init(_ claimFile: HostClaimFile, network: NetworkSpec) {
        self.init(
            cluster: claimFile.cluster, machine: claimFile.machine, role: claimFile.role, podRange: claimFile.tags[Tag.podCIDR] ?? "",
            network: network)
    }
}
