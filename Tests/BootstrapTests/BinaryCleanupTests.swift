import Bootstrap
import ClusterModel
import Foundation
import Testing

@Suite struct BinaryCleanupTests {
    /// The shell itself plays a containerd shim: one of the folders appears in its arguments.
    @Test func oldVersionsAreDeletedUnlessInUse() async throws {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        let current = NodeBinary(.runc, "1.3.0", "runc").path.replacing("/opt/slipway", with: folder.path)
        let script = """
            cd \(folder.path) || exit
            mkdir -p bin \(current) runc/1.2.1 runc/1.2.10 etcd/3.5.0
            printf '1.36.2\\netcd 3.6.0\\nrunc 1.3.0\\n' >bin/.version
            \(NodeBinaries.cleanupScript.text.replacing("/opt/slipway", with: folder.path))
            echo etcd/* runc/1.2.* runc/*/runc
            """
        let result = try await Shell.run(script, arguments: ["\(folder.path)/runc/1.2.10"])
        #expect(result.output == "etcd/3.5.0 runc/1.2.10 runc/1.3.0/runc\n")
    }
}
