import ClusterModel
import Glibc
import HostFiles

/// The egress of a cluster's network: a program with a network stack of its own, which reaches the outside as any program of this
/// host does. The host gets no route, no rule and no forwarding for it, and is itself not reached by its loopback addresses.
struct Uplink: Sendable {
    static let program = "slirp4netns"
    /// Programs of the host that it needs, and the Debian packages that bring them.
    static let programs = [(program, "slirp4netns"), ("iptables", "iptables")]
    /// The program's link, in the namespace of the cluster's router.
    static let link = "tap0"
    /// A range that is for documentation (RFC 5737): nobody's machines, pods or services are in it.
    private static let range = "192.0.2.0/24"
    /// Answers names as this host resolves them. Machines ask it also where there is no egress: then they hear so at once.
    static let resolver = "192.0.2.3"

    /// Why names outside are not answered on a host with this `/etc/resolv.conf`; nil when they are. The program passes questions on by the
    /// protocol by which they come, and machines and pods have IPv4 alone.
    static func obstacleToNames(resolvConf: String) -> (cause: String, hint: String)? {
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
    /// The network namespace that is the outside. Nil: the host's own. Another one in tests.
    var outside: String?

    private var cgroup: String { names.uplinkCgroup }
    private var namespace: String { "\(NetworkWorks.namespaces)/\(names.namespace)" }

    /// Of the unit that it is on a host with systemd. `stop` kills it, which is no failure.
    var unitArguments: [String] {
        ["--unit=\(cgroup)", "--description=Slipway uplink", "--collect", "--quiet", "--property=SuccessExitStatus=SIGKILL"]
    }

    /// Starts it and waits until it carries packets.
    func start(log: String) async throws {
        let doing = "setting up the cluster's internet access"
        // Whoever leaves by it does so under its address: it knows no other. Before there is a link, which stands for all of it.
        let rule = ["POSTROUTING", "-o", Self.link, "-j", "MASQUERADE"]
        let iptables = ["netns", "exec", names.namespace, "iptables", "-w", "-t", "nat"]
        if try await !Tool.attempt("ip", iptables + ["-C"] + rule).succeeded {
            try await Tool.output("ip", iptables + ["-A"] + rule, doing: doing)
        }
        let command =
            (outside.map { ["ip", "netns", "exec", $0] } ?? [])
            + [
                Self.program, "--netns-type=path", "--configure", "--mtu=65520", "--disable-host-loopback", "--cidr=\(Self.range)",
                namespace,
                Self.link,
            ]
        // It keeps nothing of its starter: no terminal, descriptor, folder or cgroup.
        let detach = "cd /\nlog=$1\nshift\nexec setsid --fork \"$@\" </dev/null >>\"$log\" 2>&1"
        if MachineLaunch.hostRunsSystemd {
            try await Tool.output("systemd-run", unitArguments + command, doing: doing)
        } else {
            let cgroups = try Cgroups.current()
            try cgroups.make(cgroup)
            let entrances = cgroups.entrances(cgroup).map { "echo 0 >\($0.shellWord)\n" }.joined()
            try await Tool.output("sh", ["-c", entrances + detach, "uplink", log] + command, doing: doing)
        }
        let isUp = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(10)) {
            try await NetworkWorks.link(Self.link, in: names.namespace)?.isUp == true ? true : nil
        }
        guard isUp != nil else {
            let said = ((try? disk.text(log)) ?? nil)?.split(separator: "\n").suffix(5).map(String.init) ?? []
            throw SlipwayError(
                .failed, doing: doing, cause: "\(Self.program) did not create its link within 10 seconds",
                hint: "network.egress: false creates a cluster without internet access", log: said)
        }
    }

    /// Ends it. Where it does not run nothing happens.
    func stop() async throws {
        let cgroups = try Cgroups.current()
        let isGone = try await RunContext.live.poll(every: .milliseconds(20), for: .seconds(10)) { () async throws -> Bool? in
            for pid in try cgroups.members(cgroup) { Glibc.kill(pid, SIGKILL) }
            return try cgroups.remove(cgroup) ? true : nil
        }
        guard isGone == nil else { return }
        throw SlipwayError(
            .failed, doing: "removing the cluster's internet access", cause: "the process of \(Self.program) does not end",
            retry: .transient)
    }
}
