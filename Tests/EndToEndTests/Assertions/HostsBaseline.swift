import Foundation

/// A snapshot of the hosts, to check that Slipway returns them unchanged. It is independent of Slipway's own comparison.
struct HostsBaseline: Sendable {
    /// Prints one fact per line. Omits things that change by themselves: counters and empty firewall tables.
    private static let script = #"""
        places="/etc /opt /usr/local /home /root"
        find $places -printf 'file %p %y %m %U:%G %l\n'
        find $places -type f -exec sha256sum {} +
        for folder in /var/lib /var/lib/containerd /var/lib/etcd /var/lib/kubelet; do
            [ ! -e $folder ] || find $folder -mindepth 1 -maxdepth 1 -printf 'name %p\n'
        done
        systemctl list-unit-files --state=enabled --no-legend | awk '{ print "enabled", $1 }'
        systemctl list-units --state=active --plain --no-legend 'own-*' 'slipway*' 'kube*' 'etcd*' 'containerd*' 'ssh.service' |
            awk '$1 !~ /[.]slice$/ { print "active", $1 }'
        ip -brief link | awk '{ sub(/@.*/, "", $1); print "link", $1 }'
        ip -4 -oneline address | awk '{ print "address", $2, $4 }'
        ip -4 route show table all | sed 's/^/route /'
        ip netns list | sed 's/^/namespace /'
        iptables-save | awk '/^[*]/ { table = $1 } /^:/ && $2 != "ACCEPT" { print "chain", table, $1, $2 }
            /^-A/ { print "rule", table, ++place[table $2], $0 }'
        nft --stateless list ruleset inet | awk '{ print "nft", NR, $0 }'
        awk '{ print "mount", $2, $3 }' /proc/1/mounts
        sysctl net 2>/dev/null | grep -vE 'nf_conntrack_count|tcp_fastopen_key'
        ps -e -o comm= | awk '/kube|etcd|containerd|socket-|pause|traffic/ { print "process", $0 }'
        """#

    private let mock: HostsMock
    private var facts: [HostsMock.Host: Set<String>] = [:]

    init(_ mock: HostsMock) async throws {
        self.mock = mock
        for host in mock.hosts { facts[host] = try await Self.snapshot(at: host, in: mock) }
    }

    /// Takes a new snapshot of a host that its owner has changed.
    mutating func retake(at host: HostsMock.Host) async throws {
        facts[host] = try await Self.snapshot(at: host, in: mock)
    }

    func expectUnchanged(_ hosts: [HostsMock.Host]) async throws {
        for host in hosts {
            let before = try unwrap(facts[host], "\(host.rawValue) has no snapshot")
            var differences: [String] = []
            // The kernel removes resources asynchronously.
            _ = try await until(within: .seconds(15), "\(host.rawValue) is unchanged:\n\(differences.joined(separator: "\n"))") {
                () async throws -> Bool? in
                let now = try await Self.snapshot(at: host, in: mock)
                let gone = before.subtracting(now).sorted().map { "- \($0)" }
                let new = now.subtracting(before).sorted().map { "+ \($0)" }
                differences = gone + new
                return differences.isEmpty ? true : nil
            }
        }
    }

    private static func snapshot(at host: HostsMock.Host, in mock: HostsMock) async throws -> Set<String> {
        let facts = try await mock.on(host, script).split(separator: "\n").map(String.init)
        guard host == .vm else { return Set(facts) }
        // Kernel modules stay loaded and bring their own settings, and logind mounts a folder for each recent login.
        let transient = ["net.bridge.", "net.netfilter.", "net.nf_conntrack_", "mount /run/user/"]
        return Set(facts.filter { fact in !transient.contains { fact.hasPrefix($0) } })
    }
}
