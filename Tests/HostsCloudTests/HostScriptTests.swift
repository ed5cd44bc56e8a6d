import ClusterModel
import Foundation
import Templates
import Testing

/// Runs individual functions of the host scripts in a real shell.
@Suite struct HostScriptTests {
    private func function(_ name: String, of script: String) -> String {
        let lines: [String] = script.components(separatedBy: "\n")
        let body = lines.drop(while: { $0 != "\(name)() {" }).prefix(while: { $0 != "}" })
        return body.joined(separator: "\n") + "\n}\n"
    }

    /// The owner's files remain when a host is released, and must not keep it from joining again.
    @Test(arguments: [
        ("etc/kubernetes", "notes.txt", false), ("etc/kubernetes", "admin.conf", true), ("net.d", "podman", false),
        ("net.d", "calico", true), ("kubelet", "seccomp/mine", false), ("kubelet", "pki/kubelet.key", true), ("etcd", "copy.db", false),
        ("etcd", "default/member/snap/db", true), ("containerd", "photo", false), ("containerd", "io.containerd.a/meta.db", true),
    ])
    func onlyFilesOfAnotherClusterAreForeign(folder: String, file: String, isForeign: Bool) async throws {
        let output = try await shell(
            """
            \(function("cluster_file", of: HostTemplates.inspectScript))
            top=$(mktemp -d) && trap 'rm -rf "$top"' EXIT && path=$top/\(folder)/\(file)
            mkdir -p "${path%/*}" && echo \(file) >"$path"
            cluster_file "$top/\(folder)"
            """)
        #expect(output.isEmpty != isForeign)
    }

    @Test func onlyNonEmptyNamespacesOfOtherToolsAreForeign() async throws {
        let output = try await shell(
            """
            \(function("foreign_namespaces", of: HostTemplates.releaseScript))
            timeout() { case "$*" in *namespaces*) echo default k8s.io moby ;; *"k8s.io images"* | *"moby images"*) echo web:1 ;; esac; }
            foreign_namespaces
            """)
        #expect(output == "moby\n")
    }

    /// Each case has a table, its chain, the chain's policy and rules, and whether they drop pod traffic.
    private static let chains: [(String, String, String, Bool)] = [
        ("inet filter", "input", "accept;", false),
        ("inet filter", "input", "drop;", true),
        ("inet filter", "INPUT", "drop;", true),
        ("ip filter", "INPUT", "drop;", false),
        ("ip6 filter", "input", "drop;", false),
        ("inet firewalld", "filter_INPUT", "accept;\nreject with icmpx admin-prohibited", false),
        ("inet filter", "input", "accept;\ncounter packets 1 bytes 60 log prefix \"in: \" drop", true),
        ("inet filter", "input", "accept;\nreject with icmpx admin-prohibited", true),
        ("inet filter", "input", "accept;\nip saddr 192.0.2.9 drop", false),
        ("inet filter", "input", "drop;\niifname \"slipway0\" accept", true),
        ("inet filter", "input", "drop;\niifname { \"cni0\", \"slipway0\" } accept", false),
    ]

    @Test func unitsThatRunOrAreEnabledAreForeign() async throws {
        let units = [
            "Id=kubelet.service\nActiveState=inactive\nUnitFileState=", "Id=k3s.service\nActiveState=active\nUnitFileState=enabled",
            "UnitFileState=enabled\nActiveState=failed\nId=docker.service", "Id=crio.service\nActiveState=inactive\nUnitFileState=disabled",
            "Id=etcd.service\nActiveState=inactive\nUnitFileState=enabled",
        ]
        let check = function("foreign_units", of: HostTemplates.inspectScript)
        let output = try await shell("\(check)printf '%s\\n\\n' \(units.shellWords) | foreign_units")
        #expect(
            output == """
                foreign k3s.service runs
                foreign docker.service starts at the next boot
                foreign etcd.service starts at the next boot

                """)
    }

    @Test func tablesThatDropPodTrafficAreFound() async throws {
        let check = function("dropping_tables", of: HostTemplates.inspectScript)
        for (table, chain, rules, drops) in Self.chains {
            let listing = "table \(table) {\nchain \(chain) {\ntype filter hook input priority filter; policy \(rules)\n}\n}"
            let output = try await shell("\(check)printf '%s\\n' \(listing.shellQuoted) | dropping_tables")
            let expected: String = drops ? "firewall nftables \(table)\n" : ""
            #expect(output == expected, "\(listing)")
        }
    }

    /// Each case has the interfaces' current zone, their zone after a reload, the default zone, and whether pod traffic gets through.
    private static let zones: [(String, String, String, Bool)] = [
        ("trusted", "trusted", "public", true), ("trusted", "", "public", false), ("", "trusted", "public", false),
        ("", "", "trusted", true), ("home", "home", "trusted", false),
    ]

    /// Like firewalld, the stub fails for an interface without a zone.
    @Test func firewalldMustTrustPodsNowAndAfterReload() async throws {
        let check = function("firewalld_trusts_pods", of: HostTemplates.inspectScript).replacing("firewall-cmd", with: "ask")
        for (now, stored, other, trusts) in Self.zones {
            let ask = "ask() { case $1 in --perm*) z=\(stored) ;; --get-def*) z=\(other) ;; *) z=\(now) ;; esac; [ $z ] && echo $z; }"
            let output = try await shell("\(ask)\n\(check)firewalld_trusts_pods && firewalld_trusts_pods --permanent; echo $?")
            let expected: String = trusts ? "0\n" : "1\n"
            #expect(output == expected, "\(ask)")
        }
    }

    /// The stub fails twice, while `apt_retries` counts down.
    @Test(arguments: [("E: Could not get lock /var/lib/apt/lists/lock", "pause\npause\n0\n"), ("E: Unable to locate package", "1\n")])
    func aptIsRetriedOnlyForLockErrors(error: String, expected: String) async throws {
        let waiting = function("run_apt", of: HostTemplates.claimScript).replacing("apt-get", with: "apt")
        let standIns = "apt() { [ $apt_retries = 3 ] || { echo '\(error)' >&2; return 100; }; }\nsleep() { echo pause; }\napt_retries=5\n"
        let output = try await shell(standIns + waiting + "run_apt update; echo $?")
        #expect(output == expected)
    }
}
