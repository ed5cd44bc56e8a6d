import ClusterModel
import Foundation
import KopsImport

/// Reads the files at the path passed to `import kops`. All methods block.
enum KopsFiles {
    /// - Parameters:
    ///   - source: The path's name in messages.
    ///   - input: Reads standard input, if the path is `-`.
    ///   - notice: Reports a file that is skipped.
    /// - Throws: `.notFound` if a file can't be read.
    static func read(_ path: String, called source: String, input: () throws -> [UInt8], notice: (String) -> Void) throws -> [KopsFile] {
        if path == "-" { return [KopsFile(name: source, bytes: try bytes(of: source, input))] }
        guard isFolder(path) else { return [try file(path)] }
        guard FileManager.default.fileExists(atPath: "\(path)/config") else { return try manifests(in: path, notice: notice) }
        // Read only known files, because the store also holds the cluster's private keys, secrets and backups.
        var files = [try file("\(path)/config")]
        for folder in ["instancegroup", "clusteraddons"] {
            for entry in try entries(of: "\(path)/\(folder)") { files.append(try file(entry)) }
        }
        for user in try entries(of: "\(path)/pki/ssh/public") {
            let keys = try isFolder(user) ? entries(of: user) : [user]
            for key in keys { files.append(try file(key, isPublicKey: true)) }
        }
        return files
    }

    /// Reads the kops files of a folder and its subfolders, as teams keep them in Git. Other YAML files may lie beside them.
    private static func manifests(in folder: String, notice: (String) -> Void) throws -> [KopsFile] {
        let all = try entries(of: folder).flatMap { try isFolder($0) ? entries(of: $0) : [$0] }
        let files = try all.filter { ["yaml", "yml", "json"].contains(($0 as NSString).pathExtension) && !isFolder($0) }.map {
            try file($0)
        }
        guard files.contains(where: \.looksLikeKops) else {
            throw SlipwayError(
                .notFound, doing: "reading \(folder)", cause: "the folder has no file called config, and no YAML file of kops",
                hint: "specify the folder named after the cluster in a copy of the kops state store, or the cluster's files")
        }
        for skipped in all where !files.contains(where: { $0.name == skipped && $0.looksLikeKops }) {
            notice("skipped \(skipped): it is not a kops file")
        }
        return files.filter(\.looksLikeKops)
    }

    private static func file(_ path: String, isPublicKey: Bool = false) throws -> KopsFile {
        KopsFile(name: path, bytes: try bytes(of: path, { try UserFile.read(path) }), isPublicKey: isPublicKey)
    }

    private static func bytes(of name: String, _ read: () throws -> [UInt8]) throws -> [UInt8] {
        do {
            return try read()
        } catch let problem as UserFile.Problem {
            throw SlipwayError(
                .notFound, doing: "reading \(name)", cause: problem.readMessage,
                hint: "specify a file or a folder on this host, or - for standard input")
        }
    }

    private static func isFolder(_ path: String) -> Bool {
        var isFolder: ObjCBool = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) && isFolder.boolValue
    }

    /// Returns the paths in a folder, except hidden files and editor backups. A missing folder has no entries.
    private static func entries(of folder: String) throws -> [String] {
        guard FileManager.default.fileExists(atPath: folder) else { return [] }
        do {
            let names = try FileManager.default.contentsOfDirectory(atPath: folder)
            return names.filter { !$0.hasPrefix(".") && !$0.hasSuffix("~") }.sorted().map { "\(folder)/\($0)" }
        } catch {
            throw SlipwayError(
                .notFound, doing: "reading \(folder)", cause: error.localizedDescription, hint: "check that it is a readable folder")
        }
    }
}
