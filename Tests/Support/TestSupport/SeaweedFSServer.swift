import Foundation

/// A second S3 implementation for the tests, with one empty bucket. It exits with this process.
public enum SeaweedFSServer {
    public static let bucket = "slipway-test"

    /// The path of the `weed` program that `scripts/tool seaweedfs` installs, or nil if it isn't available.
    public static let program = ProcessInfo.processInfo.environment["SLIPWAY_TEST_SEAWEEDFS"].flatMap { $0.isEmpty ? nil : $0 }

    /// The environment variables that point a client to the server. The first access starts it.
    public static var environment: [String: String] {
        get async throws { S3Server.environment(url: try await server.value.firstLine) }
    }

    private static let server = Task {
        let script = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../Mocks/seaweedfs-server").standardized
        return try await ServerProcess.started(
            script.path, [program ?? "", bucket], environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
    }
}
