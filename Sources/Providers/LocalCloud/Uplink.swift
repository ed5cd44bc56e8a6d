import ClusterModel
import Glibc
import HostFiles

/// A cluster network's egress: a user-space network stack that connects out like any other program on this host. It needs no routes, rules
/// or forwarding on the host, and can't reach the host's loopback addresses.
struct Uplink: Sendable {
    static let program = "slirp4netns"
    /// Required host programs and their Debian packages.
    static let programs = [(program, "slirp4netns"), ("iptables", "iptables")]
    /// The program's link, in the namespace of the cluster's router.
    static let link = "tap0"
    /// A range reserved for documentation (RFC 5737), so it can't overlap any machines, pods or services.
    private static let range = "192.0.2.0/24"
    /// The DNS server that forwards to this host's resolver. Machines use it even without egress, so that lookups fail immediately.
    static let resolver = "192.0.2.3"

    /// Returns the reason that external names won't resolve with this `/etc/resolv.conf`, or nil if they will. The program forwards queries
    /// over the IP version that they arrive on, and machines and pods have only IPv4.
    static func dnsBlocker(resolvConf: String) -> (cause: String, hint: String)? {
        let resolvers = resolvConf.split(separator: "\n").compactMap { line in
            let words = line.split(whereSeparator: \.isWhitespace)
            return words.count > 1 && words[0] == "nameserver" ? String(words[1]) : nil
        }
        guard !resolvers.isEmpty, !resolvers.contains(where: { IPv4Address($0) != nil }) else { return nil }
        return (
            "this host resolves names by IPv6 only (\(resolvers.joined(separator: ", "))), and machines ask by IPv4",
            "add a nameserver with an IPv4 address to /etc/resolv.conf (systemd-resolved has 127.0.0.53)"
        )
    }

    let names: LocalNames
    /// The network namespace to connect out through, or nil for the host's. Set in tests.
    var outside: String?

    private var cgroup: String { names.uplinkCgroup }
    private var namespace: String { "\(LocalNetwork.namespaces)/\(names.namespace)" }

    /// The systemd-run arguments for systemd hosts. `stop` kills the program, so SIGKILL counts as success.
    var unitArguments: [String] {
        ["--unit=\(cgroup)", "--description=Slipway uplink", "--collect", "--quiet", "--property=SuccessExitStatus=SIGKILL"]
    }

    /// Starts the program and waits until its link is up.
    func start(log: String, serviceCIDR: IPv4CIDR) async throws {
        let doing = "setting up the cluster's internet access"
        // The rules come first, because the link marks the setup as complete.
        let rules = [
            // The program knows only its link's address.
            ("nat", ["POSTROUTING", "-o", Self.link, "-j", "MASQUERADE"]),
            // Until kube-proxy has written its rules, a connection to a Service would go out to whoever has that address.
            ("filter", ["FORWARD", "-o", Self.link, "-d", "\(serviceCIDR)", "-j", "REJECT"]),
        ]
        for (table, rule) in rules {
            let iptables = ["netns", "exec", names.namespace, "iptables", "-w", "-t", table]
            if try await !Tool.attempt("ip", iptables + ["-C"] + rule).succeeded {
                try await Tool.output("ip", iptables + ["-I"] + rule, doing: doing)
            }
        }
        let command =
            (outside.map { ["ip", "netns", "exec", $0] } ?? [])
            + [
                Self.program, "--netns-type=path", "--configure", "--mtu=65520", "--disable-host-loopback", "--cidr=\(Self.range)",
                namespace,
                Self.link,
            ]
        // Detach from the caller's terminal, file descriptors, working folder and cgroup.
        let detach = "cd /\nlog=$1\nshift\nexec setsid --fork \"$@\" </dev/null >>\"$log\" 2>&1"
        if MachineLaunch.hostRunsSystemd {
            try await Tool.output("systemd-run", unitArguments + command, doing: doing)
        } else {
            let cgroups = try Cgroups.current()
            try cgroups.make(cgroup)
            let procsFiles = cgroups.procsFiles(cgroup).map { "echo 0 >\($0.shellWord)\n" }.joined()
            try await Tool.output("sh", ["-c", procsFiles + detach, "uplink", log] + command, doing: doing)
        }
        let isUp = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(10)) {
            try await LocalNetwork.link(Self.link, in: names.namespace)?.isUp == true ? true : nil
        }
        guard isUp != nil else {
            let said = ((try? disk.text(log)) ?? nil)?.split(separator: "\n").suffix(5).map(String.init) ?? []
            throw SlipwayError(
                .failed, doing: doing, cause: "\(Self.program) did not create its link within 10 seconds",
                hint: "network.egress: false creates a cluster without internet access", log: said)
        }
    }

    /// Kills the program. Does nothing if it isn't running.
    func stop() async throws {
        let cgroups = try Cgroups.current()
        let isGone = try await RunContext.live.poll(every: .milliseconds(20), for: .seconds(10)) { () async throws -> Bool? in
            for pid in try cgroups.members(cgroup) { Glibc.kill(pid, SIGKILL) }
            return try cgroups.remove(cgroup) ? true : nil
        }
        guard isGone == nil else { return }
        throw SlipwayError(
            .failed, doing: "removing the cluster's internet access", cause: "the process of \(Self.program) does not exit",
            retry: .transient)
    }
}
