import ClusterModel
import Drivers
import Foundation
import TestSupport
import TestTiers
import Testing

/// Runs a node's own pull with the mirror's containerd, against a registry that counts as Docker Hub does.
@Suite("ImagePullTests", .serialized, .harness("image-pull"), .needsMachines)
struct ImagePullTests {
    /// Starts containerd from the archive `$0`, with private folders, and runs the script `$1`.
    private static let withContainerd = """
        for folder in /run /opt; do mount -t tmpfs none $folder; done
        tar -xzf "$0" -C /opt
        PATH=/opt/bin:$PATH
        printf 'version = 2\\nroot = "/run/root"\\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\\n' >/run/config.toml
        containerd --config /run/config.toml >/run/log 2>&1 &
        until ctr version >/dev/null 2>&1; do kill -0 $! || { cat /run/log; exit 1; }; sleep 0.1; done
        sh -c "$1"
        ctr --namespace k8s.io images check
        """

    @Test("a node spends one pull on an image with many platforms", .enabled(if: Setup.release?.usesSystemPackages == false))
    func onlyOnePlatformIsPulled() async throws {
        try await withHarness { harness in
            let files = try FileManager.default.subpathsOfDirectory(atPath: "\(Setup.mirror)/containerd")
            let archive = try unwrap(files.filter { $0.hasSuffix("amd64.tar.gz") }.max(), "the mirror has no containerd")
            let version = ComponentVersion(archive.dropFirst().prefix { $0 != "/" })
            var releases = ReleaseServer()
            releases.addImage("library/busybox", "1")
            let gate = RegistryGate()
            let server = try LoopbackServer { [releases] request in
                var request = request
                request.path = request.path.replacing(/^\/v2\//, with: "/registry/v2/")
                return gate.answer(request) ?? releases.answer(request)
            }
            defer { server.stop() }
            let image = "\(server.url.dropFirst("http://".count))/library/busybox:1"
            let script = ImageImport.pullScript(for: image, containerd: version).text
            let isolated = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-euc", Self.withContainerd]
            let result = try await harness.run("unshare", isolated + ["\(Setup.mirror)/containerd/\(archive)", script]).expect(0)
            try check(result.output.contains(" complete "), "the image is incomplete:\(result.outputTail)")
            try check(gate.pulls == 2, "expected the index and one manifest, but \(gate.pulls) manifests were fetched")
        }
    }
}
