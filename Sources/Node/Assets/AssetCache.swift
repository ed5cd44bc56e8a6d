public import ClusterModel
public import Foundation
import HostFiles

/// The folder that keeps what was downloaded or made, each file named by its SHA-256 digest.
/// Removing it costs nothing but the time to fill it again.
public struct AssetCache: Sendable {
    public let root: String

    public init(root: String = AssetCache.defaultRoot()) { self.root = root }

    /// `$SLIPWAY_CACHE` if it is set. Otherwise root uses `/var/cache/slipway`, and other users `$XDG_CACHE_HOME/slipway` or
    /// `~/.cache/slipway`.
    public static func defaultRoot(environment: [String: String] = ProcessInfo.processInfo.environment) -> String {
        defaultRoot(environment: environment, user: geteuid())
    }

    static func defaultRoot(environment: [String: String], user: UInt32) -> String {
        if let chosen = environment["SLIPWAY_CACHE"], !chosen.isEmpty { return chosen }
        if user == 0 { return "/var/cache/slipway" }
        // The XDG specification says to ignore a relative path.
        if let caches = environment["XDG_CACHE_HOME"], caches.hasPrefix("/") { return "\(caches)/slipway" }
        let home = environment["HOME"].flatMap { $0.isEmpty ? nil : $0 } ?? NSHomeDirectory()
        return "\(home)/.cache/slipway"
    }

    static let roomHint = "free up space or fix the permissions there, or choose another folder with SLIPWAY_CACHE"

    func download(_ digest: String) -> String { "\(root)/downloads/\(digest)" }

    /// A layer of an image, its configuration or its manifest. Images have layers in common.
    func imagePart(_ digest: String) -> String { "\(root)/image-parts/\(digest)" }

    /// Builds the image's archive and keeps it. Throws `.failed` when the image is not possible or the cache cannot be written.
    public func archive(of image: ImageArchive) async throws -> AssetFile { try await keep(archive: try image.archive()) }

    /// Keeps the archive of an image.
    func keep(archive: [UInt8]) async throws -> AssetFile {
        let digest = SHA256Text.of(archive)
        return try await keep(archive, digest, at: "\(root)/container-images/\(digest).tar")
    }

    /// - Parameter digest: of the bytes.
    func keep(_ bytes: [UInt8], _ digest: String, at path: String) async throws -> AssetFile {
        try await store(digest, at: path, waiting: .live) { file in
            try await BlockingWork.run { [file] in
                var file = file
                try file.clear()
                try file.append(bytes)
                return file
            }
        }
    }

    /// The pod sandbox's image: its one program, and nothing else.
    func pauseImage(named name: String, binary: AssetFile, _ architecture: Architecture) async throws -> AssetFile {
        let bytes = try await BlockingWork.run { try Descriptor(reading: binary.path).readAll(limit: binary.size) }
        return try await archive(
            of: ImageArchive(
                name: name, architecture: architecture, entrypoint: ["/pause"],
                files: [.init(path: "/pause", mode: 0o755, content: .bytes(bytes))]))
    }

    /// The file of this digest at `path`. If it is not there, or damaged, `fill` writes it; one process at a time does.
    /// `fill` is given the file with what an earlier try left; what it leaves when a request fails is kept for a later one.
    func store(
        _ digest: String, at path: String, waiting context: RunContext, fill: (CacheFile) async throws -> CacheFile
    ) async throws -> AssetFile {
        do {
            while true {
                if let file = try await intact(digest, at: path) { return file }
                guard let begun = try await BlockingWork.run({ try CacheFile(replacing: path) }) else {
                    // Another process is writing it; its lock goes when it is done, or dies.
                    try await context.sleep(.milliseconds(200))
                    continue
                }
                do {
                    // It may have been finished between the look and the lock.
                    if let file = try await intact(digest, at: path) {
                        begun.abandon(keeping: false)
                        return file
                    }
                    let full = try await fill(begun)
                    return try await BlockingWork.run { try full.finish(expecting: digest) }
                } catch {
                    begun.abandon(keeping: error is CancellationError || (error as? RequestFailure)?.retry == .transient)
                    throw error
                }
            }
        } catch let error as SystemError {
            throw SlipwayError(
                .failed, doing: "keeping a file in the cache \(root)", cause: SystemReason.of(error),
                hint: Self.roomHint)
        }
    }

    private func intact(_ digest: String, at path: String) async throws -> AssetFile? {
        try await BlockingWork.run { () throws -> AssetFile? in
            do {
                let found = try SHA256Text.ofFile(path)
                return found.digest == digest ? AssetFile(path: path, sha256: digest, size: found.size) : nil
            } catch let error as SystemError where error.isMissing {
                return nil
            }
        }
    }
}
