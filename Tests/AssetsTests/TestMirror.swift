import ClusterModel
import Crypto
import Foundation

@testable import Assets

/// A temporary folder that is deleted on deinit.
final class TemporaryFolder: Sendable {
    let path: String

    init() throws {
        path = NSTemporaryDirectory() + "/slipway-assets-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func write(_ bytes: [UInt8], to name: String) throws {
        let file = URL(fileURLWithPath: "\(path)/\(name)")
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(bytes).write(to: file)
    }

    func write(_ text: String, to name: String) throws { try write(Array(text.utf8), to: name) }

    func bytes(_ name: String) -> [UInt8]? { (try? Data(contentsOf: URL(fileURLWithPath: "\(path)/\(name)"))).map { [UInt8]($0) } }

    func size(_ name: String) -> Int? {
        (try? FileManager.default.attributesOfItem(atPath: "\(path)/\(name)"))?[.size] as? Int
    }

    func names(in folder: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "\(path)/\(folder)")) ?? []).sorted()
    }
}

enum Sample {
    static let version = KubernetesVersion(major: 1, minor: 20, patch: 2)
    static let kubelet = "v1.20.2/bin/linux/amd64/kubelet"
    /// Sample content that spans several stream chunks and doesn't have a round size.
    static let binary: [UInt8] = {
        // In debug builds, `map` would take seconds here.
        var bytes = [UInt8](repeating: 0, count: 3_000_001)
        var index = 0
        while index < bytes.count {
            bytes[index] = UInt8((index * 31 + index / 256) % 256)
            index += 1
        }
        return bytes
    }()
    static let pause: [UInt8] = Array("#!/bin/pause\n".utf8)
    static let image = ContainerImage(registry: "registry.example", "names/server", tag: "v1")
    static let imageFile = "slipway/linux/amd64/images/registry.example/names/server/v1.tar"

    /// Returns the SHA-256 digest, computed independently of the code under test.
    static func digest(_ bytes: [UInt8]) -> String {
        SHA256.hash(data: bytes).map { String(format: "%02x", $0) }.joined()
    }

    static func addImage(to folder: TemporaryFolder) throws {
        try folder.write(pause, to: imageFile)
        try folder.write(digest(pause), to: "\(imageFile).sha256")
    }

    static func mirror(in folder: TemporaryFolder) throws {
        try folder.write(binary, to: kubelet)
        // A bare digest as in official releases, with whitespace that an editor might add.
        try folder.write(" \(digest(binary).uppercased())\n", to: "\(kubelet).sha256")
        try folder.write(pause, to: "slipway/linux/amd64/pause")
        try folder.write(digest(pause), to: "slipway/linux/amd64/pause.sha256")
        try folder.write("v1.20.2\n", to: "stable.txt")
    }
}

/// Returns the `SlipwayError` that `work` throws, or nil if it throws none.
func failure(_ work: () async throws -> some Any) async -> SlipwayError? {
    do {
        _ = try await work()
        return nil
    } catch {
        return error as? SlipwayError
    }
}

extension HTTPMirror {
    convenience init(
        url: String, name: String? = nil, cache: AssetCache, context: RunContext = .live, idle: Duration = .seconds(30),
        slowTimeout: Duration = .seconds(60), largest: Int = Download.largest,
        progress: @escaping @Sendable (AssetProgress) -> Void = { _ in }
    ) {
        self.init(
            name: name ?? url, addresses: .mirror(url), architecture: .amd64, cache: cache, context: context, idle: idle,
            slowTimeout: slowTimeout,
            largest: largest, progress: progress)
    }

    var url: String { addresses[.kubernetes] }
}

extension RunContext {
    /// A context whose sleeps return immediately.
    static let withoutDelays = RunContext(
        now: RunContext.live.now, sleep: { _ in await Task.yield() }, randomHex: RunContext.live.randomHex)
}
