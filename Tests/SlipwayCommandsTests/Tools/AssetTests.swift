import Addons
import Assets
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// Runs `get assets` against a loopback server that stands in for all upstreams.
@Suite(.timeLimit(.minutes(30))) struct AssetTests {
    static let releases: ReleaseServer = {
        var releases = ReleaseServer()
        releases.addKubernetes("1.20.15")
        do {
            try releases.addComponents(etcd: "3.4.45", containerd: "1.6.39", runc: "1.3.0", plugins: "1.1.1", crictl: "1.20.0")
        } catch {
            Issue.record(error)
        }
        releases.addImage("pause", "3.2")
        let version = KubernetesVersion(major: 1, minor: 20, patch: 15)
        for image in Addon.all(with: version).flatMap({ $0.images(version, tags: nil) }) {
            releases.addImage(image.repository, image.tag)
        }
        return releases
    }()

    static func with(
        _ special: @escaping @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { _ in nil },
        _ body: (Shell, LoopbackServer) async throws -> Void
    ) async throws {
        let server = try LoopbackServer { request in special(request) ?? releases.answer(request) }
        defer { server.stop() }
        try await Shell.with { shell in
            var shell = shell
            shell.environment.merge(ReleaseServer.environment(server.url)) { $1 }
            shell.environment["SLIPWAY_CACHE"] = "\(shell.folder)/cache"
            try await body(shell, server)
        }
    }

    static let arguments = ["get", "assets", "--kubernetes-version", "1.20.15", "--arch", "amd64"]

    @Test func listingSendsNoRequests() async throws {
        try await AssetTests.with { shell, server in
            let run = await shell.run(AssetTests.arguments + ["--all"])
            #expect(run.code == 0 && run.messages.isEmpty, "\(run.messages)")
            try Golden.expect(run.output.replacing(server.url, with: "http://server"), equals: "get-assets.txt")
            #expect(server.requests.isEmpty && !shell.exists("cache") && !shell.exists("state"))
        }
    }

    @Test func fetchDownloadsEachFileOnce() async throws {
        struct List: Decodable {
            struct Item: Decodable {
                var component: String
                var architecture: String
                var path: String
                var sha256: String
                var size: Int
            }
            var kind: String
            var items: [Item]
        }
        try await AssetTests.with { shell, server in
            let run = await shell.run(AssetTests.arguments + ["--all", "--fetch", "-o", "json"])
            #expect(run.code == 0, "\(run.messages)")
            let list = try JSONDecoder().decode(List.self, from: Data(run.output.utf8))
            #expect(list.kind == "AssetList" && list.items.count == 15)
            for item in list.items {
                let bytes = try [UInt8](Data(contentsOf: URL(fileURLWithPath: item.path)))
                #expect(ReleaseServer.digest(bytes) == item.sha256 && bytes.count == item.size && item.architecture == "amd64")
            }
            #expect(
                run.messages.contains("downloading kubelet: ") && run.messages.contains("downloaded kubelet, 300 kB in "),
                "\(run.messages)")
            let again = await shell.run(AssetTests.arguments + ["--all", "--fetch"])
            #expect(again.code == 0 && again.messages.isEmpty, "nothing is downloaded, so nothing is printed")
            #expect(again.output.contains(/kubelet +1\.20\.15 +300 kB +\/.*\/cache\/downloads\/[0-9a-f]{64}\n/), "\(again.output)")
            #expect(server.count("/kubernetes/v1.20.15/bin/linux/amd64/kubelet") == 1)
        }
    }

    @Test func newestVersionIsTheDefault() async throws {
        let newest: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = {
            $0.path.contains("/stable-") ? .ok("v1.20.15") : nil
        }
        try await AssetTests.with(newest) { shell, _ in
            let run = await shell.run("get", "assets")
            #expect(run.code == 0 && run.output.contains("1.20.15") && !run.output.contains("etcd"), "\(run)")
        }
    }

    @Test func terminalShowsOneLinePerFile() async throws {
        try await AssetTests.with { shell, _ in
            var shell = shell
            shell.height = 24
            let run = await shell.run(AssetTests.arguments + ["--fetch"])
            #expect(run.code == 0)
            let last = run.messages.components(separatedBy: "\u{1B}[J").last ?? ""
            #expect(last.split(separator: "\n").count == 5 && last.contains(/kubelet +done +300 kB/), "\(last)")
        }
    }

    @Test func failuresHaveTheRightExitCodes() async throws {
        let rows: [(arguments: [String], code: Int32, words: String)] = [
            (["get", "assets", "--kubernetes-version", "1"], 64, "is not a release"),
            (["get", "assets", "--kubernetes-version", "1.19.1", "--all"], 64, "doesn't support this release"),
            (["get", "assets", "--arch", "mips"], 64, "amd64"),
            (["get", "assets", "--kubernetes-version", "1.34.3", "--component", "runc"], 64, "write NAME=VERSION"),
            (["get", "assets", "--kubernetes-version", "1.34.3", "--component", "runc=1.0.0"], 64, "use 1.1.0 or later"),
            (["get", "assets", "--assets", "ftp://x.example"], 64, "only http, https and file"),
            (["get", "assets", "--kubernetes-version", "1.20.77", "--fetch"], 69, "404 Not Found"),
            (["get", "assets", "--kubernetes-version", "1.20.2", "--assets", "/nonexistent", "--fetch"], 69, "No such file"),
        ]
        try await AssetTests.with { shell, _ in
            for row in rows {
                let run = await shell.run(row.arguments)
                #expect(run.code == row.code && run.output.isEmpty, "\(row.arguments): \(run)")
                #expect(run.messages.replacing(/\s+/, with: " ").contains(row.words), "\(row.arguments): \(run.messages)")
            }
        }
        let wrong: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { $0.path.hasSuffix("/kubelet") ? .ok("wrong") : nil }
        try await AssetTests.with(wrong) { shell, _ in
            let run = await shell.run(AssetTests.arguments + ["--fetch"])
            #expect(run.code == 1 && run.messages.contains(ReleaseServer.digest(Array("wrong".utf8))), "\(run)")
        }
    }
}

@Suite struct AssetDisplayTests {
    private func event(_ kind: AssetProgress.Kind, _ received: Int) -> AssetProgress {
        AssetProgress(file: "kubelet", kind: kind, received: received, total: 113_000_000)
    }

    @Test func progressIsLoggedEveryTenSeconds() async throws {
        let clock = TestClock()
        let printed = CallLog()
        let lines = DownloadLog(now: clock.context.now) { printed.add($0) }
        for second in 0..<25 {
            lines.show(event(.received, second * 4_000_000))
            try await clock.context.sleep(.seconds(1))
        }
        lines.show(event(.retrying("connection reset"), 97_000_000))
        lines.show(event(.received, 98_000_000))
        lines.show(event(.finished, 113_000_000))
        #expect(
            printed.all == [
                "downloading kubelet: 0 of 113 MB", "downloading kubelet: 40 of 113 MB", "downloading kubelet: 80 of 113 MB",
                "downloading kubelet: connection reset; 97 of 113 MB received so far", "downloaded kubelet, 113 MB in 25 s",
            ])
    }

    @Test func downloadDisplayFitsTheTerminal() {
        let now = Date()
        let files = (0..<10).map { index in
            DownloadDisplay.File(
                progress: AssetProgress(
                    file: "file-\(index)", kind: index == 0 ? .finished : index == 1 ? .retrying("timed out") : .received,
                    received: 50_000_000, total: index == 3 ? nil : 100_000_000),
                began: now.addingTimeInterval(-5), from: 0, ended: index == 0 ? now : nil)
        }
        let all = DownloadDisplay.lines(files, now: now, Page(width: 80, color: false, height: 24))
        #expect(
            Array(all.prefix(4)) == [
                "file-0  done   50 MB, 10.0 MB/s", "file-1  retry  50 of 100 MB, timed out", "file-2   50%   50 of 100 MB, 10.0 MB/s",
                "file-3         50 MB, 10.0 MB/s",
            ])
        let few = DownloadDisplay.lines(files, now: now, Page(width: 20, color: false, height: 4))
        #expect(few.count == 3 && few.allSatisfy { $0.count <= 20 } && !few.contains { $0.hasPrefix("file-0") })
    }

    @Test func mirrorForASpecNeedsOnlyItsOwnImages() async throws {
        let limiting: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            request.path.hasPrefix("/registry") && !request.path.contains(/pause|coredns/) ? .status("429 Too Many Requests") : nil
        }
        try await AssetTests.with(limiting) { shell, _ in
            let mirror = AssetTests.arguments + ["--mirror", "\(shell.folder)/mirror"]
            let run = await shell.run(mirror + ["-f", Manual.root.appending(path: "examples/demo/cluster.yaml").path])
            let files = FileManager.default.subpaths(atPath: "\(shell.folder)/mirror") ?? []
            #expect(run.code == 0 && files.joined().contains("coredns"), "\(run)")
            let all = await shell.run(mirror)
            #expect(all.code == 69 && all.messages.contains("limits the rate"), "\(all)")
        }
    }

    @Test func cloudLeavesOutTheAddonsOfOthers() async throws {
        try await AssetTests.with { shell, _ in
            let list = await shell.run("get", "assets", "--kubernetes-version", "1.36.3", "--cloud", "aws").output
            #expect(list.contains("ebs") && !list.contains("hcloud"))
        }
    }
}
