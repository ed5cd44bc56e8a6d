import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Drivers

/// Tests that images which are no longer in the spec can be garbage-collected.
@Suite struct ImageReleaseTests {
    /// Runs the script in a real shell against a fake `ctr`, which lists one image per line as `NAME LABEL...`.
    @Test func unwantedImagesAreUnpinned() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "slipway-images-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let tool = """
            #!/bin/sh
            shift 3
            case $1 in
            ls) grep slipway.dev images | cut -d ' ' -f 1 ;;
            label) echo "$2" >>released; [ "$3" = io.cri-containerd.pinned= ] ;;
            esac

            """
        let images = """
            slipway.dev/pause:1 slipway.dev/brought=yes
            docker.io/library/web:1 slipway.dev/archive=a
            docker.io/library/web:12 slipway.dev/archive=b
            docker.io/library/web:2 slipway.dev/archive=c
            registry.k8s.io/coredns/coredns:v1 slipway.dev/brought=yes
            docker.io/library/by-hand:1 io.cri-containerd.pinned=pinned

            """
        try Data(images.utf8).write(to: folder.appending(path: "images"))
        try Data(tool.utf8).write(to: folder.appending(path: "ctr"))
        try ExecutableFile.finish(folder.appending(path: "ctr").path)
        let shell = Process()
        shell.executableURL = URL(filePath: "/bin/sh")
        let wanted = ["slipway.dev/pause:1", "docker.io/library/web:12", "docker.io/library/missing:1"]
        let earlier = "mkdir records; echo docker.io/library/missing:1 >records/a; echo docker.io/library/unwanted:1 >records/b\n"
        shell.arguments = ["-c", "PATH=$PWD:$PATH\n" + earlier + ImageImport.releaseScript(keeping: wanted, records: "records").text]
        shell.currentDirectoryURL = folder
        try shell.run()
        shell.waitUntilExit()
        #expect(shell.terminationStatus == 0)
        let released = try String(contentsOf: folder.appending(path: "released"), encoding: .utf8).split(separator: "\n").map(String.init)
        #expect(released == ["docker.io/library/web:1", "docker.io/library/web:2", "registry.k8s.io/coredns/coredns:v1"])
        let records = try FileManager.default.contentsOfDirectory(at: folder.appending(path: "records"), includingPropertiesForKeys: nil)
        let recorded = try records.map { try String(contentsOf: $0, encoding: .utf8) }
        #expect(recorded.sorted() == ["docker.io/library/missing:1\n", "docker.io/library/web:12\n"])
    }

    @Test func importingAnImageUnpinsUnwantedOnes() async throws {
        var state = Fixtures.state([Fixtures.machine(.worker)])
        state.desired.spec.images = [ImageSpec(name: "docker.io/library/web:2", sha256: "c")]
        let hosts = FakeHosts()
        hosts.on("for name in")
        hosts.on("images ls")
        let images = ImageImport(
            login: MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache()), hasInternetAccess: false,
            assets: { _, _ in throw UnexpectedCall("assets") })
        try await images.bring([#require(ContainerImage("web:2"))], to: Sample.worker, state: state, warn: { Issue.record("\($0)") })
        let release = try #require(hosts.calls.last?.script)
        #expect(release.contains(" slipway.invalid/pause:1 slipway.dev/pause:1 ") && release.contains(" docker.io/library/web:2 "))
        #expect(hosts.calls.count == 2)
    }
}
