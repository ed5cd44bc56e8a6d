import Foundation
import Glibc

/// A real registry on this host that requires a login, at an address that the cluster's machines can reach.
struct ImageRegistry: Sendable {
    /// The address, including the port.
    let address: String

    static let user = "deploy"
    static let password = "correct horse"
    /// The htpasswd entry, with the bcrypt hash of `password`.
    private static let line = "deploy:$2b$05$abcdefghijklmnopqrstuuHNbAKRhpaujgo33bRWs.NLUTJO3lOy2\n"

    init(for sharedCluster: SharedCluster) async throws { self.init(host: try await sharedCluster.hostAddress()) }

    init(host: String) { address = "\(host):5000" }

    /// Serves an empty registry while `body` runs.
    static func serving(_ sharedCluster: SharedCluster, _ body: (ImageRegistry) async throws -> Void) async throws {
        try await serving(ImageRegistry(for: sharedCluster), sharedCluster.harness, body)
    }

    static func serving(_ registry: ImageRegistry, _ harness: Harness, _ body: (ImageRegistry) async throws -> Void) async throws {
        let folder = "\(harness.folder)/registry"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let settings = """
            version: 0.1
            storage: {filesystem: {rootdirectory: \(folder)}}
            http: {addr: "\(registry.address)", secret: none}
            auth: {htpasswd: {realm: tests, path: \(folder)/users}}

            """
        try Data(line.utf8).write(to: URL(filePath: "\(folder)/users"))
        try Data(settings.utf8).write(to: URL(filePath: "\(folder)/config.yml"))
        _ = try await harness.run("docker-registry", ["serve", "\(folder)/config.yml"]) { program in
            _ = try await until("the registry") {
                let login = ["--user", "\(user):\(password)"]
                return try await harness.run("curl", login + ["-fsS", "--noproxy", "*", "http://\(registry.address)/v2/"]).status == 0
                    ? true : nil
            }
            try await body(registry)
            program.send(SIGTERM)
        }
    }
}
