import ClusterModel
import Foundation
import KopsImport

/// Reads the files at the path passed to `import kops`. All methods block.
enum KopsFiles {
    /// - Parameters:
    ///   - source: The path's name in messages.
    ///   - input: Reads standard input, if the path is `-`.
    /// - Throws: `.notFound` if a file can't be read.
    static func read(_ path: String, called source: String, input: () throws -> [UInt8]) throws -> [KopsFile] {
        if path == "-" { return [KopsFile(name: source, bytes: try bytes(of: source, input))] }
        guard isFolder(path) else { return [try file(path)] }
        guard FileManager.default.fileExists(atPath: "\(path)/config") else {
            throw SlipwayError(
                .notFound, doing: "reading \(path)", cause: "the folder has no file called config",
                hint: "specify the folder named after the cluster in a copy of the kops state store")
        }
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
