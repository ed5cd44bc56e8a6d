public import ClusterModel
import Foundation
import HostFiles
import Subprocess

/// Extracts binaries from upstream archives. Each archive is unpacked into the cache once, along with the digests of its files, and is
/// unpacked again if a file is later corrupted.
public final class UnpackedArchives: Sendable {
    private let root: String
    private let known: KnownDigests
    private let unpacked = OncePerKey<[String: String]>()

    init(_ cache: AssetCache) {
        root = "\(cache.root)/programs"
        known = cache.digests
    }

    /// - Parameter path: The file's path in the archive, which must already be verified.
    /// - Throws: `.failed` if the archive lacks the file or can't be unpacked.
    public func member(_ path: String, of archive: AssetFile) async throws -> AssetFile {
        let folder = "\(root)/\(archive.sha256)"
        let digests = try await unpacked.value(for: archive.sha256) { [self] in
            if let digests = try await intact(folder) { return digests }
            return try await unpack(archive, to: folder)
        }
        guard let digest = digests[path] else {
            throw SlipwayError(
                .failed, doing: "unpacking \(archive.path)", cause: "the archive does not contain \(path)",
                hint: "the source's file differs from the upstream release; use another source")
        }
        let file = "\(folder)/\(path)"
        let size = try await BlockingWork.run { try FileManager.default.attributesOfItem(atPath: file)[.size] as? Int }
        return AssetFile(path: file, sha256: digest, size: size ?? 0)
    }

    /// Returns the digests of an archive's files, or nil if it hasn't been unpacked or a file has changed.
    private func intact(_ folder: String) async throws -> [String: String]? {
        try await BlockingWork.run { [known] in
            // The digests prove nothing if another user could have written them.
            try OutputPath.check("\(folder)/\(Self.list)")
            guard let list = try? Data(Descriptor(reading: "\(folder)/\(Self.list)").readAll(limit: .small)),
                let digests = try? JSONDecoder().decode([String: String].self, from: list),
                digests.allSatisfy({ (try? known.digest(ofFile: "\(folder)/\($0.key)").digest) == $0.value })
            else { return nil }
            return digests
        }
    }

    private func unpack(_ archive: AssetFile, to folder: String) async throws -> [String: String] {
        let doing = "unpacking \(archive.path)"
        do {
            try Folders.create(root)
            // The lock is released if the unpacking process dies, and the next process removes its leftovers.
            let stagingFolder = "\(root)/.new-\(archive.sha256)"
            return try await FolderLock.with(stagingFolder, make: true) {
                defer { try? FileManager.default.removeItem(atPath: stagingFolder) }
                // Another process may have unpacked it in the meantime.
                if let digests = try await intact(folder) { return digests }
                return try await unpack(archive, to: folder, by: "\(stagingFolder)/files", doing)
            }
        } catch let error as SlipwayError {
            throw error
        } catch {
            throw SlipwayError(.failed, doing: doing, cause: SystemErrorText.of(error), hint: AssetCache.diskSpaceHint)
        }
    }

    private func unpack(_ archive: AssetFile, to folder: String, by staged: String, _ doing: String) async throws -> [String: String] {
        try? FileManager.default.removeItem(atPath: staged)
        try FileManager.default.createDirectory(atPath: staged, withIntermediateDirectories: true)
        let result = try await run(
            .name("tar"), arguments: ["--extract", "--gzip", "--no-same-owner", "--file", archive.path, "--directory", staged],
            environment: .custom(["PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"]),
            output: .discarded, error: .string(limit: 1 << 16))
        guard result.terminationStatus == .exited(0) else {
            throw SlipwayError(.failed, doing: doing, cause: "tar ended with \(result.terminationStatus): \(result.standardError)")
        }
        return try await BlockingWork.run {
            var digests: [String: String] = [:]
            for path in try FileManager.default.subpathsOfDirectory(atPath: staged) {
                let type = try FileManager.default.attributesOfItem(atPath: "\(staged)/\(path)")[.type] as? FileAttributeType
                if type == .typeRegular { digests[path] = try SHA256Text.ofFile("\(staged)/\(path)").digest }
            }
            try JSONEncoder().encode(digests).write(to: URL(fileURLWithPath: "\(staged)/\(Self.list)"))
            // Any existing folder is corrupt, so replace it.
            try? FileManager.default.moveItem(atPath: folder, toPath: "\(staged)/.old")
            try FileManager.default.moveItem(atPath: staged, toPath: folder)
            try? FileManager.default.removeItem(atPath: "\(folder)/.old")
            SudoUser.current?.adoptTree(folder)
            return digests
        }
    }

    private static let list = ".digests.json"
}
