import ClusterModel
import Foundation
import Templates
import Testing

@testable import HostsCloud

/// Runs the functions of the release script in a real shell, on a folder that stands in for a host's disk.
@Suite struct HostReleaseTests {
    private static let functions: String = {
        var isInside = false
        return HostTemplates.releaseScript.components(separatedBy: "\n").filter { line in
            let begins = line.contains(/^\w+\(\) \{/)
            defer { isInside = begins ? !line.hasSuffix("}") : isInside && line != "}" }
            return begins || isInside
        }.joined(separator: "\n")
    }()

    /// Claims the folder as every Slipway version does, runs `node`, and releases the folder twice, as happens after a killed run.
    /// - Returns: The report of the second run, and the remaining files with their contents.
    private func release(before: String = "", node: String, otherNetwork: Bool = false) async throws -> (report: [String], files: [String])
    {
        let paths = NodeFootprint(.controlPlane).paths.filter { !$0.hasPrefix("/run/") }.map { "$root\($0)" }.joined(separator: " ")
        let output = try await shell(
            """
            set -eu
            \(Self.functions)
            top=$(realpath "$(mktemp -d)") && trap 'rm -rf "$top"' EXIT
            root=$top/root before=$top/before checksums=$top/checksums pending=$top/pending originals=$top/originals
            PATHS="\(paths)" OTHER_NETWORK=\(otherNetwork ? "yes" : "")
            mkdir -p "$root" "$before/files" && cd "$root" && : >"$before/parents"
            write() { mkdir -p "${1%/*}" && echo "${2:-x}" >"$1"; }
            deliver() { write "$@" && sha256sum "$root/$1" >>"$checksums"; }
            \(before)
            for path in $PATHS; do
                if [ -e "$path" ] || [ -L "$path" ]; then (cd / && cp -a --parents "$path" "$before/files"); fi
                if [ -L "$path" ] && [ -d "$path" ]; then find "$path/" -mindepth 1 -maxdepth 1; fi
            done >"$before/linked"
            \(node)
            restore_files >/dev/null
            restore_files | sed "s#$root##" | LC_ALL=C sort -u
            echo =
            grep -r . . | cut -c 2- | LC_ALL=C sort
            echo done
            """)
        let lines = output.split(separator: "\n").map(String.init)
        try #require(lines.last == "done")
        return (Array(lines.prefix { $0 != "=" }), Array(lines.drop { $0 != "=" }.dropFirst().dropLast()))
    }

    private static let node = """
        deliver etc/containerd/config.toml slipway; deliver etc/cni/net.d/10-slipway.conflist; deliver etc/kubernetes/kubelet.yaml
        deliver etc/kubernetes/pki/ca.crt; deliver etc/kubernetes/pki/etcd/peer.key; deliver etc/kubernetes/scheduler.kubeconfig
        deliver etc/systemd/system/kubelet.service; deliver etc/containerd/certs.d/docker.io/hosts.toml
        write etc/kubernetes/admission.yaml; echo "$root/etc/kubernetes/admission.yaml" >"$pending"
        write etc/systemd/system/slipway-pod-tunnel.timer; write opt/slipway/runc/1.3.0/runc; write var/lib/kubelet/pods/a/b
        write var/lib/containerd/io.containerd.content.v1.content/blob; write var/lib/etcd/member/snap/db
        write var/lib/cni/networks/slipway/lock; write var/lib/slipway/etcd-backups/20260101T000000Z-1.db.gz

        """

    /// Returns the entries of Slipway's own folders that the code and the scripts for nodes name.
    private static func namedPaths() throws -> Set<String> {
        let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..").standardized.path
        var paths: Set<String> = []
        for folder in ["Sources/Node/Bootstrap", "Sources/Core/Drivers", "templates/node"].map({ "\(root)/\($0)" }) {
            for file in try FileManager.default.subpathsOfDirectory(atPath: folder) where file.contains(".") {
                let text = try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
                for line in text.utf8.split(separator: 10).map({ String(decoding: $0, as: UTF8.self) })
                where strstr(line, "/slipway/") != nil {
                    paths.formUnion(line.matches(of: #/(?:/opt|/run|/etc|/var/lib)/slipway/[\w.-]*\w/#).map { String($0.output) })
                }
            }
        }
        return paths
    }

    /// The script has its own list of what only a node creates. Whatever that list lacks stays on the host.
    @Test func everyPathOfSlipwayIsRemoved() async throws {
        // Only local machines have the first, systemd removes the second, and the third is a folder that the owner may use too.
        let exempt = ["/run/slipway/machine.env", "/run/slipway/api-address", "/var/lib/slipway/etcd-backups"]
        let paths = try Self.namedPaths().subtracting(exempt).sorted()
        #expect(paths.contains("/opt/slipway/images"))
        let lastRemoval = try #require(HostTemplates.releaseScript.firstMatch(of: #/rm -rf (/etc/slipway/.*)/#)).1
        let patterns =
            NodeFootprint(.controlPlane).paths.filter { $0.hasPrefix("/run/") } + lastRemoval.split(separator: " ").map(String.init)
        let rest = paths.filter { path in !patterns.contains { fnmatch($0, path, 0) == 0 } }
        let left = try await release(node: Self.node + rest.map { "write .\($0)\n" }.joined())
        #expect(left.files == [])
    }

    @Test func nodeFilesAreRemovedAndOriginalsRestored() async throws {
        let left = try await release(before: "write etc/containerd/config.toml debian; write opt/cni/bin/bridge", node: Self.node)
        #expect(left.report == [])
        #expect(left.files == ["/etc/containerd/config.toml:debian", "/opt/cni/bin/bridge:x"])
    }

    @Test(arguments: [
        "etc/cni/net.d/87-podman.conflist", "opt/cni/bin/bridge", "etc/kubernetes/my notes", "etc/kubernetes/pki/mine.key",
        "etc/containerd/certs.d/docker.io/mine.crt", "var/lib/cni/networks/podman", "var/lib/etcd/copy.db", "var/lib/kubelet/seccomp",
        "usr/local/bin/crictl", "var/lib/slipway/etcd-backups/mine", "opt/slipway/.notes",
    ])
    func ownersFileIsKeptAndReported(path: String) async throws {
        let left = try await release(node: Self.node + "write '\(path)'")
        #expect(left.report == ["new file /\(path)"])
        #expect(left.files == ["/\(path):x"])
    }

    @Test func ownersEditsAreKeptExceptInCredentials() async throws {
        let edits = "write etc/containerd/config.toml edit; write opt/cni/bin/bridge newer; write etc/kubernetes/scheduler.kubeconfig edit"
        let left = try await release(before: "write etc/containerd/config.toml debian; write opt/cni/bin/bridge", node: Self.node + edits)
        let config = "/etc/containerd/config.toml"
        #expect(left.report == ["changed file \(config)", "changed file /opt/cni/bin/bridge", "new file \(config).before-slipway"])
        #expect(left.files == ["\(config).before-slipway:debian", "\(config):edit", "/opt/cni/bin/bridge:newer"])
    }

    @Test func filesFromTheSpecGiveWayToTheirOriginals() async throws {
        let files = ["etc/motd", "etc/issue", "etc/app/new.conf", "etc/kubernetes/policy.yaml"]
        let delivered = files.map { "keep_original \"$root/\($0)\"; deliver \($0) spec\n" }.joined()
        let left = try await release(before: "write etc/motd debian; write etc/issue debian", node: delivered + "write etc/issue edit")
        #expect(left.report == ["changed file /etc/issue", "new file /etc/issue.before-slipway"])
        #expect(left.files == ["/etc/issue.before-slipway:debian", "/etc/issue:edit", "/etc/motd:debian"])
    }

    @Test func ownersFilesOnLinkedDiskAreKept() async throws {
        let left = try await release(
            before: "write data/old; mkdir -p var/lib; ln -s \"$root/data\" var/lib/containerd", node: Self.node + "write data/photos/cat")
        #expect(left.report == ["new file /var/lib/containerd/photos"])
        #expect(left.files == ["/data/old:x", "/data/photos/cat:x"])
    }

    @Test func filesOfPodNetworkAddonAreRemoved() async throws {
        let added = "write etc/cni/net.d/10-calico.conflist; write opt/cni/bin/portmap; write opt/cni/bin/mine"
        let left = try await release(node: Self.node + added, otherNetwork: true)
        #expect(left.files == ["/opt/cni/bin/mine:x"])
    }

    private static let podRules = #"""
        nat :CNI-DN-1 -
        nat :CNI-HOSTPORT-DNAT -
        nat :KUBE-SERVICES -
        nat -A PREROUTING -j KUBE-SERVICES
        nat -A PREROUTING -j CNI-HOSTPORT-DNAT
        nat -A CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"slipway\" id: \"1\"" -j CNI-DN-1
        """#

    private static let podmanRules = #"""
        nat :CNI-DN-2 -
        nat :CNI-abc -
        filter :CNI-FORWARD -
        filter -A FORWARD -j CNI-FORWARD
        nat -A POSTROUTING -s 10.88.0.2/32 -m comment --comment "name: \"podman\" id: \"2\"" -j CNI-abc
        nat -A CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"podman\" id: \"2\"" -j CNI-DN-2
        """#

    @Test(arguments: [false, true]) func onlyPodFirewallChainsAreRemoved(hasPodman: Bool) async throws {
        let rules = Self.podRules + (hasPodman ? "\n" + Self.podmanRules : "")
        let output = try await shell(
            "\(Self.functions)\nPOD_RANGE=10.244.1.0/24\nprintf '%s\\n' \(rules.shellQuoted) | firewall_undo /dev/null")
        let lines = output.split(separator: "\n")
        let deleted = lines.filter { $0.hasPrefix("-X") }.map { $0.dropFirst(3) }
        let unhooked = lines.filter { $0.hasPrefix("-D") }.compactMap { $0.split(separator: " ").last }
        #expect(deleted == (hasPodman ? ["CNI-DN-1", "KUBE-SERVICES"] : ["CNI-DN-1", "CNI-HOSTPORT-DNAT", "KUBE-SERVICES"]))
        #expect(unhooked == ["KUBE-SERVICES", hasPodman ? "CNI-DN-1" : "CNI-HOSTPORT-DNAT"])
    }

    @Test(arguments: ["changed file /etc/containerd/config.toml", "unknown"])
    func hostWithDifferencesIsNotReportedAsRestored(report: String) {
        #expect(!HostRelease.comparison(HostLines(report), of: Sample.host(2)).contains("as it was"))
    }

    @Test func comparisonListsEachKindOfDifference() {
        let report = HostLines("changed file /etc/a\nnew file /etc/b\nnew file /etc/c\ngone file /etc/d\npackage nftables")
        #expect(
            HostRelease.comparison(report, of: Sample.host(2))
                == "192.0.2.2 is given back, but differs from before Slipway used it: changed file /etc/a; new file /etc/b, file /etc/c; "
                + "missing file /etc/d; packages stay: apt-get purge --autoremove nftables")
    }
}
