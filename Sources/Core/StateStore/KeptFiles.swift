import AWSAPI
import ClusterModel
import Foundation
import HostFiles

/// Files that a store keeps beside its clusters, and beyond their ends. Each is written whole, and readable by its owner only.
public protocol KeptFiles: Sendable {
    /// Where they are, for people.
    var location: String { get }
    /// All files in a folder and below it, with their sizes by path. Empty when there is no such folder. "" is the top folder.
    func sizes(_ folder: String) async throws -> [String: Int]
    /// Nil when there is no such file.
    func read(_ path: String) async throws -> [UInt8]?
    /// So many bytes from `offset` on, or fewer where the file ends. Nil when there is no such file.
    func read(_ path: String, from offset: Int, count: Int) async throws -> [UInt8]?
    func write(_ path: String, _ bytes: [UInt8]) async throws
    /// No such file is not an error.
    func remove(_ paths: [String]) async throws
    /// Removes what interrupted writes have left in a folder and below it. Only while nobody writes there.
    func removeLeftovers(_ folder: String) async throws
}

extension KeptFiles {
    /// Their paths, sorted.
    public func list(_ folder: String) async throws -> [String] { try await sizes(folder).keys.sorted() }

    /// Brings files of a folder to another one, in this order, but for those that are there already.
    public func copy(_ paths: [String], of folder: String, to target: String, in other: any KeptFiles) async throws {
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
    public var backups: any KeptFiles { KeptFolder(root: "\(root)/\(BackupSpec.storeFolder)", files: files) }
    public var images: any KeptFiles { KeptFolder(root: "\(root)/.images", files: files) }
    public var keepers: any KeptFiles { KeptFolder(root: "\(root)/.keepers", files: files) }
}

private struct KeptFolder: KeptFiles {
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
            } else if FileSystem.finished(name) == nil {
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
            } else if FileSystem.finished(name) != nil {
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

    /// All that a file is in, below the root.
    private static func folders(above path: String) -> [String] {
        let names = path.split(separator: "/").dropLast()
        return names.indices.map { names[...$0].joined(separator: "/") }
    }

    func remove(_ paths: [String]) async throws {
        try await BlockingWork.run {
            for path in paths { try files.remove("\(root)/\(path)") }
            // Deepest first, so that a folder is empty when it is its turn.
            for folder in Set(paths.flatMap(Self.folders)).sorted().reversed() { try files.removeEmptyFolder("\(root)/\(folder)") }
        }
    }
}

extension S3StateStore {
    public var backups: any KeptFiles { keptObjects(BackupSpec.storeFolder) }
    public var images: any KeptFiles { keptObjects(".images") }
    public var keepers: any KeptFiles { keptObjects(".keepers") }

    private func keptObjects(_ folder: String) -> KeptObjects {
        KeptObjects(root: "\(prefix.isEmpty ? "" : "\(prefix)/")\(folder)/", location: "\(location)/\(folder)", objects: objects)
    }
}

private struct KeptObjects: KeptFiles {
    let root: String
    let location: String
    let objects: any ObjectStore

    func sizes(_ folder: String) async throws -> [String: Int] {
        try await objects.list(folder.isEmpty ? root : "\(root)\(folder)/", delimiter: nil).entries.reduce(into: [:]) {
            $0[String($1.key.dropFirst(root.count))] = $1.size
        }
    }

    /// More than any part that is kept here: most files take one request.
    private static let rangeSize = 9 << 20

    /// In ranges, each with the time that a slow line needs.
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
    /// An object is there whole or not at all.
    func removeLeftovers(_ folder: String) async throws {}
}
