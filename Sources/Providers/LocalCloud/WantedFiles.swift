import ClusterModel
import Glibc
import HostFiles
import SystemPackage

/// Files that machines have from their first boot on: a lower layer of the machine's disk. Its files are second names of copies
/// in the cache, so all machines share them, on the host's disk and in its memory, and none can change them.
///
/// What is in the cache is not trusted: each copy is compared with its source, whose digest the caller has checked. That is
/// faster than a digest on the machine.
struct WantedFiles: Sendable {
    /// Copies in the cache, by their path in a machine.
    private let copies: [String: String]
    private let notes: [String: String]

    /// Finds the copies, or makes them, of several processes only one.
    /// - Parameter notes: as `MachineRequest.wantedNotes`.
    init(_ files: [String: AssetFile], notes: [String: String] = [:], cacheRoot: String) async throws {
        let folder = "\(cacheRoot)/files"
        func path(_ file: AssetFile) -> String { "\(folder)/\(file.sha256)" }
        func isThere(_ file: AssetFile) async throws -> Bool {
            try await Tool.attempt("cmp", ["--silent", "--", file.path, path(file)]).succeeded
        }
        for file in files.values where try await !isThere(file) {
            try disk.createFolder(cacheRoot, mode: 0o755)
            // Whoever can open it can keep its lock.
            try disk.createPrivateFolder(folder)
            try await FolderLock.with(folder) {
                guard try await !isThere(file) else { return }
                let staged = "\(folder)/.new"
                try await Self.copy(file.path, to: staged)
                // The source may have been written to since its digest was checked, and no machine checks it again.
                guard try await Tool.output("sha256sum", ["--", staged], doing: "copying \(file.path)").contains(file.sha256) else {
                    throw SlipwayError(
                        .failed, doing: "copying \(file.path)", cause: "the file has changed since its digest was checked",
                        hint: "run the same command again once the mirror is whole")
                }
                try disk.setMode(staged, 0o755)
                try disk.setOwner(staged, 0, group: 0)
                try disk.rename(staged, path(file))
            }
        }
        copies = files.mapValues(path)
        self.notes = notes
    }

    /// Lays the files out in a folder that stands for the machine's root.
    func lay(at root: String) async throws {
        for (path, copy) in copies.sorted(by: { $0.key < $1.key }) {
            let target = root + path
            try disk.createFolder(FilePath(target).removingLastComponent().string, mode: 0o755)
            guard link(copy, target) != 0 else { continue }
            // Another file system, or one without second names.
            try await Self.copy(copy, to: target)
        }
        // A note must not outlive a power failure that the files did not.
        let folders = Set(copies.keys.map { FilePath(root + $0).removingLastComponent().string })
        for folder in folders { try disk.syncFolder(folder) }
        for (path, text) in notes { try disk.create(root + path, Array(text.utf8), mode: 0o644) }
    }

    private static func copy(_ path: String, to target: String) async throws {
        try await Tool.output(
            "cp", ["--reflink=auto", "--preserve=mode,ownership", "--remove-destination", "--", path, target], doing: "copying \(path)")
        try await Tool.output("sync", ["--", target], doing: "copying \(path)")
    }
}
