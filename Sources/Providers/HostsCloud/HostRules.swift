import Bootstrap
import ClusterModel

/// Checks whether a host can become a node. Performs no I/O.
struct HostRules {
    typealias Finding = HostReport.Finding

    /// Supported systems, as `ID VERSION_ID` from os-release(5).
    static let systems = ["debian 12", "debian 13", "ubuntu 22.04", "ubuntu 24.04", "ubuntu 26.04"]
    /// The maximum clock offset in seconds. Certificates are issued by this machine's clock, backdated by five minutes.
    static let clockLimit = 60.0
    /// The minimum memory. A 2 GB host reports less than that, because the kernel reserves some.
    static let minMemoryMiB = 1700
    /// Packages that start services on installation, so the host's owner must install them.
    private static let servicePackages: Set<String> = ["containerd", "etcd-server"]

    let host: HostSpec
    let role: MachineRole
    let inventory: HostInventory
    let facts: HostInspection
    /// The architecture of the cluster's other hosts, or nil for the first host.
    let architecture: Architecture?

    var findings: [Finding] {
        let all: [[Finding]] = [
            system, owner, oldChains, address, ports, ranges, clock, resolver, sharedRules, firewalld, firewall, modules, packetQueue,
            cgroups,
            packages, versions, size, folders,
        ]
        return all.flatMap(\.self)
    }

    /// The errors that can be detected while the host is still another machine of the cluster.
    var findingsBeforeMove: [Finding] { (address + size).filter { $0.severity == .error } }

    /// The address that other hosts will use, or nil unless exactly one of the host's addresses qualifies.
    var clusterAddress: IPv4Address? { candidates.count == 1 ? candidates.first : nil }

    private var candidates: [IPv4Address] {
        if host.clusterAddress == nil, let network = inventory.settings.network {
            return facts.addresses.filter { network.contains($0) && $0 != inventory.settings.floatingAddress }
        }
        return facts.addresses.filter { $0 == host.clusterAddress ?? host.address }
    }

    /// Returns the TCP ports on a `role` host that a `peer` host connects to.
    static func ports(of role: MachineRole, askedBy peer: MachineRole) -> [Int] {
        guard role == .controlPlane else { return peer == .controlPlane ? [NodePorts.kubelet] : [] }
        return [NodePorts.api] + (peer == .controlPlane ? [NodePorts.etcdClient, NodePorts.etcdPeer, NodePorts.kubelet] : [])
    }

    private var system: [Finding] {
        var all: [Finding] = []
        let supported: Advice = "use Debian 12 or 13, or Ubuntu 22.04, 24.04 or 26.04"
        if (facts.lines.number("systemd") ?? 0) < 247 {
            all.append(Finding(.error, "system", "it does not run systemd 247 or later", remedy: supported))
        } else if !Self.systems.contains(facts.lines.first("release") ?? "") {
            all.append(
                Finding(.warning, "system", "Slipway does not support \(facts.lines.first("system") ?? "its system")", remedy: supported))
        }
        if facts.survey.architecture == nil {
            all.append(Finding(.error, "system", "its processor is \(facts.survey.processor)", remedy: "use an amd64 or arm64 host"))
        } else if let own = facts.survey.architecture, let architecture, own != architecture {
            all.append(
                Finding(
                    .error, "system", "it is \(own.rawValue), and the other hosts are \(architecture.rawValue)",
                    remedy: "use hosts of one architecture"))
        }
        if facts.lines.first("selinux") != nil {
            all.append(Finding(.warning, "system", "SELinux is enforcing, and Slipway provides no policy", remedy: "setenforce 0"))
        }
        return all
    }

    private var owner: [Finding] {
        // containerd takes the first network in the folder.
        let networks = facts.lines.all("podman-network").filter { !inventory.network.connectsPods || $0 < "10-slipway.conflist" }
        let signs = facts.lines.all("foreign") + networks.map { "pods would join podman's network /etc/cni/net.d/\($0)" }
        guard !signs.isEmpty else { return [] }
        return [
            Finding(
                .error, "owner", "it has another Kubernetes, etcd or container runtime: \(signs.joined(separator: "; "))",
                remedy: "Slipway leaves that alone: remove it with its data, or use another host")
        ]
    }

    /// These chains come before the owner's own rules, so opening a port wouldn't help.
    private var oldChains: [Finding] {
        let chains = facts.lines.all("old-chain")
        guard !chains.isEmpty else { return [] }
        let script = "for t in iptables ip6tables; do $t-save | grep -v -e SLIPWAY- -e KUBE- | $t-restore; done"
        return [
            Finding(
                .error, "owner",
                "it has rules of an earlier cluster, which would drop this one's packets: \(chains.joined(separator: ", "))",
                remedy:
                    "take the lines with SLIPWAY- or KUBE- out of your saved rules, such as /etc/iptables/rules.v4, and out of the running ones: "
                    + "\(command: "sudo sh -c \(script)")")
        ]
    }

    private var address: [Finding] {
        if let clusterAddress { return facts.survey.dynamicAddresses.contains(clusterAddress) ? [.dynamic(clusterAddress)] : [] }
        guard facts.has("ip") else { return [] }
        let wanted =
            if host.clusterAddress == nil, let network = inventory.settings.network {
                "\(candidates.isEmpty ? "no address" : "\(candidates.count) addresses") in \(network)"
            } else {
                "no link with the address \(host.clusterAddress ?? host.address)"
            }
        let example = (candidates.first ?? facts.addresses.first).map { "\($0)" } ?? "ADDRESS"
        return [
            Finding(
                .error, "address", "it has \(wanted); it has \(facts.addresses.map { "\($0)" }.joined(separator: ", "))",
                remedy: "say where the other hosts reach it, on its line: clusterAddress: \(example)")
        ]
    }

    private var ports: [Finding] {
        let own = [NodePorts.etcdClient, NodePorts.etcdPeer, NodePorts.etcdMetrics, NodePorts.controllerManager, NodePorts.scheduler]
        let tcp = [NodePorts.api, NodePorts.kubelet, NodePorts.kubeletHealth, NodePorts.proxyHealth] + (role == .controlPlane ? own : [])
        let needed = Set(tcp.map { "tcp \($0)" } + (inventory.network.connectsPods ? ["udp \(inventory.settings.tunnel.port)"] : []))
        // Ignore the probe of an interrupted check, which exits by itself.
        let taken = facts.lines.rows("port").filter { needed.contains($0.prefix(2).joined(separator: " ")) && $0.last != ReachProbe.name }
        return Set(taken).sorted { $0.lexicographicallyPrecedes($1) }.map { row in
            Finding(
                .error, "ports", "\(row[0].uppercased()) port \(row[1]) is in use by \(row.dropFirst(2).first ?? "the kernel")",
                remedy: row[0] == "udp" ? "choose another: spec.cloud.hosts.tunnel.port" : "stop that program, or give it another port")
        }
    }

    private var ranges: [Finding] {
        // Wider routes are default routes, or the two halves of one that VPNs install.
        let routes = facts.lines.all("route").compactMap { IPv4CIDR($0) ?? IPv4CIDR("\($0)/32") }.filter { $0.prefix > 8 }
        return [("podCIDR", inventory.network.podCIDR), ("serviceCIDR", inventory.network.serviceCIDR)].compactMap { field, range in
            routes.first { $0.overlaps(range) }.map { route in
                Finding(
                    .error, "ranges", "it has a route to \(route), which overlaps \(range)", remedy: "choose another spec.network.\(field)")
            }
        }
    }

    private var clock: [Finding] {
        let offset = facts.clockOffset
        guard offset.lowerBound > Self.clockLimit || offset.upperBound < -Self.clockLimit else { return [] }
        let distance = offset.lowerBound > 0 ? "\(Int(offset.lowerBound)) seconds ahead of" : "\(Int(-offset.upperBound)) seconds behind"
        return [Finding(.error, "clock", "its clock is \(distance) this machine's", remedy: "where it is wrong: timedatectl set-ntp true")]
    }

    private var resolver: [Finding] {
        let loopback = facts.lines.all("resolver").map { path in
            Finding(
                .warning, "system", "\(path) has only name servers on loopback addresses, which pods cannot reach",
                remedy: "add a name server at another address")
        }
        let missing = facts.lines.all("no-resolver").map { path in
            Finding(
                inventory.forwardsDNS ? .error : .warning, "system", "\(path) lists no name server, and CoreDNS doesn't start without one",
                remedy: "configure a name server on the host; in a network without one, any address that pods can reach will do")
        }
        return loopback + missing
    }

    /// Conflicts with the owner's nftables rules. iptables stores a node's rules in nftables too.
    private var sharedRules: [Finding] {
        let unreadable: [Finding] = facts.lines.all("unreadable-table").map { table in
            Finding(
                .error, "firewall",
                "the table ip \(table) of nftables has rules that iptables cannot read, and Kubernetes needs that table",
                remedy: "give yours another name in /etc/nftables.conf, then: systemctl restart nftables")
        }
        guard facts.lines.first("flushes") != nil else { return unreadable }
        let flush = Finding(
            .warning, "firewall", "each reload of nftables will remove the rules of pods and Services for up to a minute",
            remedy: "in /etc/nftables.conf, replace `flush ruleset` with two lines for each of your tables: "
                + "`table inet filter` and `delete table inet filter`")
        return unreadable + [flush]
    }

    /// Warnings only: the host works for now, and one that is replaced in place is already wiped by the time it is checked.
    private var firewalld: [Finding] {
        var all: [Finding] = []
        if facts.lines.first("firewalld-forgets") != nil, inventory.network.connectsPods {
            all.append(
                Finding(
                    .warning, "firewall", "firewalld will drop the packets of pods after its next reload or boot",
                    remedy: "\(Firewalld.trustingPods)"))
        }
        if facts.lines.first("firewalld-stopped") != nil {
            all.append(
                Finding(
                    .warning, "firewall", "firewalld is stopped, so its rules cannot be checked, and it starts at the next boot",
                    remedy: "start it and check again, or: systemctl disable firewalld"))
        }
        if facts.lines.first("firewalld-flushes") != nil {
            all.append(
                Finding(
                    .warning, "firewall", "each reload of firewalld will remove the rules of pods and Services for up to a minute",
                    remedy: "in place of a reload, run each firewall-cmd twice: with and without --permanent"))
        }
        return all
    }

    private var firewall: [Finding] {
        let bridges = facts.lines.all("bridge").map { bridge in
            Finding(
                .warning, "firewall",
                "Kubernetes needs br_netfilter, with which the firewall also filters traffic on the bridge \(bridge)",
                remedy: "\(command: "iptables -I FORWARD -i \(bridge) -o \(bridge) -j ACCEPT")")
        }
        guard inventory.network.connectsPods else { return bridges }
        return bridges
            + facts.lines.rows("firewall").map { row in
                guard row.first == "nftables" else {
                    return Finding(.error, "firewall", "firewalld would drop the packets of pods", remedy: "\(Firewalld.trustingPods)")
                }
                return Finding(
                    .error, "firewall", "the table \(row.dropFirst().joined(separator: " ")) of nftables would drop the packets of pods",
                    remedy: "add at the top of its input and forward chains: iifname { \"cni0\", \"slipway0\" } accept; "
                        + "and to forward: ct state established,related accept; ct status dnat accept")
            }
    }

    private var modules: [Finding] {
        let lacking = facts.lines.all("module").filter { $0 != "vxlan" || inventory.network.connectsPods && !inventory.usesWireGuard }
        guard !lacking.isEmpty else { return [] }
        return [
            Finding(
                .error, "modules", "its kernel lacks \(lacking.joined(separator: ", "))",
                remedy: "install kmod and the modules of the running kernel; on Ubuntu: apt-get install linux-modules-extra-$(uname -r)"
                    + (lacking.contains("wireguard") ? "; for a kernel that has no WireGuard: apt-get install wireguard-go" : ""))
        ]
    }

    /// The enforcer's pod becomes ready without the module, so nothing else would show that policies have no effect.
    private var packetQueue: [Finding] {
        guard inventory.enforcesNetworkPolicies, facts.lines.all("optional-module").contains("nft_queue") else { return [] }
        return [
            Finding(
                .warning, "modules", "its kernel lacks nft_queue, so network policies won't apply to its pods",
                remedy: "install the modules of the running kernel, or take \(AddonSpec.networkPolicies) out of addons")
        ]
    }

    private var cgroups: [Finding] {
        let lacking = facts.lines.all("cgroup").filter(\.isShortWord)
        guard !lacking.isEmpty else { return [] }
        let options = lacking.map { "cgroup_enable=\($0)" }.joined(separator: " ")
        return [
            Finding(
                .error, "system", "kubelet needs cgroup controllers that are off: \(lacking.joined(separator: ", "))",
                remedy: "add \(options) to the kernel's command line (on a Raspberry Pi, in /boot/firmware/cmdline.txt), and reboot")
        ]
    }

    private var packages: [Finding] {
        let names = Set(facts.missing.map(\.package)).sorted()
        guard !names.isEmpty else { return [] }
        let list = names.joined(separator: " ")
        let services = names.filter(Self.servicePackages.contains)
        if !services.isEmpty {
            let units = services.map { $0 == "etcd-server" ? "etcd" : $0 }
            return [
                Finding(
                    .error, "packages", "this release of Kubernetes runs on the system's own \(units.joined(separator: " and "))",
                    remedy: "apt-get install \(list) && systemctl disable --now \(units.joined(separator: " ")), then empty "
                        + units.map { "/var/lib/\($0)" }.joined(separator: " and "))
            ]
        }
        // Without `ip`, the host's addresses can't be determined.
        guard facts.has("apt-get"), facts.has("ip") else {
            let programs = facts.missing.map(\.program).joined(separator: ", ")
            let isUsable = facts.missing == [RequiredTools.authorities]
            return [
                Finding(
                    isUsable ? .warning : .error, "packages", "it lacks \(programs)",
                    remedy: "install them; on Debian: apt-get install \(list)")
            ]
        }
        return [
            Finding(
                .warning, "packages", "Slipway will install \(list), and they stay", remedy: "or do it yourself: apt-get install \(list)")
        ]
    }

    /// Version problems of the distribution's own programs, if they are used. Ubuntu 22.04 has etcd 3.3, which lacks learners, and
    /// containerd 2 dropped the interface that kubelet 1.20 uses.
    private var versions: [Finding] {
        facts.lines.rows("version").compactMap { row -> Finding? in
            guard row.count == 2, row[0].isShortWord else { return nil }
            let numbers: [Int] = row[1].split(whereSeparator: { !$0.isNumber }).compactMap { Int($0) }
            guard numbers.count >= 2 else { return nil }
            let isEtcd = row[0] == "etcd"
            let fits: Bool = isEtcd ? !numbers.lexicographicallyPrecedes([3, 4]) : numbers[0] == 1
            guard !fits else { return nil }
            let needed = isEtcd ? "3.4 or later" : "version 1"
            return Finding(
                .error, "packages", "it has \(row[0]) \(row[1]), and this release of Kubernetes needs \(needed)",
                remedy: "choose a later spec.kubernetesVersion, for which Slipway installs \(row[0]) itself")
        }
    }

    private var size: [Finding] {
        lack("cpus", role == .controlPlane ? InstanceType.host.cpus : 1, "processors")
            + lack("memory", Self.minMemoryMiB, "MiB of memory")
    }

    private var folders: [Finding] {
        NodeFolder.findings(of: NodeFolder.all(on: role, network: inventory.network), rows: facts.lines.rows("folder"))
    }

    private func lack(_ key: Substring, _ least: Int, _ unit: String) -> [Finding] {
        guard let found = facts.lines.number(key), found < least else { return [] }
        return [Finding(.error, "size", "it has \(found) \(unit)", remedy: "give it \(least) or more")]
    }
}

extension HostReport.Finding {
    static func owned(_ claimFile: HostClaimFile) -> Self {
        let cluster = claimFile.cluster
        return Self(
            .error, "owner", claimFile.owner,
            remedy: "remove it from that cluster first, or use another host; if the cluster is yours and its store is lost: "
                + "\(slipway: "update cluster \(cluster.name) --recover --uid \(cluster.uid) -f FILE")")
    }

    /// Creates the finding for a host that can't be inspected.
    init(_ error: SlipwayError) {
        self.init(
            .error, error.doing == HostLogins.becomingRoot ? "sudo" : "login", error.cause,
            remedy: error.hint ?? "check that the host runs, and its line in the spec")
        unknownHostKey = error.unknownHostKey
    }

    func refusal(of host: HostSpec) -> SlipwayError {
        SlipwayError(.refused, at: Address(.host, "\(host.address)"), doing: "claiming it", cause: cause, hint: remedy)
    }
}
