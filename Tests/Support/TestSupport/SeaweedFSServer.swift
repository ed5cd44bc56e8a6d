import Foundation

/// A second implementation of S3 for the tests, with one empty bucket. It ends with this process.
public enum SeaweedFSServer {
    public static let bucket = "slipway-test"

    /// The `weed` program, as `scripts/tool seaweedfs` installs it. Nil if there is none.
    public static let program = ProcessInfo.processInfo.environment["SLIPWAY_TEST_SEAWEEDFS"].flatMap { $0.isEmpty ? nil : $0 }

    /// The variables that lead a client to it. The first call starts it.
    public static var environment: [String: String] {
        get async throws { S3Server.environment(url: try await server.value.firstLine) }
    }

    private static let server = Task {
        let script = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../Mocks/seaweedfs-server").standardized
        return try await ServerProcess.started(
            script.path, [program ?? "", bucket], environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
    }
}
