public import ClusterModel
import Crypto
public import Foundation
import HostFiles

/// The cache folder for downloaded and built files, each named by its SHA-256 digest. It is safe to delete.
public struct AssetCache: Sendable {
    public let root: String

    public init(root: String = AssetCache.defaultRoot()) { self.root = root }

    /// Returns `$SLIPWAY_CACHE` if it is set. Otherwise root uses `/var/cache/slipway`, and other users use `$XDG_CACHE_HOME/slipway` or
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

    static let diskSpaceHint: Advice = "free up space or fix the permissions there, or choose another folder with SLIPWAY_CACHE"

    var digests: KnownDigests { KnownDigests(folder: "\(root)/digests") }

    func download(_ digest: String) -> String { "\(root)/downloads/\(digest)" }

    /// Returns the path of an image layer, configuration or manifest. Images share layers.
    func imagePart(_ digest: String) -> String { "\(root)/image-parts/\(digest)" }

    func imageArchive(_ digest: String) -> String { "\(root)/container-images/\(digest).tar" }

    /// Builds and caches the image's archive. Throws `.failed` if the image is invalid or the cache isn't writable.
    public func archive(of image: ImageArchive) async throws -> AssetFile { try await keep(archive: [.bytes(try image.archive())]) }

    /// Caches an image archive.
    func keep(archive: [ArchivePart]) async throws -> AssetFile {
        let digest = try await BlockingWork.run { () throws -> String in
            var hash = SHA256()
            try archive.stream { hash.update(data: $0) }
            return hash.finalize().hexadecimal
        }
        return try await keep(parts: archive, digest, at: imageArchive(digest))
    }

    /// - Parameter digest: The SHA-256 digest of `bytes`.
    func keep(_ bytes: [UInt8], _ digest: String, at path: String) async throws -> AssetFile {
        try await keep(parts: [.bytes(bytes)], digest, at: path)
    }

    private func keep(parts: [ArchivePart], _ digest: String, at path: String) async throws -> AssetFile {
        try await store(digest, at: path, waiting: .live) { file in
            try await BlockingWork.run { [file] in
                var file = file
                try file.clear()
                try parts.stream { try file.append($0) }
                return file
            }
        }
    }

    /// Builds the pod sandbox image, which contains only the pause binary.
    func pauseImage(named name: String, binary: AssetFile, _ architecture: Architecture) async throws -> AssetFile {
        let bytes = try await BlockingWork.run { try Descriptor(reading: binary.path).read(upTo: binary.size) }
        return try await archive(
            of: ImageArchive(
                name: name, architecture: architecture, entrypoint: ["/pause"],
                files: [.init(path: "/pause", mode: 0o755, content: .bytes(bytes))]))
    }

    /// Returns the file at `path`, calling `fill` to write it if it is missing or corrupt. Only one process writes at a time. `fill`
    /// receives any partial content from an earlier attempt, and its own is kept after a transient failure.
    func store(
        _ digest: String, at path: String, waiting context: RunContext, fill: (CacheFile) async throws -> CacheFile
    ) async throws -> AssetFile {
        do {
            while true {
                if let file = try await intact(digest, at: path) { return file }
                guard let begun = try await BlockingWork.run({ try CacheFile(replacing: path) }) else {
                    // Another process is writing the file. Its lock is released when it finishes or dies.
                    try await context.sleep(.milliseconds(200))
                    continue
                }
                do {
                    // Another process may have finished the file between the check and the lock.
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
                .failed, doing: "storing a file in the cache \(root)", cause: SystemErrorText.of(error),
                hint: Self.diskSpaceHint)
        }
    }

    /// Returns the file at `path`, if it has this digest.
    func intact(_ digest: String, at path: String) async throws -> AssetFile? {
        try await BlockingWork.run { () throws -> AssetFile? in
            try OutputPath.check(path)
            do {
                let found = try digests.digest(ofFile: path)
                return found.digest == digest ? AssetFile(path: path, sha256: digest, size: found.size) : nil
            } catch let error as SystemError where error.isMissing {
                return nil
            }
        }
    }
}
