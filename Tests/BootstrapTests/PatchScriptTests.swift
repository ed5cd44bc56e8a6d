import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Runs the patch scripts with a real shell, and with stubs for apt, dpkg and systemd.
@Suite struct PatchScriptTests {
    let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
        let stubs = [
            // The archive is reachable only through the proxy.
            "apt-get": """
            case "$*" in
            *--simulate*) printf '%s\\n' 'The following packages have been kept back:' '  held' \\
                'Inst app [1] (2 Debian:13 [all])' 'Inst dependency (5 Debian:13 [all])' ;;
            *update*) [ -n "${http_proxy-}" ] || { echo 'E: Failed to fetch InRelease'; exit 100; }; echo "$http_proxy" >proxy ;;
            *) [ ! -e proxy ] || echo 2 >installed ;;
            esac
            """,
            "dpkg": #"[ "$1" != --compare-versions ] || [ "$2" -ge "$4" ]"#,
            "dpkg-query": "cat installed",
            "systemctl": "exit 3",
            "systemd-run": #"echo "$*" >arguments; for last; do :; done; env -i PATH="$PATH" sh "$last""#,
        ]
        for (name, body) in stubs { try folder.write("#!/bin/sh\ncd \(folder.path)\n\(body)\n", to: "bin/\(name)", mode: 0o755) }
        try folder.write("1\n", to: "installed")
    }

    private func run(_ script: String, proxy: String? = nil) async throws -> String {
        var script = script
        for path in ["/run/", "/proc/", "/var/lib/"] { script = script.replacing(path, with: folder.path + path) }
        let head =
            "mkdir -p \(folder.path)/run; PATH=\(folder.path)/bin:$PATH; unset http_proxy; [ -z \"$1\" ] || export http_proxy=\"$1\"\n"
        return try await Shell.run(head + script, arguments: [proxy ?? ""]).output
    }

    private func upgrade(to versions: [String: String], proxy: String? = nil) async throws -> (end: SystemPatch.UpgradeEnd, log: [String]) {
        #expect(try await run(SystemPatch.upgradeScript(to: versions, isFirst: true).text, proxy: proxy) == "running\n")
        let output = try await run(SystemPatch.upgradeScript(to: versions, isFirst: false).text)
        return try #require(SystemPatch.upgradeResult(from: output))
    }

    @Test func checkPromisesOnlyInstalledPackagesThatAptWouldUpgrade() async throws {
        defer { folder.remove() }
        let pending = SystemPatch.Pending(try await run(SystemPatch.checkScript.text), needsReboot: false)
        #expect(pending.packages == ["app", "dependency"] && pending.versions == ["app": "2"])
    }

    @Test func upgradeUsesTheProxyOfTheLogin() async throws {
        defer { folder.remove() }
        let proxy = "http://user:pa$s' word@proxy.invalid:3128"
        #expect(try await upgrade(to: ["app": "2"], proxy: proxy).end == .succeeded)
        #expect(folder.read("proxy") == proxy + "\n")
        #expect(folder.read("arguments")?.contains("proxy.invalid") == false)
    }

    @Test(arguments: [
        ("0::/system.slice/systemd-resolved.service", true), ("0::/kubepods.slice/cri-containerd-1.scope", false),
        ("4:memory:/kubepods/pod1/a\n0::/system.slice/containerd.service", false), ("0::/system.slice/docker-1.scope", false),
    ])
    func replacedLibraryNeedsRebootUnlessItIsInContainer(cgroup: String, needsReboot: Bool) async throws {
        defer { folder.remove() }
        try folder.write("7f-80 r-xp 0 08:01 1 /usr/lib/libssl.so.3 (deleted)\n", to: "proc/7/maps")
        try folder.write("\(cgroup)\n", to: "proc/7/cgroup")
        _ = try await run("mkdir /proc/7/ns && ln -s own /proc/7/ns/mnt")
        #expect(try await upgrade(to: [:]).end == .succeeded)
        #expect((folder.read("run/reboot-required") != nil) == needsReboot)
    }

    @Test func unreachableArchiveFailsOnlyIfThePlanNeedsIt() async throws {
        defer { folder.remove() }
        let result = try await upgrade(to: ["app": "2"])
        #expect(result.end == .incomplete && result.log == ["E: Failed to fetch InRelease", "Not upgraded: app"])
        #expect(try await upgrade(to: ["app": "1"]).end == .succeeded)
    }
}
