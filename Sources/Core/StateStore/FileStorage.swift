import AWSAPI
import ClusterModel
import Foundation
import HostFiles

/// Files that a store keeps alongside its clusters, and that outlive them. Each is written atomically and readable only by its owner.
public protocol FileStorage: Sendable {
    /// The files' location, for display.
    var location: String { get }
    /// Returns the sizes of all files under a folder, by path. "" is the top folder; a missing folder gives an empty result.
    func sizes(_ folder: String) async throws -> [String: Int]
    /// Returns a file's contents, or nil if it doesn't exist.
    func read(_ path: String) async throws -> [UInt8]?
    /// Returns up to `count` bytes from `offset`, or nil if the file doesn't exist.
    func read(_ path: String, from offset: Int, count: Int) async throws -> [UInt8]?
    func write(_ path: String, _ bytes: [UInt8]) async throws
    /// Removes files, ignoring missing ones.
    func remove(_ paths: [String]) async throws
    /// Removes the leftovers of interrupted writes under a folder. Must not run while anything is writing there.
    func removeLeftovers(_ folder: String) async throws
}

extension FileStorage {
    /// Returns the sorted paths of all files under a folder.
    public func list(_ folder: String) async throws -> [String] { try await sizes(folder).keys.sorted() }

    /// Copies files to another folder in the given order, skipping those that already exist there.
    public func copy(_ paths: [String], of folder: String, to target: String, in other: any FileStorage) async throws {
        let there = Set(try await other.list(target))
        for path in paths {
            let place = target + path.dropFirst(folder.count)
            if !there.contains(place), let bytes = try await read(path) { try await other.write(place, bytes) }
        }
    }

    public func read(_ path: String, from offset: Int, count: Int) async throws -> [UInt8]? {
        try await read(path).map { Array($0.dropFirst(offset).prefix(count)) }
    }
}

extension FileStateStore {
    public var backups: any FileStorage { FolderStorage(root: "\(root)/\(BackupSpec.storeFolder)", files: files) }
    public var images: any FileStorage { FolderStorage(root: "\(root)/.images", files: files) }
    public var keepers: any FileStorage { FolderStorage(root: "\(root)/.keepers", files: files) }
}

private struct FolderStorage: FileStorage {
    let root: String
    let files: FileSystem

    var location: String { root }

    func sizes(_ folder: String) async throws -> [String: Int] {
        try await BlockingWork.run { try below(folder) }
    }

    private func below(_ folder: String) throws -> [String: Int] {
        try files.list("\(root)/\(folder)").reduce(into: [:]) { found, name in
            let path = folder.isEmpty ? name : "\(folder)/\(name)"
            if files.isFolder("\(root)/\(path)") {
                found.merge(try below(path)) { $1 }
            } else if FileSystem.finalName(name) == nil {
                found[path] = files.size("\(root)/\(path)")
            }
        }
    }

    func removeLeftovers(_ folder: String) async throws {
        try await BlockingWork.run { try removeLeftovers(below: "\(root)/\(folder)") }
    }

    private func removeLeftovers(below folder: String) throws {
        for name in try files.list(folder) {
            let path = "\(folder)/\(name)"
            if files.isFolder(path) {
                try removeLeftovers(below: path)
            } else if FileSystem.finalName(name) != nil {
                try files.remove(path)
            }
        }
        try files.removeEmptyFolder(folder)
    }

    func read(_ path: String) async throws -> [UInt8]? {
        try await BlockingWork.run { try files.read("\(root)/\(path)") }
    }

    func write(_ path: String, _ bytes: [UInt8]) async throws {
        try await BlockingWork.run {
            try files.createFolder(URL(fileURLWithPath: "\(root)/\(path)").deletingLastPathComponent().path)
            try files.replace("\(root)/\(path)", bytes)
        }
    }

    /// Returns all of a path's ancestor folders below the root.
    private static func folders(above path: String) -> [String] {
        let names = path.split(separator: "/").dropLast()
        return names.indices.map { names[...$0].joined(separator: "/") }
    }

    func remove(_ paths: [String]) async throws {
        try await BlockingWork.run {
            for path in paths { try files.remove("\(root)/\(path)") }
            // Go deepest first, so that children are removed before their parents.
            for folder in Set(paths.flatMap(Self.folders)).sorted().reversed() { try files.removeEmptyFolder("\(root)/\(folder)") }
        }
    }
}

extension S3StateStore {
    public var backups: any FileStorage { storage(BackupSpec.storeFolder) }
    public var images: any FileStorage { storage(".images") }
    public var keepers: any FileStorage { storage(".keepers") }

    private func storage(_ folder: String) -> S3Storage {
        S3Storage(root: "\(prefix.isEmpty ? "" : "\(prefix)/")\(folder)/", location: "\(location)/\(folder)", objects: objects)
    }
}

private struct S3Storage: FileStorage {
    let root: String
    let location: String
    let objects: any ObjectStore

    func sizes(_ folder: String) async throws -> [String: Int] {
        try await objects.list(folder.isEmpty ? root : "\(root)\(folder)/", delimiter: nil).entries.reduce(into: [:]) {
            $0[String($1.key.dropFirst(root.count))] = $1.size
        }
    }

    /// The size of one read. It is larger than any stored part, so most files take one request.
    private static let rangeSize = 9 << 20

    /// Reads in ranges, so that each request gets enough time on a slow connection.
    func read(_ path: String) async throws -> [UInt8]? {
        var bytes: [UInt8] = []
        while let more = try await read(path, from: bytes.count, count: Self.rangeSize) {
            bytes += more
            if more.count < Self.rangeSize { return bytes }
        }
        return nil
    }

    func read(_ path: String, from offset: Int, count: Int) async throws -> [UInt8]? {
        try await objects.get(root + path, from: offset, count: count)
    }
    func write(_ path: String, _ bytes: [UInt8]) async throws { _ = try await objects.put(root + path, bytes, if: .none) }
    func remove(_ paths: [String]) async throws { try await objects.delete(paths.map { root + $0 }) }
    /// Does nothing, because S3 writes are atomic.
    func removeLeftovers(_ folder: String) async throws {}
}
